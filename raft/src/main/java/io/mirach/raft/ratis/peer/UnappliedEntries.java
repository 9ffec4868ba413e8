package io.mirach.raft.ratis.peer;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Bounds the entries that the replicas here have received and not applied. While a store stalls,
 * they would push all others out of memory, and fill the disk. Answers to a leader wait while there
 * are too many, so it sends no more than its window.
 *
 * <p>Only committed entries are waited for: to commit the others may take this very answer.
 * Thread-safe.
 */
final class UnappliedEntries {
    private static final long LOOK_MILLIS = 5;
    private static final CompletableFuture<Void> NOW = CompletableFuture.completedFuture(null);

    /** How far a replica is. */
    interface Replica {
        /** No entry is left to apply once it is closed. */
        long applied();

        long committed();
    }

    /** The entries of one request. */
    private record Batch(long firstIndex, long lastIndex, long bytes) {}

    /** Of one group; guarded by the outer instance. */
    private static final class Backlog {
        private final Deque<Batch> batches = new ArrayDeque<>();
        private Replica replica;
        private long bytes;
        private CompletableFuture<Void> room = NOW;
    }

    private final EventLoop loop;
    private final LongSupplier maxBytes;
    private final Map<UUID, Backlog> byGroup = new HashMap<>();
    private long totalBytes;

    /**
     * @param maxBytes of all groups together; each may have its share of it at any time
     */
    UnappliedEntries(EventLoop loop, LongSupplier maxBytes) {
        this.loop = loop;
        this.maxBytes = maxBytes;
    }

    /**
     * Takes note of entries that a replica was just sent.
     *
     * @return done when the leader may send more
     */
    synchronized CompletableFuture<Void> received(
            UUID group, Replica replica, long firstIndex, long lastIndex, long bytes) {
        Backlog backlog = byGroup.computeIfAbsent(group, id -> new Backlog());
        backlog.replica = replica;
        dropApplied(backlog);
        // What is sent again, or takes the place of a former leader's entries, counts once.
        while (!backlog.batches.isEmpty() && backlog.batches.getLast().lastIndex >= firstIndex) {
            count(backlog, -backlog.batches.removeLast().bytes);
        }
        backlog.batches.add(new Batch(firstIndex, lastIndex, bytes));
        count(backlog, bytes);
        if (backlog.room.isDone() && isTooLarge(backlog)) {
            backlog.room = new CompletableFuture<>();
            lookLater(backlog);
        }
        return backlog.room;
    }

    private void count(Backlog backlog, long more) {
        backlog.bytes += more;
        totalBytes += more;
    }

    private void dropApplied(Backlog backlog) {
        long applied = backlog.replica.applied();
        while (!backlog.batches.isEmpty() && backlog.batches.getFirst().lastIndex <= applied) {
            count(backlog, -backlog.batches.removeFirst().bytes);
        }
    }

    private boolean isTooLarge(Backlog backlog) {
        long most = maxBytes.getAsLong();
        if (totalBytes <= most) {
            return false;
        }
        // Groups that receive nothing have not been looked at since.
        byGroup.values().forEach(this::dropApplied);
        byGroup.values().removeIf(other -> other != backlog && other.batches.isEmpty());
        return totalBytes > most
                && backlog.bytes > most / byGroup.size()
                && backlog.replica.applied() < backlog.replica.committed();
    }

    private void lookLater(Backlog backlog) {
        loop.schedule(() -> look(backlog), LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void look(Backlog backlog) {
        CompletableFuture<Void> room;
        synchronized (this) {
            if (isTooLarge(backlog)) {
                lookLater(backlog);
                return;
            }
            room = backlog.room;
        }
        room.complete(null);
    }
}
