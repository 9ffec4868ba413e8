package io.mirach.server.maintenance;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.maintenance.BackfillMessages.Need;
import io.mirach.server.store.copy.StatePage;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;

/**
 * One round that a leader gives to one replica. If the round is read at one position, the log
 * behind that is kept until the replica has caught up by it. Thread-safe; blocks.
 */
final class SourceSession {
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(15);
    // So near to its leader, a replica needs nothing that the log would not keep anyway.
    private static final long CAUGHT_UP_BYTES = 8 << 20;

    /** What is read, and what frees it. */
    record Pages(Function<byte[], StatePage> read, Runnable free) {}

    final ReplicatedLog<?> log;
    final UUID replica;
    private final Pages pages;
    private final ReplicatedLog.LogPin pin;
    private final ReadWriteLock use = new ReentrantReadWriteLock();
    private volatile long usedNanos = Scheduler.nanoTime();
    private volatile long matchIndex = -1;
    private volatile boolean reading = true;

    SourceSession(ReplicatedLog<?> log, UUID replica, Pages pages, ReplicatedLog.LogPin pin) {
        this.log = log;
        this.replica = replica;
        this.pages = pages;
        this.pin = pin;
    }

    StatePage read(byte[] which) {
        use.readLock().lock();
        try {
            if (!reading) {
                throw BackfillSource.ended();
            }
            usedNanos = Scheduler.nanoTime();
            return pages.read().apply(which);
        } finally {
            use.readLock().unlock();
        }
    }

    boolean isReading() {
        return reading;
    }

    /** As {@link Need#rank}; one whose receiver seems dead comes last. */
    int rank() {
        return Scheduler.nanoTime() - usedNanos > STALLED_NANOS
                ? Integer.MAX_VALUE
                : Need.of(log.status(), replica, 0).rank();
    }

    /** Whether the state, and later only the log, is still needed. */
    boolean isNeeded() {
        if (!reading) {
            ReplicaStatus status = log.status();
            long match =
                    status.followers().stream()
                            .filter(f -> f.peer().equals(replica))
                            .mapToLong(ReplicaStatus.Follower::matchIndex)
                            .findFirst()
                            .orElse(-1);
            if (status.role() != ReplicaStatus.Role.LEADER
                    || bytesBehind(status, match) <= CAUGHT_UP_BYTES) {
                return false;
            }
            if (match > matchIndex) {
                matchIndex = match;
                usedNanos = Scheduler.nanoTime();
            }
        }
        return Scheduler.nanoTime() - usedNanos < IDLE_NANOS;
    }

    private static long bytesBehind(ReplicaStatus leader, long matchIndex) {
        long entries = Math.max(1, leader.commitIndex() - leader.logStartIndex() + 1);
        double behind = Math.max(0, leader.commitIndex() - matchIndex);
        return (long) (leader.logBytes() * Math.min(1, behind / entries));
    }

    void endReading() {
        use.writeLock().lock();
        try {
            if (reading) {
                reading = false;
                usedNanos = Scheduler.nanoTime();
                pages.free().run();
            }
        } finally {
            use.writeLock().unlock();
        }
    }

    void close() {
        pin.close();
        endReading();
    }
}
