package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Checksum;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSegment;
import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.copy.BlockCopies;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.copy.LayerReads;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.defrag.ChangedRegions;
import io.mirach.server.store.defrag.Defragmenter;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.format.WriteWindow;
import io.mirach.server.store.garbage.DeletedBlocks;
import io.mirach.server.store.garbage.GarbageCollection;
import io.mirach.server.store.read.AllocatedRuns;
import io.mirach.server.store.read.AllocationScan;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.read.BlocksRead;
import io.mirach.server.store.read.CachedExtents;
import io.mirach.server.store.read.ChainReader;
import io.mirach.server.store.read.LayerOverlap;
import io.mirach.server.store.read.LayerTree;
import io.mirach.server.store.read.PatchReader;
import io.mirach.server.store.read.ReaderCount;
import io.mirach.server.store.read.RecordReader;
import io.mirach.server.store.read.SealedViews;
import io.mirach.server.store.read.StoredBlock;
import io.mirach.server.store.read.StoredTables;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.segment.DiskCleaner;
import io.mirach.server.store.segment.IdleRewrites;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.LoggedStripes;
import io.mirach.server.store.segment.SegmentCleaner;
import io.mirach.server.store.segment.SegmentFiles;
import io.mirach.server.store.segment.StripeRecords;
import io.mirach.server.store.space.Claim;
import io.mirach.server.store.space.FreeSpace;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.WriteBatch;

/**
 * One replica's state of one placement group: blocks and records, changed by {@link ChunkBatch}
 * together with the log position that changed them. After a crash it is what it was at {@link
 * #durablePosition} or at a later commit, whole.
 *
 * <p>Threading: {@link #begin} waits until the batch before is closed, by the thread that began it;
 * {@link #checkpoint} by any thread, also during a commit; {@link #readForPatch} by who holds the
 * batch; reads by any thread. Every method may block on the disk, and throws {@link StoreException}
 * if the store failed.
 */
public final class ChunkStore implements AutoCloseable {
    private static final int VIEWS_KEPT = 2048;
    private static final int REGIONS_KEPT = 1024;

    private final ColumnFamily family;
    private final GroupPosition position;
    private final StoreMemory memory;
    private final FreeSpace freeSpace;
    private final DiskCleaner disk;
    private final GarbageCollection garbage;
    private final KeptSegments segments;
    private final SegmentCleaner cleaner;
    private final CleanerMoves moves;
    private final ChangedRegions changedRegions;
    private final Defragmenter defragmenter;
    private final IdleRewrites rewrites;
    private final SealedViews views;
    private final RecordReader records;
    private final ChainReader reader;

    private final InPlaceCopy inPlace;
    private final DeletedBlocks deleted;
    private final LoggedStripes stripes;
    // Held from a batch's beginning to its close. Fair: who moves blocks gets his turn beside a
    // committer that never stops.
    private final ReentrantLock batchLock = new ReentrantLock(true);
    // All below under it.
    private final ChunkBatch batch;
    private final PatchReader patches;
    private final ByteBuf logged = Unpooled.wrappedBuffer(ByteBuffer.allocateDirect(Block.BYTES));

    ChunkStore(
            ColumnFamily family,
            SegmentFiles files,
            StripeRecords stripeRecords,
            DiskCleaner disk,
            StoreMemory memory,
            LongSupplier journalBytes) {
        this.memory = memory;
        this.family = family;
        this.freeSpace = disk.freeSpace();
        this.garbage = new GarbageCollection(family, freeSpace, disk.reclaimer());
        this.position =
                new GroupPosition(
                        family,
                        family.call("get", (db, handle) -> db.get(handle, ChunkKeys.position())));
        this.segments = new KeptSegments(files, family.name());
        this.views = new SealedViews(memory.cacheCapacity(VIEWS_KEPT));
        RecordVersion version = new RecordVersion();
        this.stripes = new LoggedStripes(family, stripeRecords, version, segments.liveBlocks());
        this.moves = new CleanerMoves(this, family, segments, disk);
        this.disk = disk;
        this.cleaner = new SegmentCleaner(family, files, segments, stripes, moves, disk);
        this.changedRegions =
                new ChangedRegions(memory.cacheCapacity(REGIONS_KEPT), Scheduler::nanoTime);
        this.rewrites = disk.rewrites();
        var quiet = memory.config().defragmentAfter();
        this.defragmenter = new Defragmenter(family, changedRegions, moves, freeSpace, quiet);
        var journal = new ChangeJournal(family, position.applied().index(), journalBytes);
        this.inPlace = new InPlaceCopy(this, family, position, segments, cleaner, journal);
        this.records = new RecordReader(family);
        CachedBlocks cached = new CachedBlocks(memory.readCache());
        CachedExtents extents = new CachedExtents(version, memory.cacheCapacity(VIEWS_KEPT));
        this.reader =
                new ChainReader(
                        family,
                        version,
                        extents,
                        views,
                        stripes,
                        cached,
                        segments,
                        rewrites::clientReads);

        this.patches = new PatchReader(family, stripes, segments);
        // The batch uses it only while the column family is open.
        ColumnFamilyHandle handle = family.call("begin", (db, open) -> open);
        this.batch = new ChunkBatch(this, stripes, cached, extents, version, journal, handle);
        this.deleted =
                new DeletedBlocks(family, disk.reclaimer(), garbage, cleaner, stripes.counts());
        memory.storeOpened();
        family.beforeClose(memory::storeClosed);
    }

    /** See {@link StoreMemory#cacheCapacity}. */
    public IntSupplier cacheCapacity(int most) {
        return memory.cacheCapacity(most);
    }

    /** The position of the newest commit; {@link LogPosition#NONE} in a new store. */
    public LogPosition appliedPosition() {
        return position.applied();
    }

    /** The newest position that a crash certainly leaves. */
    public LogPosition durablePosition() {
        return position.durable();
    }

    /** Bytes committed since the last checkpoint. */
    public long bytesSinceCheckpoint() {
        return position.bytesSinceCheckpoint();
    }

    /** Makes everything committed before the call durable; returns the position now durable. */
    public LogPosition checkpoint() {
        return checkpoint(segments::sync);
    }

    /** The same with another way to make links to segments durable. */
    synchronized LogPosition checkpoint(Runnable links) {
        LogPosition durable = cleaner.aroundFlush(() -> position.checkpoint(links));
        deleted.cleanSegmentsSoon();
        return durable;
    }

    /** On a full disk, what merges copy must fit into the reserve. */
    public boolean hasSpaceToMerge() {
        return !freeSpace.isLow()
                || (unshareableBytes() < FreeSpace.leastReserveBytes(freeSpace.totalBytes()) / 4
                        && freeSpace.grant(Claim.BULK, 0));
    }

    /** See {@link DiskCleaner#liveBytes}. */
    public long diskLiveBytes() {
        return disk.liveBytes();
    }

    /** Of the blocks that a merge would have to copy; see {@link ChunkBatch#share}. */
    public long unshareableBytes() {
        return family.property("rocksdb.live-blob-file-size");
    }

    GarbageCollection garbage() {
        return garbage;
    }

    /** Of the disk, which all groups of the data dir share. */
    public FreeSpace freeSpace() {
        return freeSpace;
    }

    /** What commits deleted. */
    DeletedBlocks deleted() {
        return deleted;
    }

    ChangedRegions changedRegions() {
        return changedRegions;
    }

    Defragmenter defragmenter() {
        return defragmenter;
    }

    public LoggedStripes stripes() {
        return stripes;
    }

    SealedViews views() {
        return views;
    }

    /**
     * Whether blocks in a segment of the log may be stored by where they lie there. For the
     * committer.
     */
    public boolean keep(LogSegment segment) {
        return segments.keep(segment);
    }

    /** Whether the first 4096 of some bytes, which are borrowed, lie there in a kept segment. */
    public boolean isLogged(long segment, long offset, ByteBuf bytes) {
        int crc = Checksum.of(bytes, bytes.readerIndex(), Block.BYTES);
        LoggedBlock place = new LoggedBlock(crc, segment, offset);
        return family.patiently(() -> patches.readLogged(place, logged)) == StoredBlock.INTACT;
    }

    /**
     * The log is sound, and has these segments: those that a crash took from the store are kept
     * again. Until then nothing that was deleted is reclaimed: a segment that only the log has by
     * now would seem to be gone, and what is known of its blocks be forgotten.
     */
    public void opened(List<LogSegment> logged) {
        for (LogSegment segment : logged) {
            if (cleaner.isKnown(segment.number())) {
                segments.keep(segment);
            }
        }
        deleted.begin();
        rewrites.add(defragmenter, cleaner);
    }

    /** An empty batch. It is always the same object: close it before the next. */
    public ChunkBatch begin() {
        // In this order: who closes the store waits for the batch, and the next one for him.
        family.enter();
        batchLock.lock();
        return batch;
    }

    void end() {
        batchLock.unlock();
        family.leave();
    }

    void commit(WriteBatch changes, LogPosition newPosition) {
        position.commit(changes, newPosition, changes.getDataSize());
    }

    void commitRepair(WriteBatch changes) {
        family.write(changes);
    }

    /** Withdraws all admissions; durable when it returns. */
    void admitNobody() {
        try (ChunkBatch batch = begin()) {
            for (AdmissionRecord each : tables().admissions()) {
                batch.putAdmission(
                        new AdmissionRecord(each.volume(), each.version(), List.of(), List.of()));
            }
            batch.commitRepair();
        }
        family.flush();
    }

    /** All tables, at one moment. */
    public StoredTables tables() {
        return records.tables();
    }

    /** The record of an extent in a layer, if the layer ever had anything of it. */
    public Optional<ExtentRecord> extent(LayerId layer, long extent, int blocksPerExtent) {
        return records.extent(layer, extent, blocksPerExtent);
    }

    /**
     * The extents of which a layer has a record, in order.
     *
     * @param from the first that may be among them
     * @param max how many to look for
     */
    public List<Long> extents(LayerId layer, long from, int max) {
        return records.extents(layer, from, max);
    }

    /** Brings the records that a write of this block looks at into RocksDB's cache. */
    public void warm(LayerId layer, long block, int blocksPerExtent) {
        records.warm(ChunkKeys.extent(layer.value(), block / blocksPerExtent));
        records.warm(ChunkKeys.loggedStripe(layer.value(), LoggedStripe.number(block)));
    }

    public Optional<WriteWindow> window(VolumeId volume, Epoch epoch, Slot slot) {
        return records.window(volume, epoch, slot);
    }

    /** The keys of a volume's windows of one epoch. */
    List<byte[]> windows(VolumeId volume, Epoch epoch) {
        return records.windows(volume, epoch);
    }

    ColumnFamily family() {
        return family;
    }

    /**
     * Reads one block of one layer, in whatever state it is, to patch it. Uncommitted places are
     * seen, uncommitted values are not.
     *
     * @param into borrowed; gets 4096 bytes from its index 0 on, unless the block is lost
     */
    public StoredBlock readForPatch(LayerId layer, long block, ByteBuf into) {
        return family.patiently(() -> patches.read(layer, block, into));
    }

    /**
     * What is held of one block of one layer now, for a replica where it is damaged; empty if the
     * layer is not known.
     *
     * @throws DamagedBlockException if it is not intact here either
     */
    public Optional<BlockCopy> copy(LayerId layer, long block) {
        return new BlockCopies(family, segments).of(layer, block);
    }

    public LayerReads layerReads() {
        return new LayerReads(family);
    }

    public ChainReader reader() {
        return reader;
    }

    /** See {@link ChainReader#read} and {@link BlockRun}. */
    public BlocksRead read(
            List<LayerId> chain,
            int blocksPerExtent,
            long firstBlock,
            int blockCount,
            ByteBufAllocator allocator) {
        return reader.read(new BlockRun(chain, blocksPerExtent, firstBlock, blockCount), allocator);
    }

    /**
     * Finds the blocks of a range that are not holes, by the extent records alone.
     *
     * @param chain the layer to look at and its older ones, newest first
     * @param maxRuns stop with a lower covered end beyond so many runs
     */
    public AllocatedRuns allocated(
            List<LayerId> chain, int blocksPerExtent, BlockRange range, int maxRuns) {
        return AllocationScan.allocated(family, chain, blocksPerExtent, range, maxRuns);
    }

    /**
     * Finds the blocks of a range of which any of the layers holds a value or a marker, by the
     * extent records alone.
     *
     * @param maxRuns as for {@link #allocated}
     */
    public AllocatedRuns held(
            Collection<LayerId> layers, int blocksPerExtent, BlockRange range, int maxRuns) {
        return AllocationScan.held(family, List.copyOf(layers), blocksPerExtent, range, maxRuns);
    }

    /**
     * Counts the blocks that have a value, by who reads them, by the extent records alone.
     *
     * @param fromExtent 0, or where the last count ended
     * @return where to go on; empty at the end
     */
    public OptionalLong countReaders(
            LayerTree tree,
            int blocksPerExtent,
            long fromExtent,
            int maxExtents,
            LayerTree.Tally tally) {
        return ReaderCount.run(family, tree, blocksPerExtent, fromExtent, maxExtents, tally);
    }

    /**
     * Looks at how much of a layer the one on it hides, by the extent records alone.
     *
     * @param fromExtent 0, or where the last look ended
     */
    public LayerOverlap overlap(
            LayerId lower, LayerId upper, int blocksPerExtent, long fromExtent, int maxRecords) {
        return LayerOverlap.of(family, lower, upper, blocksPerExtent, fromExtent, maxRecords);
    }

    public InPlaceCopy inPlace() {
        return inPlace;
    }

    /** The state as it is now, to be hashed. */
    public StateExport export() {
        return new StateExport(family, segments);
    }

    /**
     * Whether no compaction shall move blocks: one that meets a damaged block fails, and RocksDB
     * then takes no more writes of any group of the data dir.
     */
    public void holdGarbageCollection(boolean hold) {
        garbage.hold(hold);
    }

    /** See {@link ColumnFamily#endCompactions}; until the state is dropped. */
    public void endCompactions() {
        family.endCompactions();
    }

    /** Tells of the damaged blocks that cleaning meets. The listener must not block. */
    public void whenBlockDamaged(Consumer<DamagedBlockException> listener) {
        moves.whenDamaged(listener);
    }

    /** See {@link ColumnFamily#whenUnreadable}. */
    public void whenUnreadable(Consumer<String> watcher) {
        family.whenUnreadable(watcher);
    }

    public FailingJobs.Job job(String what) {
        return family.job(what);
    }

    /**
     * Compacts away what a block was before it was repaired: the damaged value lies there still,
     * for a compaction to meet. Blocks.
     */
    public void dropReplaced(LayerId layer, long block) {
        family.compact(
                ChunkKeys.block(layer.value(), block), ChunkKeys.block(layer.value(), block + 1));
    }

    /** Closes this store, not the data dir. Waits for calls under way. Idempotent. */
    @Override
    public void close() {
        rewrites.remove(defragmenter);
        deleted.close();
        family.close();
        stripes.close();
        patches.close();
        batch.closeForGood();
    }
}
