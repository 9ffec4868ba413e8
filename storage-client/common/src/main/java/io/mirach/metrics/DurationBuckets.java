package io.mirach.metrics;

import com.codahale.metrics.Reservoir;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import com.codahale.metrics.WeightedSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * How many durations there were of each length, since the start. Unlike Dropwizard's reservoirs it
 * forgets none, as Prometheus wants it, and counting one takes no lock. Thread-safe.
 */
public final class DurationBuckets implements Reservoir {
    /** The upper bounds that are shown to Prometheus. */
    static final double[] SHOWN_SECONDS = {
        0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 10
    };

    // Finer ones between them, each a fifth above the one before: for percentiles.
    private static final double STEP = 1.2;
    private static final double LOWEST_SECONDS = 1e-5;
    private static final long[] BOUNDS_NANOS = bounds();

    // The last one is for what is longer than any bound.
    private final AtomicLongArray counts = new AtomicLongArray(BOUNDS_NANOS.length + 1);
    private final LongAdder sumNanos = new LongAdder();

    private static long[] bounds() {
        List<Double> seconds = new ArrayList<>();
        for (double shown : SHOWN_SECONDS) {
            seconds.add(shown);
        }
        double longest = SHOWN_SECONDS[SHOWN_SECONDS.length - 1];
        for (double fine = LOWEST_SECONDS; fine < longest; fine *= STEP) {
            seconds.add(fine);
        }
        return seconds.stream().mapToLong(each -> Math.round(each * 1e9)).sorted().toArray();
    }

    @Override
    public void update(long nanos) {
        int found = Arrays.binarySearch(BOUNDS_NANOS, nanos);
        counts.incrementAndGet(found < 0 ? -found - 1 : found);
        sumNanos.add(nanos);
    }

    /** As many as there are buckets: what a snapshot has. */
    @Override
    public int size() {
        return counts.length();
    }

    @Override
    public Snapshot getSnapshot() {
        List<WeightedSnapshot.WeightedSample> samples = new ArrayList<>();
        long all = 0;
        for (int i = 0; i < counts.length(); i++) {
            all += counts.get(i);
        }
        for (int i = 0; i < counts.length(); i++) {
            long count = counts.get(i);
            if (count > 0) {
                long bound = BOUNDS_NANOS[Math.min(i, BOUNDS_NANOS.length - 1)];
                samples.add(new WeightedSnapshot.WeightedSample(bound, (double) count / all));
            }
        }
        return new WeightedSnapshot(samples);
    }

    /** Those of a timer that {@link Metrics#timer} has made. */
    public static DurationBuckets of(Timer timer) {
        return ((Metrics.CountedTimer) timer).buckets();
    }

    /** The upper bound of an element of {@link #cumulative}. */
    public static double boundSeconds(int bucket) {
        return bucket < SHOWN_SECONDS.length ? SHOWN_SECONDS[bucket] : Double.POSITIVE_INFINITY;
    }

    public long sumNanos() {
        return sumNanos.sum();
    }

    double sumSeconds() {
        return sumNanos.sum() / 1e9;
    }

    /** How many were no longer than each of {@link #SHOWN_SECONDS}, and at last how many in all. */
    public long[] cumulative() {
        long[] shown = new long[SHOWN_SECONDS.length + 1];
        long sum = 0;
        int next = 0;
        for (int i = 0; i < counts.length(); i++) {
            sum += counts.get(i);
            if (i < BOUNDS_NANOS.length
                    && next < SHOWN_SECONDS.length
                    && BOUNDS_NANOS[i] == Math.round(SHOWN_SECONDS[next] * 1e9)) {
                shown[next++] = sum;
            }
        }
        shown[next] = sum;
        return shown;
    }
}
