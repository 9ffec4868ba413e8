package io.mirach.raft.ratis;

import java.time.Duration;

/**
 * Lets the next entry wait a little for the writers that were just answered. Writers who keep some
 * commands under way would otherwise stay split in two parties, each of which waits for the other's
 * entry. Waits that are in vain soon become rare. Guarded by its {@link EntryRounds}.
 */
final class Linger {
    static final long MAX_NANOS = Duration.ofMillis(2).toNanos();

    // Pauses count the waits that are left out.
    private static final int MAX_PAUSE = 64;

    private int expectedCommands; // Zero: nothing is waited for.
    private long untilNanos;
    private int pause;
    private int pauseLeft;

    /**
     * The last entry in flight is done.
     *
     * @param commands its own and those that are queued
     * @param entryNanos how long it took: a longer wait would cost more than the entry it spares
     */
    void begin(int commands, long entryNanos, long nowNanos) {
        expectedCommands = 0;
        if (commands < 2) {
            return;
        }
        if (pauseLeft > 0) {
            pauseLeft--;
            return;
        }
        expectedCommands = commands;
        untilNanos = nowNanos + Math.min(entryNanos, MAX_NANOS);
    }

    /** How much longer so many queued commands wait; zero if they do not. */
    long leftNanos(int queued, long nowNanos) {
        return queued >= expectedCommands ? 0 : Math.max(0, untilNanos - nowNanos);
    }

    /**
     * The next entry is formed.
     *
     * @param isLarge whether it is worth going, however few commands it has
     */
    void end(int queued, boolean isLarge) {
        if (expectedCommands == 0) {
            return;
        }
        if (isLarge || queued >= expectedCommands) {
            pause = pause * 3 / 4;
        } else {
            pauseLeft = pause;
            pause = Math.min(MAX_PAUSE, 2 * pause + 1);
        }
        expectedCommands = 0;
    }
}
