package io.mirach.server.history;

import io.mirach.load.Histogram;
import io.mirach.metrics.DurationBuckets;
import io.mirach.server.store.format.Varint;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;

/** Requests of one kind: their bytes, their time, and how many took how long. Immutable. */
public final class Tally {
    private static final int BYTES = 0;
    private static final int MICROS = 1;
    private static final int FIRST_BUCKET = 2;
    // The buckets of /metrics, which are the same in every release.
    private static final int LENGTH = FIRST_BUCKET + 13;

    public static final Tally NONE = new Tally(new long[LENGTH]);

    private final long[] numbers;

    private Tally(long[] numbers) {
        this.numbers = numbers;
    }

    public static Tally of(DurationBuckets times, long bytes) {
        long[] numbers = new long[LENGTH];
        numbers[BYTES] = bytes;
        numbers[MICROS] = times.sumNanos() / 1000;
        long[] upTo = times.cumulative();
        for (int i = 0; i < upTo.length; i++) {
            numbers[FIRST_BUCKET + i] = upTo[i] - (i == 0 ? 0 : upTo[i - 1]);
        }
        return new Tally(numbers);
    }

    private static Tally of(IntToLongFunction number) {
        long[] numbers = new long[LENGTH];
        Arrays.setAll(numbers, number);
        return new Tally(numbers);
    }

    static Tally read(ByteBuf in) {
        return of(i -> Varint.read(in));
    }

    void write(ByteBuf out) {
        for (long number : numbers) {
            Varint.write(out, number);
        }
    }

    Tally plus(Tally other) {
        return of(i -> numbers[i] + other.numbers[i]);
    }

    /** Never negative, though a sum of times can overflow. */
    public Tally since(Tally earlier) {
        return of(i -> Math.max(0, numbers[i] - earlier.numbers[i]));
    }

    public long count() {
        long count = 0;
        for (int i = FIRST_BUCKET; i < LENGTH; i++) {
            count += numbers[i];
        }
        return count;
    }

    long bytes() {
        return numbers[BYTES];
    }

    Histogram histogram() {
        TreeMap<Double, Double> upTo = new TreeMap<>();
        long count = 0;
        for (int i = FIRST_BUCKET; i < LENGTH; i++) {
            count += numbers[i];
            upTo.put(DurationBuckets.boundSeconds(i - FIRST_BUCKET), (double) count);
        }
        return new Histogram(upTo, numbers[MICROS] / 1e6);
    }
}
