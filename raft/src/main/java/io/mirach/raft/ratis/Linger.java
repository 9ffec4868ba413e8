package io.mirach.raft.ratis;

import java.time.Duration;

/**
 * Lets the next entry wait a little for the writers that were just answered. Writers who keep some
 * commands under way would otherwise stay split in two parties, each of which waits for the other's
 * entry. And of a burst, the first command would go alone. Waits that are in vain soon become rare.
 * Guarded by its {@link EntryRounds}.
 */
final class Linger {
    static final long MAX_NANOS = Duration.ofMillis(2).toNanos();

    /** Counts the waits that are left out. */
    private static final class Pause {
        private static final int MAX = 64;

        private int length;
        private int left;

        boolean skips() {
            left = Math.max(-1, left - 1);
            return left >= 0;
        }

        void waited(boolean paid) {
            left = paid ? 0 : length;
            length = paid ? length * 3 / 4 : Math.min(MAX, 2 * length + 1);
        }
    }

    // Apart, since the rest of a burst always waits in vain for the writers of its beginning.
    private final Pause ofParties = new Pause();
    private final Pause ofBursts = new Pause();
    private Pause pause = ofParties;
    private int expectedCommands; // Zero: nothing is waited for.
    // Under way at the last entry's end, if some of them were still queued.
    private int splitCommands;
    private long waitNanos;
    private boolean isTimed;
    private long untilNanos;

    /**
     * The last entry in flight is done.
     *
     * @param commands its own and those that are queued
     * @param entryNanos how long it took: a longer wait would cost more than the entry it spares
     */
    void begin(int commands, boolean someQueued, long entryNanos, long nowNanos) {
        int expected = someQueued ? commands : Math.max(commands, splitCommands);
        splitCommands = someQueued ? commands : 0;
        pause = someQueued ? ofParties : ofBursts;
        expectedCommands = commands == 0 || expected < 2 || pause.skips() ? 0 : expected;
        waitNanos = Math.min(entryNanos, MAX_NANOS);
        isTimed = someQueued;
        untilNanos = nowNanos + waitNanos;
    }

    /** How much longer so many queued commands wait; zero if they do not. */
    long leftNanos(int queued, long nowNanos) {
        if (!isTimed) {
            // The time counts from a burst's first command.
            isTimed = queued > 0;
            untilNanos = nowNanos + waitNanos;
        }
        return queued >= expectedCommands ? 0 : Math.max(0, untilNanos - nowNanos);
    }

    /**
     * The next entry is formed.
     *
     * @param isLarge whether it is worth going, however few commands it has
     */
    void end(int queued, boolean isLarge) {
        if (expectedCommands > 0) {
            pause.waited(isLarge || queued >= expectedCommands);
            expectedCommands = 0;
        }
    }
}
