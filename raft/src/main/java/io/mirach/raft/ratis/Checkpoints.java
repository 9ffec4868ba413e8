package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSpace;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RaftMemory;
import io.mirach.raft.ReplicatedLog.LogPin;
import io.mirach.raft.ratis.disk.RecycledSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks one group's state machine for checkpoints when enough bytes or entries were applied, beside
 * the applying thread, and purges the log behind them. Holds applying back while they lag far
 * behind. Thread-safe.
 */
final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    // So many times what asks for a checkpoint may be applied while none ends.
    private static final int MAX_LAG = 4;
    // A pin holds so many times the entries that are kept anyway.
    private static final int MAX_PINNED = 4;

    private final EntryStateMachine<?> stateMachine;
    private final ReplicaView view;
    private final Executor executor;
    private final long checkpointBytes;
    private final long maxRetentionBytes;
    private final LogSpace space;
    private final RaftMemory memory;
    private final BiConsumer<String, Throwable> failed;
    private final Set<Pin> pins = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;
    // Done unless a checkpoint is asked for or under way. Replaced under this.
    private volatile CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);

    /**
     * Log beyond what is kept, which earlier lives of this process left: it counts as applied since
     * the last checkpoint, or a node that is restarted often would never purge its log. Negative
     * until it is known.
     */
    private volatile long leftoverBytes = -1;

    // The entries behind it count towards the next checkpoint, leftovers included.
    private volatile long countedFrom;

    /** A part of the log that somebody still needs. */
    private final class Pin implements LogPin {
        private final long index;
        private final LongSupplier maxLogBytes;

        Pin(long index, LongSupplier maxLogBytes) {
            this.index = index;
            this.maxLogBytes = maxLogBytes;
        }

        @Override
        public void close() {
            pins.remove(this);
        }
    }

    /**
     * @param executor where checkpoints are taken; they block
     */
    Checkpoints(
            EntryStateMachine<?> stateMachine,
            ReplicaView view,
            RaftHostConfig config,
            Executor executor,
            BiConsumer<String, Throwable> failed) {
        this.stateMachine = stateMachine;
        this.view = view;
        this.executor = executor;
        this.checkpointBytes = config.checkpointBytes();
        this.maxRetentionBytes = config.logRetentionBytes();
        this.space = config.space();
        this.memory = config.memory();
        this.failed = failed;
    }

    /** An entry was applied. Called by one thread. */
    void applied(long index) {
        if (leftoverBytes < 0) {
            leftoverBytes = Math.max(0, view.logBytes() - retentionBytes());
            countedFrom =
                    Math.min(index, view.log().getStartIndex() + memory.keptEntriesPerReplica());
        }
        if (isDue(stateMachine.bytesSinceCheckpoint() + leftoverBytes, index - countedFrom)
                && pending.isDone()) {
            start();
        }
    }

    /**
     * Takes a checkpoint if the log is far over its share, as after a pin, or since the disk has
     * gained groups. An idle group would keep that log. Lists files.
     */
    void shortenLog() {
        if (closed || leftoverBytes < 0) {
            return;
        }
        long usual = 2 * (retentionBytes() + RecycledSegments.SEGMENT_BYTES);
        if (view.logBytes() > Math.max(usual, pins.isEmpty() ? 0 : space.pinnedBytes())) {
            start();
        }
    }

    private long retentionBytes() {
        return Math.min(maxRetentionBytes, space.shareBytes());
    }

    private synchronized void start() {
        if (!closed && pending.isDone()) {
            pending = new CompletableFuture<>();
            try {
                executor.execute(this::run);
            } catch (RejectedExecutionException e) {
                close(); // The host is closing; the next start replays a little more.
            }
        }
    }

    private boolean isDue(long bytes, long entries) {
        return bytes >= Math.min(checkpointBytes, space.shareBytes())
                || entries >= memory.keptEntriesPerReplica();
    }

    /**
     * Blocks the applying thread until a checkpoint ends, if much waits for it. A stalled store may
     * still apply in memory, and the log would grow until the disk is full.
     */
    void awaitIfOverdue() {
        if (!closed
                && !pending.isDone()
                && isDue(
                        stateMachine.bytesSinceCheckpoint() / MAX_LAG,
                        (stateMachine.applied().index() - countedFrom) / MAX_LAG)) {
            pending.join();
        }
    }

    void close() {
        closed = true;
        pending.complete(null);
    }

    private void run() {
        if (closed) {
            return;
        }
        try {
            countedFrom = stateMachine.applied().index();
            LogPosition durable = stateMachine.checkpoint();
            purge(durable.index());
            leftoverBytes = 0;
        } catch (Throwable t) {
            if (!closed) {
                failed.accept("A checkpoint failed", t);
            }
        } finally {
            pending.complete(null);
        }
    }

    /** See {@link io.mirach.raft.ReplicatedLog#pin}. */
    LogPin pin(long index, LongSupplier maxLogBytes) {
        Pin pin = new Pin(index, maxLogBytes);
        pins.add(pin);
        return pin;
    }

    private void purge(long durableIndex) throws IOException {
        List<LogRetention.Segment> segments = view.logSegments();
        long retentionBytes = retentionBytes();
        long keptEntries = memory.keptEntriesPerReplica();
        long purgeIndex =
                LogRetention.purgeIndex(
                        segments, durableIndex, retentionBytes, durableIndex - keptEntries);
        long logBytes = segments.stream().mapToLong(LogRetention.Segment::bytes).sum();
        for (Pin pin : pins) {
            if (logBytes
                            > Math.max(
                                    retentionBytes,
                                    Math.min(space.pinnedBytes(), pin.maxLogBytes.getAsLong()))
                    || durableIndex - pin.index > MAX_PINNED * keptEntries) {
                pins.remove(pin);
            } else {
                purgeIndex = Math.min(purgeIndex, pin.index);
            }
        }
        RaftLog log = view.log();
        if (purgeIndex >= 0 && log.isOpened() && !closed) {
            purge(log, purgeIndex, segments);
        }
    }

    private void purge(RaftLog log, long purgeIndex, List<LogRetention.Segment> segments) {
        Path directory = view.logDirectory();
        List<Path> purged =
                hold(
                        directory,
                        segments.stream()
                                .filter(segment -> segment.endIndex() <= purgeIndex)
                                .map(LogRetention.Segment::startIndex)
                                .toList());
        log.purge(purgeIndex)
                .whenCompleteAsync((index, failure) -> recycle(directory, purged), executor);
    }

    private static List<Path> hold(Path directory, List<Long> segments) {
        try {
            return RecycledSegments.hold(directory, segments);
        } catch (IOException e) {
            // As where the file system has no hard links.
            LOG.debug("Segments of the log in {} are not used again", directory, e);
            return List.of();
        }
    }

    private static void recycle(Path directory, List<Path> purged) {
        try {
            RecycledSegments.add(directory, purged);
        } catch (IOException e) {
            LOG.warn("Segments of the log in {} cannot be used again", directory, e);
        }
    }
}
