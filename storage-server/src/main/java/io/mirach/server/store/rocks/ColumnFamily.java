package io.mirach.server.store.rocks;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.failure.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * One group's column family while it is open. It guards the native handle, which {@link
 * ChunkStores} owns: a call after {@link #close} is a {@link StoreException} and never touches
 * freed memory, and close waits for calls that are under way. Thread-safe.
 */
public final class ColumnFamily implements AutoCloseable {
    /** Work on the native objects. */
    public interface NativeCall<T> {
        T run(RocksDB db, ColumnFamilyHandle handle) throws RocksDBException;
    }

    /**
     * What a snapshot shows.
     *
     * @param sequence of the newest write
     * @param segments those that may have blocks that it shows
     */
    private record Held(long sequence, LongPredicate segments) {}

    private static final long SHORTAGE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final String name;
    private final RocksDB db;
    private final ColumnFamilyHandle handle;
    private final BackgroundRate rate;
    private final WriteBuffers buffers;
    private final UnreadableFamilies unreadable;
    private final BackgroundFailures failures;
    private final Runnable onClose;
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private final ReadOptions readOptions = new ReadOptions();
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    // Waits while compaction is behind instead of adding to the pile.
    private final FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true);
    private final Object compactionLock = new Object();
    private CompactRangeOptions compaction; // under compactionLock; null when none runs
    // Under itself.
    private final Map<Snapshot, Held> held = new HashMap<>();
    private final Object writeLock = new Object();
    private volatile Runnable lastCall = () -> {};
    private volatile boolean closing;
    private volatile boolean compacts = true;
    private boolean closed; // under lock

    /**
     * @param rate of the data dir
     * @param failures told when a write or a compaction fails
     */
    public ColumnFamily(
            String name,
            RocksDB db,
            ColumnFamilyHandle handle,
            BackgroundRate rate,
            WriteBuffers buffers,
            UnreadableFamilies unreadable,
            BackgroundFailures failures,
            Runnable onClose) {
        this.unreadable = unreadable;
        this.failures = failures;
        this.name = name;
        this.db = db;
        this.handle = handle;
        this.rate = rate;
        this.buffers = buffers;
        this.onClose = onClose;
    }

    public String name() {
        return name;
    }

    /**
     * Runs native reads while the handle is certainly open. What the disk cannot read is damage, as
     * what fails its checksum is, and goes to {@link #whenUnreadable}. So work that reads a block's
     * value catches that failure itself: one block is repaired without a rebuild.
     */
    public <T> T call(String what, NativeCall<T> work) {
        return run(what, work, (detail, e) -> failures.ofRead(name, detail, e));
    }

    /**
     * Repeats a read for as long as the process lacks descriptors or memory, or until this is
     * closing. For apply, which cannot leave an entry half done.
     */
    public <T> T patiently(Supplier<T> read) {
        while (true) {
            try {
                return read.get();
            } catch (StoreException e) {
                if (!e.isShortage()
                        || closing
                        || failures.fatal().isPresent()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                Scheduler.pause(SHORTAGE_PAUSE_NANOS);
            }
        }
    }

    /** {@link #call}, {@link #patiently}: the work must bear being repeated. */
    public <T> T callPatiently(String what, NativeCall<T> work) {
        return patiently(() -> call(what, work));
    }

    /** For reads of the newest state, within a {@link #call}. Shared: must not be changed. */
    public ReadOptions newest() {
        return readOptions;
    }

    /** The same for work that writes: if the disk fails it, the data dir ends. */
    private <T> T change(String what, NativeCall<T> work) {
        requireWritable(what);
        return run(
                what,
                work,
                (detail, e) -> {
                    StoreException failure = new StoreException(detail, e);
                    if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.IOError) {
                        failures.fail(failure);
                    }
                    return failure;
                });
    }

    /** The same for a compaction, which reads and writes: see {@link BackgroundFailures}. */
    public <T> T callToCompact(NativeCall<T> work) {
        return run(
                "compaction",
                work,
                (detail, e) -> {
                    if (StoreException.isUnreadable(e)
                            || StoreException.isShortage(e.getMessage())) {
                        failures.judge(FailedJob.compaction(name, e));
                    }
                    return new StoreException(detail, e);
                });
    }

    private <T> T run(
            String what,
            NativeCall<T> work,
            BiFunction<String, RocksDBException, StoreException> failure) {
        lock.readLock().lock();
        try {
            if (closed) {
                throw new StoreException(what + " after close of " + name);
            }
            return work.run(db, handle);
        } catch (RocksDBException e) {
            throw failure.apply(what + " failed in " + name, e);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Throws if the disk has failed. */
    public void requireWritable(String what) {
        Optional<StoreException> fatal = failures.fatal();
        if (fatal.isPresent()) {
            throw new StoreException(what + " refused in " + name, fatal.get());
        }
    }

    /** Ends the data dir for a file beside RocksDB. Throws if closed: its files may be gone. */
    public void writeFailed(StoreException why) {
        enter();
        try {
            failures.fail(why);
        } finally {
            leave();
        }
    }

    /** Keeps the handle open until {@link #leave}, by the same thread. */
    public void enter() {
        lock.readLock().lock();
        if (closed) {
            lock.readLock().unlock();
            throw new StoreException("use after close of " + name);
        }
    }

    public void leave() {
        lock.readLock().unlock();
    }

    /** Runs native reads that all see the same state. */
    public <T> T callWithSnapshot(String what, SnapshotCall<T> work) {
        return call(
                what,
                (openDb, openHandle) -> {
                    Snapshot snapshot = openDb.getSnapshot();
                    try (ReadOptions options = new ReadOptions().setSnapshot(snapshot)) {
                        return work.run(openDb, openHandle, options);
                    } finally {
                        openDb.releaseSnapshot(snapshot);
                    }
                });
    }

    /**
     * Takes a snapshot that stays until {@link #release}, or until this is closed.
     *
     * @param segments those in which blocks may lie that are committed when it is asked
     */
    public Snapshot hold(Supplier<LongPredicate> segments) {
        return call(
                "snapshot",
                (openDb, openHandle) -> {
                    synchronized (held) {
                        Snapshot snapshot = openDb.getSnapshot();
                        held.put(snapshot, new Held(snapshot.getSequenceNumber(), segments.get()));
                        return snapshot;
                    }
                });
    }

    /** Lets a snapshot go. Idempotent. */
    public void release(Snapshot snapshot) {
        // Not while this is being closed, and perhaps all of RocksDB behind it.
        lock.readLock().lock();
        try {
            synchronized (held) {
                if (held.remove(snapshot) != null) {
                    db.releaseSnapshot(snapshot);
                }
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Native reads under one snapshot. */
    public interface SnapshotCall<T> {
        T run(RocksDB db, ColumnFamilyHandle handle, ReadOptions atSnapshot)
                throws RocksDBException;
    }

    /** Applies a batch, whole or not at all; durable only after {@link #flush}. */
    public void write(WriteBatch batch) {
        rate.written(batch.getDataSize());
        change(
                "write",
                (openDb, openHandle) -> {
                    if (buffers.isOverdrawn(openDb)) {
                        rate.hurry();
                        try {
                            openDb.flush(flushOptions, openHandle);
                        } finally {
                            rate.endHurry();
                        }
                    }
                    // Within the call: who waits for close with this lock would hold up a
                    // committer,
                    // for which close waits.
                    synchronized (writeLock) {
                        openDb.write(writeOptions, batch);
                    }
                    return null;
                });
    }

    /** Writes what follows from what is stored: nothing else is written in between. */
    public void writeAfter(NativeCall<WriteBatch> look) {
        change(
                "write",
                (openDb, openHandle) -> {
                    synchronized (writeLock) {
                        try (WriteBatch batch = look.run(openDb, openHandle)) {
                            openDb.write(writeOptions, batch);
                        }
                    }
                    return null;
                });
    }

    /** Orders writes: what is written from now on has a higher one. */
    public long sequence() {
        return call("sequence", (openDb, openHandle) -> openDb.getLatestSequenceNumber());
    }

    /**
     * Whether a snapshot is held that may show blocks in a segment, which had none any more at
     * {@code sequence}.
     */
    public boolean isHeld(long segment, long sequence) {
        synchronized (held) {
            return held.values().stream()
                    .anyMatch(
                            shown -> shown.sequence() < sequence && shown.segments().test(segment));
        }
    }

    /** Makes everything written before the call durable. Blocks. */
    public void flush() {
        change(
                "flush",
                (openDb, openHandle) -> {
                    openDb.flush(flushOptions, openHandle);
                    return null;
                });
    }

    /**
     * Compacts a range, which drops what was deleted in it. Blocks for as long as it takes; ends
     * early when the column family is closing. (deleteFilesInRanges would be quicker, but RocksDB
     * would not learn which blobs became garbage, and would keep their files.)
     */
    public void compact(byte[] from, byte[] to) {
        callToCompact(
                (openDb, openHandle) -> {
                    compact(openDb, openHandle, from, to);
                    return null;
                });
    }

    /**
     * The same, and moves the range's live values out of the oldest blob files, slowly.
     *
     * @param oldestPart of the blob files, from 0 to 1
     * @param readAheadBytes in each of those files
     */
    public void compactMoving(byte[] from, byte[] to, double oldestPart, long readAheadBytes) {
        setBlobCollection(oldestPart, readAheadBytes);
        rate.setSlow(true);
        try {
            compact(from, to);
        } finally {
            rate.setSlow(false);
            stopMovingBlobs();
        }
    }

    public void stopMovingBlobs() {
        setBlobCollection(0, 0);
    }

    /** RocksDB's own compactions pause meanwhile: they would move blobs without a grant. */
    private void setBlobCollection(double oldestPart, long readAheadBytes) {
        change(
                "change of blob collection",
                (openDb, openHandle) -> {
                    openDb.setOptions(
                            openHandle,
                            MutableColumnFamilyOptions.builder()
                                    .setEnableBlobGarbageCollection(oldestPart > 0)
                                    .setBlobGarbageCollectionAgeCutoff(oldestPart)
                                    .setBlobCompactionReadaheadSize(readAheadBytes)
                                    .setDisableAutoCompactions(oldestPart > 0 || !compacts())
                                    .build());
                    return null;
                });
    }

    /**
     * What the disk cannot read is in this column family's files. A compaction that meets it fails,
     * so none begins from now on, whoever asks.
     */
    public void endCompactions() {
        compacts = false;
        stopMovingBlobs();
    }

    public boolean compacts() {
        return compacts && !unreadable.contains(name);
    }

    /**
     * Tells {@code watcher} why, whenever a {@link #call} or a compaction meets what the disk
     * cannot read; at once if a compaction has. It runs on their threads, and must not block.
     */
    public void whenUnreadable(Consumer<String> watcher) {
        unreadable.watch(name, watcher);
    }

    /** A background job on this column family, such as "cleaning", until it is closing. */
    public FailingJobs.Job job(String what) {
        return failures.jobs().job(what + " of " + name, this::isClosing);
    }

    private void compact(RocksDB openDb, ColumnFamilyHandle openHandle, byte[] from, byte[] to)
            throws RocksDBException {
        if (!compacts()) {
            return;
        }
        try (CompactRangeOptions options =
                new CompactRangeOptions()
                        .setExclusiveManualCompaction(false)
                        .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)) {
            synchronized (compactionLock) {
                if (closing) {
                    return;
                }
                compaction = options;
            }
            try {
                openDb.compactRange(openHandle, from, to, options);
            } catch (RocksDBException e) {
                if (!closing) {
                    throw e;
                }
                // Cut short by cancelCompaction: it runs again after the next start.
            } finally {
                synchronized (compactionLock) {
                    compaction = null;
                }
            }
        }
    }

    private void cancelCompaction() {
        synchronized (compactionLock) {
            closing = true;
            if (compaction != null) {
                compaction.setCanceled(true);
            }
        }
    }

    public BackgroundRate rate() {
        return rate;
    }

    /** A RocksDB property that is a number. */
    public long property(String property) {
        return call(
                "property " + property,
                (openDb, openHandle) -> openDb.getLongProperty(openHandle, property));
    }

    public boolean isClosing() {
        return closing;
    }

    /** Has {@link #close} run a task when no other call is under way. It must not throw. */
    public void beforeClose(Runnable task) {
        lastCall = task;
    }

    /** Waits for calls under way, but cuts compactions short. Idempotent. */
    @Override
    public void close() {
        cancelCompaction();
        // What cannot be cancelled.
        rate.hurry();
        lock.writeLock().lock();
        try {
            if (closed) {
                return;
            }
            lastCall.run();
            closed = true;
            synchronized (held) {
                List.copyOf(held.keySet()).forEach(this::release);
            }
            readOptions.close();
            writeOptions.close();
            flushOptions.close();
        } finally {
            rate.endHurry();
            lock.writeLock().unlock();
        }
        unreadable.unwatch(name);
        onClose.run();
    }
}
