package io.mirach.server.store;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.read.RecordReader;
import io.mirach.server.store.rocks.BackgroundFailures;
import io.mirach.server.store.rocks.BackgroundRate;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.FamilyNames;
import io.mirach.server.store.rocks.UnreadableFamilies;
import io.mirach.server.store.segment.CleanerTotals;
import io.mirach.server.store.segment.DiskCleaner;
import io.mirach.server.store.segment.SegmentFiles;
import io.mirach.server.store.segment.StripeRecords;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.Room;
import io.mirach.server.store.space.SpaceReclaimer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * All state of one data dir: one RocksDB, with a column family per placement group and one for the
 * meta group. RocksDB's own log is off, since the Raft log is the write-ahead log: each group is
 * consistent at its own position, and after a crash it is what its last checkpoint (or a flush that
 * RocksDB did by itself) left. Creating and dropping a group is durable at once. Thread-safe.
 */
public final class ChunkStores implements AutoCloseable {
    private static final String CHUNK_PREFIX = "pg-";
    private static final String META_PREFIX = "meta-";

    static final String SEGMENTS = "segments";

    private final Path dir;
    private final RocksDB db;
    private final StoreOptions options;
    private final SpaceReclaimer reclaimer;
    private final DiskCleaner cleaner;
    private final FreeSpace freeSpace;
    private final BackgroundRate rate;
    private final SegmentFiles segments;
    private final StripeRecords stripeRecords;
    private final UnreadableFamilies unreadable;
    private final BackgroundFailures failures;
    private final StoreMemory memory;
    private volatile LongSupplier journalBytes = () -> ChangeJournal.MAX_BYTES;
    // Under this.
    private GroupFamilies families;
    // By column family name, RocksDB's own default one included. Under this.
    private final Map<String, ColumnFamilyHandle> handles = new TreeMap<>();
    private final Map<String, ColumnFamily> open = new TreeMap<>();
    private boolean closed;

    private ChunkStores(
            Path dir, StoreMemory memory, FreeSpace freeSpace, StoreFailureListener failureListener)
            throws RocksDBException, IOException {
        this.memory = memory;
        this.stripeRecords = new StripeRecords(memory.stripeRecordsPerDir());
        this.dir = dir;
        this.freeSpace = freeSpace;
        this.rate =
                new BackgroundRate(
                        memory.config().reclaimBytesPerSecond(), freeSpace, Scheduler::nanoTime);
        this.unreadable = new UnreadableFamilies(dir);
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        List<String> names = FamilyNames.in(dir);
        this.options = new StoreOptions(memory, rate, freeSpace.totalBytes());
        for (String name : names) {
            descriptors.add(descriptor(name));
        }
        List<ColumnFamilyHandle> opened = new ArrayList<>();
        try {
            this.db = RocksDB.open(options.database(), dir.toString(), descriptors, opened);
        } catch (RocksDBException e) {
            options.close();
            rate.close();
            throw e;
        }
        for (int i = 0; i < opened.size(); i++) {
            handles.put(names.get(i), opened.get(i));
            unreadable.opened(names.get(i), opened.get(i));
        }
        try {
            unreadable.checkTables(db);
            this.families = new GroupFamilies(dir);
            this.failures = new BackgroundFailures(db, dir, unreadable, freeSpace, failureListener);
        } catch (RocksDBException | IOException | RuntimeException e) {
            closeDatabase();
            throw e;
        }
        this.segments = new SegmentFiles(dir.resolve(SEGMENTS), options::segmentFiles);
        this.reclaimer = new SpaceReclaimer(dir);
        this.cleaner =
                new DiskCleaner(reclaimer, freeSpace, memory.config().reclaimBytesPerSecond());
        try {
            dropLeftovers(names);
        } catch (IOException | RuntimeException e) {
            abandon(e);
            close();
            throw e;
        }
    }

    private void dropLeftovers(List<String> names) throws IOException {
        for (String name : names) {
            // Left by a process that died between two steps, or an import that was not installed.
            if (name.startsWith(CHUNK_PREFIX)
                    && !families.isUsed(name.substring(CHUNK_PREFIX.length()))) {
                drop(name, handles.remove(name));
            }
        }
        for (Path folder : segments.foldersBut(handles.keySet())) {
            reclaimer.submit(folder.toString(), () -> segments.deleteFolder(folder));
        }
    }

    /** The same without anybody who is told of failures. */
    public static ChunkStores open(Path dir, StoreMemory memory) {
        return open(dir, memory, StoreFailureListener.NONE);
    }

    /** Opens the stores of a data dir, creating them in an empty or missing folder. */
    public static ChunkStores open(
            Path dir, StoreMemory memory, StoreFailureListener failureListener) {
        try {
            Files.createDirectories(dir);
            return open(
                    dir,
                    memory,
                    FreeSpace.of(dir, memory.writeBufferBytesPerDir()),
                    failureListener);
        } catch (IOException e) {
            throw new StoreException("cannot open the store in " + dir, e);
        }
    }

    /** Takes ownership of {@code freeSpace}. */
    static ChunkStores open(
            Path dir,
            StoreMemory memory,
            FreeSpace freeSpace,
            StoreFailureListener failureListener) {
        try {
            return new ChunkStores(dir, memory, freeSpace, failureListener);
        } catch (RocksDBException | IOException e) {
            freeSpace.close();
            throw new StoreException("cannot open the store in " + dir, e);
        } catch (RuntimeException e) {
            freeSpace.close();
            throw e;
        }
    }

    /**
     * Sets the size of the change journals of stores that are opened from now on. Each entry asks
     * again, so it must not block.
     */
    public void limitJournals(LongSupplier maxBytes) {
        journalBytes = maxBytes;
    }

    /** How much room there is on the disk; never blocks. */
    public Room room() {
        return freeSpace.room();
    }

    public FreeSpace freeSpace() {
        return freeSpace;
    }

    public FailingJobs failingJobs() {
        return failures.jobs();
    }

    public CleanerTotals cleaned() {
        return cleaner.totals();
    }

    DiskCleaner cleaner() {
        return cleaner;
    }

    /** The placement groups that have state here. */
    public synchronized Set<UUID> chunkGroups() {
        return groups(CHUNK_PREFIX);
    }

    /** The meta groups that have state here: one, or none. */
    public synchronized Set<UUID> metaGroups() {
        return groups(META_PREFIX);
    }

    /**
     * The state of a placement group; empty, and durably there, if it is new. One at a time.
     *
     * @throws StoreException also if a build between releases has kept large writes in it by a
     *     value for each block: they cannot be read here, and the segments that they lie in would
     *     be taken for unused, and deleted
     */
    public synchronized ChunkStore chunkStore(UUID groupId) {
        ColumnFamily family = open(CHUNK_PREFIX + families.current(groupId).name());
        try {
            if (new RecordReader(family).hasOldRuns()) {
                throw new StoreException(
                        dir + " has large writes that only an unreleased build can read");
            }
            return new ChunkStore(family, segments, stripeRecords, cleaner, memory, journalBytes);
        } catch (RuntimeException e) {
            family.close();
            throw e;
        }
    }

    /** Where the state in use began; {@link LogPosition#NONE} unless imported or handed over. */
    public synchronized LogPosition importedAt(UUID groupId) {
        return families.current(groupId).base();
    }

    /**
     * Makes the state of one group that of another, which has none, as of the position that it is
     * durable at, but for who is admitted: nobody is, until it is said anew. A change of a name,
     * nothing is copied. Neither has an open store. Durable when it returns; a crash leaves it with
     * the one or with the other. No change if it was done before.
     */
    public synchronized void handOver(UUID from, UUID to) {
        requireOpen();
        if (families.isMoved(to)) {
            return;
        }
        if (!handles.containsKey(CHUNK_PREFIX + families.current(from).name())) {
            throw new StoreException("there is no state of " + from + " in " + dir);
        }
        LogPosition position;
        try (ChunkStore store = chunkStore(from)) {
            store.inPlace().handOver();
            store.admitNobody();
            position = store.durablePosition();
        }
        families = families.handedOver(from, to, position);
    }

    /** The state of the meta group; empty, and durably there, if it is new. One at a time. */
    public synchronized MetaStore metaStore(UUID groupId) {
        ColumnFamily family = open(META_PREFIX + groupId);
        try {
            return new MetaStore(family);
        } catch (RuntimeException e) {
            family.close();
            throw e;
        }
    }

    /**
     * Removes a group's state for good; its space comes back at once. Its store must be closed.
     * Idempotent.
     */
    public synchronized void drop(UUID groupId) {
        requireOpen();
        String chunks = CHUNK_PREFIX + families.current(groupId).name();
        for (String name : List.of(chunks, META_PREFIX + groupId)) {
            if (open.containsKey(name)) {
                throw new StoreException("drop of " + name + " while it is open");
            }
            ColumnFamilyHandle handle = handles.remove(name);
            if (handle != null) {
                drop(name, handle);
            }
        }
        families = families.without(groupId);
    }

    private void drop(String name, ColumnFamilyHandle handle) {
        // The files stay until nothing refers to the column family: neither this handle, nor
        // RocksDB's queue of full memtables, which only the next write looks at.
        try (handle;
                WriteBatch nothing = new WriteBatch();
                WriteOptions options = new WriteOptions().setDisableWAL(true)) {
            unreadable.forget(name);
            db.write(options, nothing);
            db.dropColumnFamily(handle);
            Path folder = segments.drop(name);
            reclaimer.submit(name, () -> segments.deleteFolder(folder));
        } catch (RocksDBException e) {
            throw refused("cannot drop " + name + " in " + dir, e);
        } catch (IOException e) {
            throw new StoreException("cannot drop " + name + " in " + dir, e);
        }
    }

    /** A store that refuses this refuses all writes, until it is opened anew. */
    private StoreException refused(String what, RocksDBException e) {
        StoreException failure = new StoreException(what, e);
        if (!StoreException.isNoSpace(e)) {
            failures.fail(failure);
        }
        return failure;
    }

    /** Takes no more writes, and flushes nothing when it is closed. Never blocks. */
    public void abandon(Throwable cause) {
        failures.refuseWrites(new StoreException(dir + " was given up", cause));
    }

    /** After {@link #abandon}. Not while the disk hangs: it takes a lock that all stores need. */
    public void cancelJobs() {
        db.cancelAllBackgroundWork(false);
        reclaimer.stop();
    }

    /** Closes what is open; makes everything durable, if so configured. Idempotent. */
    @Override
    public void close() {
        freeSpace.close();
        reclaimer.stop();
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            rate.hurry();
            List.copyOf(open.values()).forEach(ColumnFamily::close);
        }
        // It may want the lock for its last step.
        reclaimer.awaitEnd();
        segments.close();
        synchronized (this) {
            try (FlushOptions flush = new FlushOptions().setAllowWriteStall(true)) {
                if (memory.config().flushOnClose() && failures.fatal().isEmpty()) {
                    db.flush(flush, List.copyOf(handles.values()));
                }
            } catch (RocksDBException e) {
                throw failures.fatal()
                        .orElseGet(() -> new StoreException("cannot close the store in " + dir, e));
            } finally {
                failures.close();
                closeDatabase();
            }
        }
    }

    private void closeDatabase() {
        handles.values().forEach(ColumnFamilyHandle::close);
        handles.clear();
        db.close();
        options.close();
        rate.close();
    }

    private Set<UUID> groups(String prefix) {
        Set<UUID> groups = new TreeSet<>();
        for (String name : handles.keySet()) {
            if (name.startsWith(prefix)) {
                groups.add(families.owner(name.substring(prefix.length())));
            }
        }
        return groups;
    }

    private ColumnFamily open(String name) {
        requireOpen();
        if (open.containsKey(name)) {
            throw new StoreException(name + " is already open in " + dir);
        }
        ColumnFamilyHandle handle = handles.get(name);
        if (handle == null) {
            try {
                handle = db.createColumnFamily(descriptor(name));
            } catch (RocksDBException e) {
                throw refused("cannot create " + name + " in " + dir, e);
            }
            handles.put(name, handle);
            unreadable.opened(name, handle);
        }
        ColumnFamily family =
                new ColumnFamily(
                        name,
                        db,
                        handle,
                        rate,
                        options.writeBuffers(),
                        unreadable,
                        failures,
                        () -> closed(name));
        open.put(name, family);
        return family;
    }

    private synchronized void closed(String name) {
        open.remove(name);
    }

    private void requireOpen() {
        if (closed) {
            throw new StoreException("use after close of the store in " + dir);
        }
    }

    private ColumnFamilyDescriptor descriptor(String name) {
        return options.family(name, name.startsWith(CHUNK_PREFIX), !unreadable.contains(name));
    }
}
