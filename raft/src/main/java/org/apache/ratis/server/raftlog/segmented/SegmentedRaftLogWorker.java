package org.apache.ratis.server.raftlog.segmented;

import io.mirach.raft.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog.Task;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.SegmentFileInfo;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.TruncationSegments;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.apache.ratis.util.DataBlockingQueue;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.Preconditions;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that changes the files of one log. Replaces Ratis's class of this name, to guarantee
 * three things that it does not:
 *
 * <ul>
 *   <li>Every entry up to the flush index is on disk, also while a truncation is queued. Only such
 *       entries are committed here, applied, linked by the store or dropped from memory.
 *   <li>A power cut at any step of a truncation leaves a valid log.
 *   <li>No failed change of a file is ignored.
 * </ul>
 *
 * <p>The signatures are Ratis's, which queues all tasks under the log's lock. Thread-safe.
 */
class SegmentedRaftLogWorker {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedRaftLogWorker.class);
    private static final long CLOSE_TIMEOUT_MS = 3_000;

    private final StateMachine stateMachine;
    private final @Nullable Runnable onFlush;
    private final RaftStorage storage;
    private final Timekeeper syncTimer;
    private final long segmentBytes;
    private final long preallocatedBytes;
    private final int maxUnsyncedEntries;
    private final ByteBuffer buffer;
    private final DataBlockingQueue<Task> queue;
    private final Thread thread;
    private volatile boolean running = true;
    private volatile @Nullable SegmentedRaftLogOutputStream out;

    // The first index that each queued truncation removes. Guarded by this.
    private final Queue<Long> truncations = new ArrayDeque<>();
    private volatile long flushIndex = RaftLog.INVALID_LOG_INDEX; // Written under this.

    // Confined to the thread.
    private final List<Task> unsynced = new ArrayList<>();
    private long nextIndex;
    private @Nullable IOException failure;

    SegmentedRaftLogWorker(
            RaftGroupMemberId member,
            StateMachine stateMachine,
            @Nullable Runnable onFlush,
            RaftServer.Division unusedServer,
            RaftStorage storage,
            RaftProperties properties,
            SegmentedRaftLogMetrics metrics) {
        this.stateMachine = stateMachine;
        this.onFlush = onFlush;
        this.storage = storage;
        this.syncTimer = metrics.getSyncTimer();
        this.segmentBytes = RaftServerConfigKeys.Log.segmentSizeMax(properties).getSize();
        this.preallocatedBytes = RaftServerConfigKeys.Log.preallocatedSize(properties).getSize();
        this.maxUnsyncedEntries = RaftServerConfigKeys.Log.forceSyncNum(properties);
        this.buffer =
                ByteBuffer.allocateDirect(
                        RaftServerConfigKeys.Log.writeBufferSize(properties).getSizeInt());
        this.queue =
                new DataBlockingQueue<>(
                        member,
                        RaftServerConfigKeys.Log.queueByteLimit(properties),
                        RaftServerConfigKeys.Log.queueElementLimit(properties),
                        Task::getSerializedSize);
        // AppendAnswers recognizes the thread by its name.
        this.thread = new Thread(this::run, member + "-SegmentedRaftLogWorker");
    }

    void start(long lastIndex, long unusedEvictIndex, @Nullable File openSegment)
            throws IOException {
        flushed(lastIndex);
        nextIndex = lastIndex + 1;
        if (openSegment != null) {
            open(openSegment, true);
        }
        thread.start();
    }

    /** Drops the queued tasks. */
    void close() {
        running = false;
        queue.offer(new Change(RaftLog.INVALID_LOG_INDEX, () -> {})); // Wakes the thread.
        try {
            thread.join(CLOSE_TIMEOUT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        IOUtils.cleanup(LOG, out);
        if (thread.isAlive()) {
            LOG.warn("{} still waits for its disk", thread.getName());
        } else {
            PlatformDependent.freeDirectBuffer(buffer);
        }
    }

    // ---- The flush index ----

    long getFlushIndex() {
        return flushIndex;
    }

    /** Our {@link LogSegment} has nothing to evict. */
    long getSafeCacheEvictIndex() {
        return RaftLog.INVALID_LOG_INDEX;
    }

    /** An installed state is durable, and stands for all entries up to its index. */
    synchronized void syncWithSnapshot(long index) {
        flushIndex = Math.max(flushIndex, index);
    }

    private synchronized void flushed(long index) {
        long kept = index;
        for (long from : truncations) {
            kept = Math.min(kept, from - 1);
        }
        flushIndex = Math.max(flushIndex, kept);
    }

    // ---- Tasks ----

    void startLogSegment(long start) {
        submit(
                new Change(
                        start,
                        () -> {
                            File file = LogSegmentStartEnd.valueOf(start).getFile(storage);
                            Preconditions.assertTrue(
                                    out == null && !file.exists(), "cannot begin %s", file);
                            open(file, false);
                            nextIndex = start;
                        }));
    }

    void closeLogSegment(LogSegment segment) {
        long start = segment.getStartIndex();
        long end = segment.getEndIndex();
        submit(
                new Change(
                        end,
                        () -> {
                            closeFile();
                            // The next segment syncs the directory before it gets an entry.
                            Path file = LogSegmentStartEnd.valueOf(start).getFile(storage).toPath();
                            if (end < start) {
                                Files.delete(file);
                            } else {
                                Files.move(
                                        file,
                                        LogSegmentStartEnd.valueOf(start, end)
                                                .getFile(storage)
                                                .toPath());
                            }
                        }));
    }

    void rollLogSegment(LogSegment full) {
        closeLogSegment(full);
        startLogSegment(full.getEndIndex() + 1);
    }

    Task writeLogEntry(LogEntryProto entry, TransactionContext unusedContext) {
        return submit(new Write(entry));
    }

    Task truncate(TruncationSegments segments, long from) {
        synchronized (this) {
            truncations.add(from);
            flushIndex = Math.min(flushIndex, from - 1);
        }
        CompletableFuture<Void> stateMachineReady = stateMachine.data().truncate(from);
        return submit(
                new Change(
                        from - 1,
                        () -> {
                            stateMachineReady.join();
                            truncateFiles(segments);
                            synchronized (this) {
                                truncations.remove();
                            }
                        }));
    }

    /**
     * Newest first, and each step is durable before the next. The last segment only gets a new
     * name, which says where it ends. Shortening a file zeroes the rest of its last page, and those
     * zeroes could reach the disk before the new length does.
     */
    private void truncateFiles(TruncationSegments segments) throws IOException {
        closeFile();
        for (SegmentFileInfo segment : segments.getToDelete()) {
            Path file = segment.getFile(storage).toPath();
            Files.delete(file);
            DurableFiles.sync(file.getParent());
        }
        SegmentFileInfo last = segments.getToTruncate();
        if (last != null) {
            DurableFiles.rename(last.getFile(storage).toPath(), last.getNewFile(storage).toPath());
        }
    }

    /**
     * Oldest first. A sync for each segment would stall writes, so this relies on the file system's
     * journal to keep the deletions in order.
     */
    Task purge(TruncationSegments segments) {
        return submit(
                new Change(
                        segments.maxEndIndex(),
                        () -> {
                            SegmentFileInfo[] newestFirst = segments.getToDelete();
                            for (int i = newestFirst.length - 1; i >= 0; i--) {
                                Files.deleteIfExists(newestFirst[i].getFile(storage).toPath());
                            }
                        }));
    }

    /** Waits while the queue is full, also if interrupted: the log has the change in memory. */
    private Task submit(Task task) {
        boolean interrupted = false;
        boolean queued = false;
        while (!queued && running) {
            try {
                queued = queue.offer(task, TimeDuration.ONE_SECOND);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return task;
    }

    // ---- On the thread ----

    private void run() {
        while (running) {
            Task task = null;
            try {
                task = queue.poll(TimeDuration.ONE_MINUTE);
                if (task == null) {
                    continue;
                }
                if (failure == null) {
                    task.execute();
                } else {
                    task.failed(failure);
                }
            } catch (Throwable t) {
                fail(task, t);
            }
        }
    }

    private void fail(@Nullable Task task, Throwable cause) {
        IOException failed = new RaftLogIOException("the log failed at entry " + nextIndex, cause);
        failure = failed;
        if (running) {
            stateMachine.event().notifyLogFailed(cause, null);
        }
        if (task != null) {
            task.failed(failed);
        }
        unsynced.forEach(write -> write.failed(failed));
        unsynced.clear();
    }

    private void open(File file, boolean append) throws IOException {
        out =
                new SegmentedRaftLogOutputStream(
                        file, append, segmentBytes, preallocatedBytes, buffer);
    }

    private void closeFile() throws IOException {
        if (out != null) {
            out.close();
            out = null;
        }
    }

    private void sync() throws IOException {
        stateMachine.data().flush(nextIndex - 1).join();
        Timekeeper.Context timed = syncTimer.time();
        try {
            out.flush();
        } finally {
            timed.stop();
        }
        flushed(nextIndex - 1);
        if (onFlush != null) {
            onFlush.run();
        }
        unsynced.forEach(Task::done);
        unsynced.clear();
    }

    /** Done once it is synced. Consecutive writes share a sync. */
    private final class Write extends Task {
        private final LogEntryProto entry;

        Write(LogEntryProto entry) {
            this.entry = entry;
        }

        @Override
        void execute() throws IOException {
            Preconditions.assertSame(nextIndex, entry.getIndex(), "the next index");
            out.write(entry);
            nextIndex++;
            unsynced.add(this);
            if (unsynced.size() >= maxUnsyncedEntries || !(queue.peek() instanceof Write)) {
                sync();
            }
        }

        @Override
        long getEndIndex() {
            return entry.getIndex();
        }

        @Override
        int getSerializedSize() {
            return entry.getSerializedSize();
        }
    }

    /** Any other task. All earlier writes are synced when it runs. */
    private static final class Change extends Task {
        private final long endIndex;
        private final CheckedRunnable<IOException> action;

        Change(long endIndex, CheckedRunnable<IOException> action) {
            this.endIndex = endIndex;
            this.action = action;
        }

        @Override
        void execute() throws IOException {
            action.run();
            done();
        }

        @Override
        long getEndIndex() {
            return endIndex;
        }
    }
}
