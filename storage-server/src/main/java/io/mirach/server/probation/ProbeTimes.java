package io.mirach.server.probation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LongSummaryStatistics;
import java.util.OptionalLong;

/** The recent round trips of one size of probe, on one path. Not thread-safe. */
final class ProbeTimes {
    static final long WINDOW_NANOS = Duration.ofSeconds(10).toNanos();

    private record Sample(long atNanos, long tookNanos) {}

    private final Deque<Sample> samples = new ArrayDeque<>();
    private final int enough;
    private final boolean distant;
    private long leastNanos = Long.MAX_VALUE;

    /**
     * @param enough how many samples a mean needs
     * @param distant whether the path leads to another zone. Its least round trip is then no delay
     */
    ProbeTimes(int enough, boolean distant) {
        this.enough = enough;
        this.distant = distant;
    }

    void add(long tookNanos, long nowNanos) {
        leastNanos = Math.min(leastNanos, tookNanos);
        expire(nowNanos);
        samples.add(new Sample(nowNanos, tookNanos));
    }

    void clear() {
        samples.clear();
    }

    /** The mean delay of whatever samples there are: a hint. */
    OptionalLong roughNanos(long nowNanos) {
        LongSummaryStatistics all = summary(nowNanos);
        return all.getCount() == 0
                ? OptionalLong.empty()
                : OptionalLong.of(delay(all.getSum() / all.getCount()));
    }

    /**
     * The shortest delay of the last samples, as far as there are so many. Load hardly changes it.
     */
    OptionalLong leastNanos(int ofLast, long nowNanos) {
        expire(nowNanos);
        return samples.stream()
                .skip(Math.max(0, samples.size() - ofLast))
                .mapToLong(sample -> delay(sample.tookNanos()))
                .min();
    }

    /** The mean delay of enough samples, without the worst: one pause is no fault. */
    OptionalLong meanNanos(long nowNanos) {
        LongSummaryStatistics all = summary(nowNanos);
        return all.getCount() < enough
                ? OptionalLong.empty()
                : OptionalLong.of(delay((all.getSum() - all.getMax()) / (all.getCount() - 1)));
    }

    long count(long nowNanos) {
        return summary(nowNanos).getCount();
    }

    private LongSummaryStatistics summary(long nowNanos) {
        expire(nowNanos);
        return samples.stream().mapToLong(Sample::tookNanos).summaryStatistics();
    }

    private long delay(long tookNanos) {
        return distant ? tookNanos - leastNanos : tookNanos;
    }

    private void expire(long nowNanos) {
        samples.removeIf(sample -> nowNanos - sample.atNanos() > WINDOW_NANOS);
    }
}
