package io.mirach.raft.ratis;

import io.mirach.raft.FastestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lets the small entries of a data dir's groups leave together, so that they share packets, wakeups
 * and the disks' cache flushes. A round begins when the last one is applied and its writers are
 * back. That pays only if entries queue for CPU or disk, so a round waits for the last one in
 * proportion to that queueing, and not for a slow network. A single busy group goes by its {@link
 * Linger}. Thread-safe; never blocks, and calls no group under its lock.
 */
@NullMarked
final class EntryRounds {
    /** A group that is slow or stalled holds up the others no longer. */
    static final long MAX_NANOS = Duration.ofMillis(10).toNanos();

    private static final int AVERAGED_ENTRIES = 16;

    private final Proposer.Worker worker;

    // All below, and the members' fields, are guarded by this.
    private final Linger linger = new Linger();
    private final Set<Member> waiting = new LinkedHashSet<>();
    private final Set<Member> underWay = new HashSet<>();
    private int waitingCommands;
    private int answeredCommands;
    private int expectedCommands;
    private boolean isShared;
    private @Nullable Member lastDone;
    // How much longer than at best the recent entries took.
    private long queueingNanos;
    private long endedNanos;
    private long beganNanos;
    private boolean isTimed;
    private long timedNanos;

    /**
     * @param worker runs the turns of a round, one after the other
     */
    EntryRounds(Proposer.Worker worker) {
        this.worker = worker;
    }

    /**
     * @param turn is to ask {@link Member#mayGo} again
     */
    Member join(Runnable turn) {
        return new Member(turn);
    }

    /** One group. */
    final class Member {
        private final Runnable turn;
        private final FastestTime fastest = new FastestTime();
        private int commands;
        private boolean hasTurn;
        // When an entry was last done, or the first of several left.
        private long progressNanos;

        private Member(Runnable turn) {
            this.turn = turn;
        }

        /**
         * Whether the group need not wait for its entries in flight, since the network takes most
         * of their time. Where they queue for CPU or disk, further ones would only add work.
         */
        boolean mayPipeline() {
            synchronized (EntryRounds.this) {
                return hasTurn
                        || (2 * queueingNanos < Math.min(MAX_NANOS, fastest.nanos())
                                && worker.nanoTime() - progressNanos < 2 * fastest.nanos());
            }
        }

        /** If the group's commands must wait, it will get its turn. */
        boolean mayGo(int queued) {
            synchronized (EntryRounds.this) {
                if (!hasTurn) {
                    waiting.add(this);
                    waitingCommands += queued - commands;
                    commands = queued;
                    long now = worker.nanoTime();
                    if (waiting.size() == 1 && !isShared && leftNanos(now) == 0) {
                        begin(now);
                    } else {
                        plan(now);
                    }
                }
                return hasTurn;
            }
        }

        /** The group forms an entry: in its turn, or one that is large enough to need none. */
        void goes(boolean isFirst) {
            synchronized (EntryRounds.this) {
                if (isFirst) {
                    progressNanos = worker.nanoTime();
                }
                if (!hasTurn) {
                    waiting.remove(this);
                    waitingCommands -= commands;
                    commands = 0;
                    linger.end(0, true);
                }
                hasTurn = false;
            }
        }

        /**
         * An entry is done.
         *
         * @param isLast whether the group has no other in flight
         */
        void done(int answered, int queued, boolean isLast, long entryNanos) {
            synchronized (EntryRounds.this) {
                long now = worker.nanoTime();
                progressNanos = now;
                fastest.age(now);
                queueingNanos +=
                        (Math.min(fastest.add(entryNanos), MAX_NANOS) - queueingNanos)
                                / AVERAGED_ENTRIES;
                answeredCommands += answered;
                if (!isLast) {
                    return;
                }
                underWay.remove(this);
                if (underWay.isEmpty()) {
                    endedNanos = now;
                    lastDone = this;
                    expectedCommands = answeredCommands + waitingCommands - commands + queued;
                    answeredCommands = 0;
                    linger.begin(
                            isShared ? 0 : expectedCommands,
                            waitingCommands + queued > 0,
                            entryNanos,
                            endedNanos);
                    plan(endedNanos);
                }
            }
        }
    }

    private long leftNanos(long now) {
        long left = beganNanos + Math.min(2 * queueingNanos, MAX_NANOS) - now;
        if (underWay.isEmpty()) {
            if (!isShared) {
                // Its writers say nothing of another group's.
                return waiting.size() == 1 && waiting.contains(lastDone)
                        ? linger.leftNanos(waitingCommands, now)
                        : 0;
            }
            left =
                    waitingCommands >= expectedCommands
                            ? 0
                            : Math.min(left, endedNanos + Linger.MAX_NANOS - now);
        }
        return Math.max(0, left);
    }

    /** Has the worker look when the next round is due, unless it will look earlier. */
    private void plan(long now) {
        long due = now + leftNanos(now);
        if (!waiting.isEmpty() && (!isTimed || due - timedNanos < 0)) {
            isTimed = true;
            timedNanos = due;
            worker.schedule(() -> look(due), due - now);
        }
    }

    private void look(long due) {
        List<Member> called;
        synchronized (this) {
            isTimed &= due != timedNanos;
            long now = worker.nanoTime();
            if (waiting.isEmpty() || leftNanos(now) > 0) {
                plan(now);
                return;
            }
            called = new ArrayList<>(waiting);
            begin(now);
        }
        called.forEach(member -> member.turn.run());
    }

    private void begin(long now) {
        linger.end(waitingCommands, false);
        for (Member member : waiting) {
            member.hasTurn = true;
            member.commands = 0;
        }
        underWay.clear();
        underWay.addAll(waiting);
        isShared = waiting.size() > 1;
        waiting.clear();
        waitingCommands = 0;
        answeredCommands = 0;
        beganNanos = now;
    }
}
