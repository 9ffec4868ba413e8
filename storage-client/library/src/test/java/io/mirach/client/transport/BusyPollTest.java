package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.netty.channel.SelectStrategy;
import org.junit.jupiter.api.Test;

/** An event loop by a simulated clock. */
class BusyPollTest {
    private static final long MICRO = 1000;
    private static final long MILLI = 1000 * MICRO;
    private static final long WORK_NANOS = 20 * MICRO;

    // Runs over within most tests, as System.nanoTime may.
    private long now = Long.MAX_VALUE - 5 * MILLI;
    private long awayNanos = MICRO;
    private long polledNanos;
    private int sleeps;
    private final BusyPoll poll = new BusyPoll(() -> now, this::giveWay);

    private void giveWay() {
        now += awayNanos;
        polledNanos += awayNanos;
    }

    /** The loop has nothing to do until an event comes, after so long, and then works on it. */
    private void awaitEvent(long nanos) throws Exception {
        long at = now + nanos;
        int strategy;
        do {
            strategy = poll.calculateStrategy(() -> now - at >= 0 ? 1 : 0, false);
        } while (strategy == SelectStrategy.CONTINUE);
        if (strategy == SelectStrategy.SELECT) {
            sleeps++;
            now = at;
        } else {
            assertThat(strategy).isEqualTo(1);
        }
        now += WORK_NANOS;
    }

    private void awaitEvents(int rounds, long... waits) throws Exception {
        for (int i = 0; i < rounds; i++) {
            for (long nanos : waits) {
                awaitEvent(nanos);
            }
        }
    }

    /** The loop has the processor to itself from now on. */
    private void assertPollsAgainWithin(int events) throws Exception {
        awayNanos = MICRO;
        awaitEvents(events, 80 * MICRO);
        sleeps = 0;
        awaitEvents(1000, 80 * MICRO);

        assertThat(sleeps).isZero();
    }

    @Test
    void doesNotSleepBetweenEventsThatComeSoon() throws Exception {
        awaitEvents(1000, 80 * MICRO);

        assertThat(sleeps).isEqualTo(2);
    }

    @Test
    void doesNotPollBetweenRareEvents() throws Exception {
        awaitEvents(1000, MILLI);

        assertThat(polledNanos).isZero();
    }

    @Test
    void pollsForTheNextWriteAndSleepsWhileItIsSynced() throws Exception {
        awaitEvents(1000, 50 * MICRO, MILLI);

        assertThat(sleeps).isEqualTo(1001);
        assertThat(polledNanos).isEqualTo(999 * 50 * MICRO);
    }

    @Test
    void fallsAsleepWhenTheLoadEnds() throws Exception {
        awaitEvents(100, 80 * MICRO);
        polledNanos = 0;

        awaitEvents(100, 100 * MILLI);

        assertThat(polledNanos).isCloseTo(2 * BusyPoll.LIMIT_NANOS, withinPercentage(1));
    }

    @Test
    void wastesLittleOnEventsThatAreAlwaysJustTooLate() throws Exception {
        long began = now;

        awaitEvents(10_000, BusyPoll.LIMIT_NANOS + 50 * MICRO);

        assertThat(polledNanos)
                .isCloseTo((now - began) / BusyPoll.WASTE_PARTS, withinPercentage(2));
    }

    @Test
    void losesLittleWhileOthersKeepTheProcessorAndPollsAgainAfterwards() throws Exception {
        long began = now;
        awayNanos = 3 * MILLI;

        awaitEvents(100_000, 80 * MICRO);

        assertThat(polledNanos)
                .isCloseTo((now - began) / BusyPoll.WASTE_PARTS, withinPercentage(2));

        assertPollsAgainWithin(1000);
    }

    @Test
    void pollsAgainSoonAfterAStopOfTheProcess() throws Exception {
        awaitEvents(10, 80 * MICRO);
        awayNanos = 60_000 * MILLI;
        awaitEvent(80 * MICRO);

        assertPollsAgainWithin(5000);
    }

    @Test
    void aTaskEndsAPollAndIsNeverSleptOver() throws Exception {
        assertThat(poll.calculateStrategy(() -> 0, true)).isZero();
        awaitEvents(10, 80 * MICRO);
        assertThat(poll.calculateStrategy(() -> 0, false)).isEqualTo(SelectStrategy.CONTINUE);

        assertThat(poll.calculateStrategy(() -> 0, true)).isZero();
        now += 10 * MILLI; // The task's time is not the poll's.

        assertThat(poll.calculateStrategy(() -> 0, false)).isEqualTo(SelectStrategy.CONTINUE);
    }
}
