package io.mirach.server.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * The writes to one block, and what a read may therefore find. Times are the model's, and never
 * equal.
 */
final class BlockHistory {
    static final long OPEN = Long.MAX_VALUE;
    static final long ZEROES = 0;

    static final class Write {
        private final String what;
        private final LongPredicate leaves;
        private final long begin;
        private long end = OPEN;
        private boolean certain;
        private boolean isRead;
        private BooleanSupplier excuses = () -> false;

        private Write(String what, LongPredicate leaves, long begin) {
            this.what = what;
            this.leaves = leaves;
            this.begin = begin;
        }

        /**
         * While that holds, it stands for a loss: it may have left any of the block's past values.
         */
        Write excusing(BooleanSupplier isLoss) {
            excuses = isLoss;
            return this;
        }

        void acknowledged(long time) {
            certain = true;
            fenced(time);
        }

        /** If it has not taken effect by now, it never will. */
        void fenced(long time) {
            end = Math.min(end, time);
        }

        @Override
        public String toString() {
            return what + " " + begin + ".." + (end == OPEN ? "" : end) + (certain ? "" : "?");
        }
    }

    private final List<Write> writes = new ArrayList<>();

    /**
     * @param leaves the values that the block may have after it
     */
    Write begin(String what, LongPredicate leaves, long time) {
        Write write = new Write(what, leaves, time);
        writes.add(write);
        return write;
    }

    /** Whether the block may have had the value at some moment between two times. */
    boolean allows(long value, long from, long until) {
        return !sources(value, from, until).isEmpty();
    }

    /** Whether a loss lets the block have old values at some moment between two times. */
    boolean isExcused(long from, long until) {
        return candidates(from, until).stream().anyMatch(write -> write.excuses.getAsBoolean());
    }

    /** Whether all that could change the block had ended before a time. */
    boolean isUnchangedSince(long time) {
        return writes.stream().allMatch(write -> write.isRead || write.end < time);
    }

    /** Checks a read. Later reads must not go back behind it. */
    boolean read(long value, long from, long until) {
        List<Write> sources = sources(value, from, until);
        if (sources.size() == 1) {
            sources.get(0).acknowledged(until);
        }
        Write read = begin("read " + value, found -> found == value, from);
        read.isRead = true;
        read.acknowledged(until);
        return !sources.isEmpty();
    }

    private List<Write> sources(long value, long from, long until) {
        List<Write> sources = candidates(from, until);
        sources.removeIf(write -> !write.leaves.test(value));
        return sources;
    }

    private List<Write> candidates(long from, long until) {
        long overwritten = 0;
        for (Write write : writes) {
            if (write.certain && write.end < from) {
                overwritten = Math.max(overwritten, write.begin);
            }
        }
        List<Write> candidates = new ArrayList<>();
        for (Write write : writes) {
            if (write.begin < until && write.end >= overwritten) {
                candidates.add(write);
            }
        }
        return candidates;
    }

    @Override
    public String toString() {
        return writes.toString();
    }
}
