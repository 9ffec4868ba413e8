package io.mirach.server.maintenance;

import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * How fast one replica or one move is copied, over its rounds, and how far its group's writes are
 * slowed so that the rounds come to an end. Thread-safe.
 */
public final class CopyPace {
    // With slower syncs the rate falls in proportion.
    private static final double SLOW_SYNC_MS = 25;
    private static final double MAX_SLOWDOWN = 8;
    private static final long LAST_ROUND_BYTES = 256L << 20;
    private static final int LAST_ROUND_SECONDS = 2;
    private static final long MIN_WRITE_BYTES_PER_SECOND = 1 << 20;

    /** Spaces work. Time that was left unused counts for a moment only. */
    private static final class Turns {
        private static final long SAVED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

        private long nextNanos = Long.MIN_VALUE;

        synchronized long waitNanos(double bytes, double bytesPerSecond, long nowNanos) {
            nextNanos =
                    Math.max(nextNanos, nowNanos - SAVED_NANOS)
                            + (long) (bytes * 1e9 / bytesPerSecond);
            return Math.max(0, nextNanos - nowNanos);
        }
    }

    /** What all copies to a node may take together. */
    public static final class Limit {
        private final long bytesPerSecond;
        private final IntSupplier dirs;
        private final Turns turns = new Turns();

        /**
         * @param bytesPerSecond 0 if only each copy is bounded; {@link Long#MAX_VALUE} if none is
         */
        Limit(long bytesPerSecond, IntSupplier dirs) {
            this.bytesPerSecond = bytesPerSecond;
            this.dirs = dirs;
        }

        private long ofOneCopy() {
            return Math.max(
                    Backfills.DEFAULT_BYTES_PER_SECOND,
                    bytesPerSecond / Math.max(1, dirs.getAsInt()));
        }
    }

    private final Limit limit;
    private final Turns turns = new Turns();
    private double boost = 1;
    private long writeBytesPerSecond;
    private int round = 1;
    private boolean last;
    private boolean ended;
    private long markNanos;
    // Of the round, over its breaks.
    private long doneBytes;
    private long busyNanos;
    private long heldNanos;

    public CopyPace(Limit limit) {
        this.limit = limit;
    }

    /** The last round pins the leader's log, so it is short at any rate. */
    synchronized long lastRoundBytes() {
        return limit.bytesPerSecond == 0
                ? LAST_ROUND_BYTES
                : Math.min(
                        LAST_ROUND_BYTES,
                        (long) (boost * limit.bytesPerSecond * LAST_ROUND_SECONDS));
    }

    /** A round begins, or goes on after a break. */
    synchronized void opened(long bytes, boolean isLast, long nowNanos) {
        if (ended) {
            // After a last round another one comes only if the log has outrun it.
            beginRound(last || (!isLast && 2 * bytes >= doneBytes), nowNanos);
        }
        last = isLast;
        markNanos = nowNanos;
    }

    /**
     * @param stagnates whether the rounds do not get shorter fast enough
     */
    public synchronized void beginRound(boolean stagnates, long nowNanos) {
        if (stagnates) {
            hurry();
        }
        round++;
        ended = false;
        doneBytes = 0;
        busyNanos = 0;
        heldNanos = 0;
        markNanos = nowNanos;
    }

    /** Whether its rounds have failed to get shorter. */
    public synchronized boolean hurries() {
        return boost > 1;
    }

    private void hurry() {
        // The first round may be the short rest of an earlier process's, and says little.
        if (boost == 1 || 10 * heldNanos > busyNanos) {
            boost *= 2;
        } else {
            long allowed =
                    writeBytesPerSecond == 0 ? bytesPerSecond() / 4 : writeBytesPerSecond / 2;
            writeBytesPerSecond = Math.max(MIN_WRITE_BYTES_PER_SECOND, allowed);
        }
    }

    /**
     * Notes a page, and returns how many nanoseconds to wait.
     *
     * @param urgent whether the group has no majority without this replica
     * @param syncMs of the slower of the two disks
     */
    public synchronized long taken(long bytes, boolean urgent, long syncMs, long nowNanos) {
        doneBytes += bytes;
        busyNanos += nowNanos - markNanos;
        markNanos = nowNanos;
        if (urgent || limit.bytesPerSecond == Long.MAX_VALUE) {
            return 0;
        }
        double slowdown = Math.min(MAX_SLOWDOWN, Math.max(1, syncMs / SLOW_SYNC_MS));
        long wait = turns.waitNanos(bytes / boost, limit.ofOneCopy() / slowdown, nowNanos);
        if (limit.bytesPerSecond > 0) {
            wait =
                    Math.max(
                            wait,
                            limit.turns.waitNanos(
                                    bytes / boost, (double) limit.bytesPerSecond, nowNanos));
        }
        heldNanos += wait;
        return wait;
    }

    synchronized void ended() {
        ended = true;
    }

    synchronized int round() {
        return round;
    }

    synchronized long doneBytes() {
        return doneBytes;
    }

    synchronized long bytesPerSecond() {
        return (long) (doneBytes / Math.max(busyNanos / 1e9, 0.1));
    }

    /** What the group may write; 0 if that is not bounded. */
    public synchronized long writeBytesPerSecond() {
        return writeBytesPerSecond;
    }
}
