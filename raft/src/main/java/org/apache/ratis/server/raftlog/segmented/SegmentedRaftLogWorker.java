package org.apache.ratis.server.raftlog.segmented;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.HugePages;
import io.mirach.raft.ratis.disk.WriteQueue;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.impl.Commits;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog.Task;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.SegmentFileInfo;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.TruncationSegments;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.DataBlockingQueue;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.Preconditions;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of changes to the files of one log, which the data dir's {@link LogWriter} runs.
 * Replaces Ratis's class of this name, to guarantee three things that it does not:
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
class SegmentedRaftLogWorker implements LogWriter.Log {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedRaftLogWorker.class);

    private final StateMachine stateMachine;
    private final @Nullable Runnable onFlush;
    private final RaftServer.@Nullable Division server;
    private final RaftStorage storage;
    private final Timekeeper syncTimer;
    private final long segmentBytes;
    private final long preallocatedBytes;
    private final int maxUnsyncedEntries;
    private final ByteBuffer buffer;
    private final DataBlockingQueue<Task> queue;
    private final RaftGroupMemberId member;
    private final LogTurn turn;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile @Nullable SegmentedRaftLogOutputStream out;

    // The first index that each queued truncation removes. Guarded by this.
    private final Queue<Long> truncations = new ArrayDeque<>();
    private volatile long flushIndex = RaftLog.INVALID_LOG_INDEX; // Written under this.

    // Confined to the thread that has the turn.
    private @Nullable BufferedWriteChannel channel;
    private Timekeeper.@Nullable Context syncing;
    private final List<Task> unsynced = new ArrayList<>();
    private long nextIndex;
    private @Nullable IOException failure;

    SegmentedRaftLogWorker(
            RaftGroupMemberId member,
            StateMachine stateMachine,
            @Nullable Runnable onFlush,
            RaftServer.@Nullable Division server,
            RaftStorage storage,
            RaftProperties properties,
            SegmentedRaftLogMetrics metrics) {
        this.stateMachine = stateMachine;
        this.onFlush = onFlush;
        this.server = server;
        this.storage = storage;
        this.syncTimer = metrics.getSyncTimer();
        this.segmentBytes = RaftServerConfigKeys.Log.segmentSizeMax(properties).getSize();
        this.preallocatedBytes = RaftServerConfigKeys.Log.preallocatedSize(properties).getSize();
        this.maxUnsyncedEntries = RaftServerConfigKeys.Log.forceSyncNum(properties);
        this.buffer =
                HugePages.take(RaftServerConfigKeys.Log.writeBufferSize(properties).getSizeInt());
        this.queue =
                new DataBlockingQueue<>(
                        member,
                        RaftServerConfigKeys.Log.queueByteLimit(properties),
                        RaftServerConfigKeys.Log.queueElementLimit(properties),
                        Task::getSerializedSize);
        this.member = member;
        this.turn = new LogTurn(this, () -> !queue.isEmpty());
    }

    void start(long lastIndex, long unusedEvictIndex, @Nullable File openSegment)
            throws IOException {
        flushed(lastIndex);
        nextIndex = lastIndex + 1;
        if (openSegment != null) {
            open(openSegment, true);
        }
        turn.start(
                LogWriter.join(
                        storage.getStorageDir().getRoot().getAbsoluteFile().getParentFile(),
                        member.getPeerId().toString()));
    }

    /** Drops the queued tasks. */
    void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        boolean isIdle = turn.close();
        IOUtils.cleanup(LOG, out);
        if (isIdle) {
            HugePages.giveBack(buffer);
        } else {
            LOG.warn("The log of {} still waits for its disk", member);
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
        boolean queued = queue.offer(task);
        while (!queued && turn.isOpen()) {
            turn.hurry();
            try {
                queued = queue.offer(task, TimeDuration.ONE_SECOND);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        turn.request();
        if (task instanceof Change) {
            turn.hurry(); // Ratis may wait for it.
        }
        return task;
    }

    // ---- In its turn ----

    @Override
    public WriteQueue.@Nullable Write beginRound() {
        if (!turn.begin(LogTurn.State.IN_ROUND)) {
            return null;
        }
        try {
            while (failure == null
                    && channel != null
                    && unsynced.size() < maxUnsyncedEntries
                    && queue.peek() instanceof Write write
                    && channel.fitsInRound(write.fileBytes())) {
                queue.poll();
                write.buffer();
            }
            if (unsynced.isEmpty()) {
                return null;
            }
            beginSync();
            return channel.beginFlush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void endRound(WriteQueue.Write write) {
        try {
            channel.endFlush(write);
            endSync();
        } catch (Throwable t) {
            failed(t);
        } finally {
            turn.end();
        }
    }

    /** Runs the queued tasks up to the next sync. */
    @Override
    public void runAlone() {
        try {
            while (turn.begin(LogTurn.State.ALONE) && !queue.isEmpty()) {
                Task task = queue.poll();
                run(task);
                if (task instanceof Write && unsynced.isEmpty()) {
                    return;
                }
            }
        } finally {
            turn.end();
        }
    }

    private void run(Task task) {
        try {
            if (failure == null) {
                task.execute();
                return;
            }
        } catch (Throwable t) {
            failed(t);
        }
        turn.failing();
        task.failed(failure);
    }

    @Override
    public void fail(Throwable cause) {
        try {
            failed(cause);
            while (!queue.isEmpty()) {
                queue.poll().failed(failure);
            }
        } finally {
            turn.end();
        }
    }

    private void failed(Throwable cause) {
        IOException failed = new RaftLogIOException("the log failed at entry " + nextIndex, cause);
        failure = failed;
        stopTimer();
        turn.failing();
        if (turn.isOpen()) {
            stateMachine.event().notifyLogFailed(cause, null);
        }
        unsynced.forEach(write -> write.failed(failed));
        unsynced.clear();
    }

    private void open(File file, boolean append) throws IOException {
        out =
                new SegmentedRaftLogOutputStream(
                        file, append, segmentBytes, preallocatedBytes, buffer);
        channel = BufferedWriteChannel.of(out);
    }

    private void closeFile() throws IOException {
        if (out != null) {
            out.close();
            out = null;
            channel = null;
        }
    }

    private void beginSync() {
        stateMachine.data().flush(nextIndex - 1).join();
        syncing = syncTimer.time();
    }

    private void stopTimer() {
        if (syncing != null) {
            syncing.stop();
            syncing = null;
        }
    }

    private void endSync() {
        stopTimer();
        flushed(nextIndex - 1);
        if (onFlush != null && server != null) {
            Commits.synced(server, onFlush);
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

        long fileBytes() {
            return LogSegment.getEntrySize(entry, LogSegment.Op.CHECK_SEGMENT_FILE_FULL);
        }

        void buffer() throws IOException {
            unsynced.add(this);
            Preconditions.assertSame(nextIndex, entry.getIndex(), "the next index");
            out.write(entry);
            nextIndex++;
        }

        @Override
        void execute() throws IOException {
            buffer();
            if (unsynced.size() >= maxUnsyncedEntries || !(queue.peek() instanceof Write)) {
                beginSync();
                out.flush();
                endSync();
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
