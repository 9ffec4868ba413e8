package io.mirach.server.store;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.format.WriteWindow;
import io.mirach.server.store.read.CachedExtents;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.segment.LoggedStripes;
import io.mirach.server.store.segment.NewRuns;
import io.mirach.server.store.segment.PlacedBlock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The changes of one log entry or several, applied as a whole by {@link #commit}. Later changes of
 * a key win. Without a commit, nothing happens. Confined to one thread from {@link
 * ChunkStore#begin} to {@link #close}; the store stays open between them. Data that is passed in is
 * borrowed and copied.
 */
public final class ChunkBatch implements AutoCloseable {

    private final ChunkStore store;
    private final ColumnFamilyHandle handle;
    private final WriteBatch batch = new WriteBatch();
    private final ByteBuffer key = ByteBuffer.allocateDirect(64);
    private final ByteBuffer value = ByteBuffer.allocateDirect(BlockValue.BYTES);
    private final ByteBuf record = Unpooled.buffer();
    private final LoggedStripes stripes;
    private final NewRuns runs;
    private final CachedBlocks cached;
    private final CachedExtents extents;
    private final RecordVersion version;
    private final ChangeJournal journal;
    private long replacedValues;
    private long mergedAway;
    private final List<LayerId> deletedLayers = new ArrayList<>();
    private final Set<Long> changedExtents = new HashSet<>();

    ChunkBatch(
            ChunkStore store,
            LoggedStripes stripes,
            CachedBlocks cached,
            CachedExtents extents,
            RecordVersion version,
            ChangeJournal journal,
            ColumnFamilyHandle handle) {
        this.store = store;
        this.handle = handle;
        this.stripes = stripes;
        this.runs = new NewRuns();
        this.cached = cached;
        this.extents = extents;
        this.version = version;
        this.journal = journal;
    }

    /** Stores a block: 4096 bytes of {@code data} from {@code index}. */
    public void putBlock(LayerId layer, long block, int crc, ByteBuf data, int index) {
        putBlock(BlockValue.BLOCK, layer, block, crc, data, index);
    }

    /** Stores what a damaged block became by a patch, marked so that it is never served. */
    public void putDamagedBlock(LayerId layer, long block, int crc, ByteBuf data, int index) {
        putBlock(BlockValue.DAMAGED, layer, block, crc, data, index);
    }

    private void putBlock(
            byte format, LayerId layer, long block, int crc, ByteBuf data, int index) {
        // A copy beside the one into the Raft entry: the value must lie in one piece behind its
        // header for the native call, which copies it once more into the batch.
        value.clear().put(format).putInt(crc);
        data.getBytes(index, value);
        value.flip();
        putValue(layer, block);
    }

    private void putValue(LayerId layer, long block) {
        replace(layer, block, null);
        change(() -> batch.put(handle, ChunkKeys.block(key, layer.value(), block), value));
    }

    /**
     * Stores a block by where it lies: at a place that no block has had, in a segment that is kept.
     *
     * @param isHeld whether the layer holds a value or a marker of the block already
     */
    public void putLoggedBlock(LayerId layer, long block, LoggedBlock place, boolean isHeld) {
        runs.add(layer.value(), block, place);
        putPlace(layer, block, place, isHeld);
    }

    private void putPlace(LayerId layer, long block, LoggedBlock place, boolean isHeld) {
        if (replace(layer, block, place) == null && isHeld) {
            replacedValues++;
            change(() -> batch.delete(handle, ChunkKeys.block(key, layer.value(), block)));
        }
    }

    /**
     * Lets a block of one layer lie where that of another does, so that nothing is copied.
     *
     * @param isHeld see {@link #putLoggedBlock}
     * @return false if it has no place
     */
    public boolean share(LayerId from, LayerId to, long block, boolean isHeld) {
        LoggedBlock place = stripes.place(from.value(), block);
        if (place != null) {
            putPlace(to, block, place, isHeld);
            stripes.shares(to.value(), block, place.segment());
        }
        return place != null;
    }

    /** See {@link CachedBlocks#written}. */
    public void refreshCached(
            LayerId layer, long block, LoggedBlock place, ByteBuf data, int index) {
        cached.written(layer.value(), block, place, data, index);
    }

    /** See {@link CachedBlocks#clear}. */
    void clearCached() {
        cached.clear();
    }

    /** Whether a block has not changed since its place was looked up. */
    boolean isStillThere(PlacedBlock block) {
        return block.place().equals(stripes.place(block.layer().value(), block.block()));
    }

    /** Such a block lies in another segment from now on. */
    void move(PlacedBlock block, LoggedBlock to) {
        runs.add(block.layer().value(), block.block(), to);
        stripes.setPlace(block.layer().value(), block.block(), to);
        cached.moved(block.layer().value(), block.block(), block.place(), to);
    }

    /** Hides an older layer's block behind zeroes. */
    public void putZeroMarker(LayerId layer, long block) {
        value.clear().put(BlockValue.ZERO).flip();
        putValue(layer, block);
    }

    public void deleteBlock(LayerId layer, long block) {
        replace(layer, block, null);
        change(() -> batch.delete(handle, ChunkKeys.block(key, layer.value(), block)));
    }

    /** Deletes many blocks by one record: cheap to write, at some cost to reads until compacted. */
    public void deleteBlocks(LayerId layer, long firstBlock, long endBlock) {
        for (long block = firstBlock; block < endBlock; block++) {
            replace(layer, block, null);
        }
        deleteValues(layer, firstBlock, endBlock);
    }

    private void deleteValues(LayerId layer, long firstBlock, long endBlock) {
        change(
                () ->
                        batch.deleteRange(
                                handle,
                                ChunkKeys.block(layer.value(), firstBlock),
                                ChunkKeys.block(layer.value(), endBlock)));
    }

    public void putExtent(LayerId layer, long extent, ExtentRecord extentRecord) {
        putRecord(ChunkKeys.extent(layer.value(), extent), extentRecord::encode);
        extents.changing(layer.value(), extent);
    }

    /** The same, of a layer that may be sealed: where its blocks are is remembered by readers. */
    public void changesSealed(long extent) {
        changedExtents.add(extent);
    }

    public void putWindow(VolumeId volume, Epoch epoch, Slot slot, WriteWindow window) {
        putRecord(ChunkKeys.window(volume, epoch, slot), window::encode);
    }

    /**
     * Deletes the volume's windows of one epoch, as they were before this batch. One by one:
     * RocksDB cuts ranges that overlap into pieces, and a flush has each piece in memory once for
     * each range that it lies in. With a range for all that had ended, at each attachment, that was
     * half a gigabyte after a thousand.
     */
    public void deleteWindows(VolumeId volume, Epoch epoch) {
        for (byte[] window : store.windows(volume, epoch)) {
            change(() -> batch.delete(handle, window));
        }
    }

    /** Deletes the volume's windows of all epochs but those in {@code kept}, which ascend. */
    public void deleteWindowsExcept(VolumeId volume, List<Epoch> kept) {
        long from = 0;
        for (Epoch epoch : kept) {
            deleteWindows(volume, from, epoch.value());
            from = epoch.value() + 1;
        }
        deleteWindows(volume, from, -1L);
    }

    /** From an epoch to another, exclusive; -1 is beyond all, since keys compare unsigned. */
    private void deleteWindows(VolumeId volume, long fromEpoch, long endEpoch) {
        if (fromEpoch != endEpoch) {
            change(
                    () ->
                            batch.deleteRange(
                                    handle,
                                    ChunkKeys.windowsFrom(volume.value(), fromEpoch),
                                    ChunkKeys.windowsFrom(volume.value(), endEpoch)));
        }
    }

    public void putVolume(VolumeRecord volume) {
        putRecord(ChunkKeys.volume(volume.volume()), volume::encode);
    }

    public void putLayer(LayerRecord layer) {
        putRecord(ChunkKeys.layer(layer.layer()), layer::encode);
    }

    public void putSnapshot(SnapshotRecord snapshot) {
        putRecord(ChunkKeys.snapshot(snapshot.volume(), snapshot.snapshotId()), snapshot::encode);
    }

    public void deleteSnapshot(VolumeId volume, long snapshotId) {
        change(() -> batch.delete(handle, ChunkKeys.snapshot(volume, snapshotId)));
    }

    public void putAdmission(AdmissionRecord admission) {
        putRecord(ChunkKeys.admission(admission.volume()), admission::encode);
    }

    /** Deletes a volume's records, except for its layers and extents. */
    public void deleteVolume(VolumeId volume) {
        deleteWindowsExcept(volume, List.of());
        change(
                () -> {
                    batch.delete(handle, ChunkKeys.volume(volume));
                    batch.delete(handle, ChunkKeys.admission(volume));
                    batch.deleteRange(
                            handle, ChunkKeys.snapshot(volume, 0), ChunkKeys.snapshot(volume, -1L));
                });
    }

    /** Deletes a layer with its blocks and extents; their space is freed after the commit. */
    public void deleteLayer(LayerId layer) {
        emptyLayer(layer);
        delete(ChunkKeys.layer(layer));
    }

    /** The same, but it stays in the table of layers. */
    void emptyLayer(LayerId layer) {
        stripes.subtract(layer.value());
        deleteContent(layer);
        deletedLayers.add(layer);
    }

    /** Deletes a layer of which only records are left: their space comes back by itself. */
    public void deleteEmptiedLayer(LayerId layer) {
        deleteContent(layer);
        delete(ChunkKeys.layer(layer));
    }

    private void deleteContent(LayerId layer) {
        long id = layer.value();
        stripes.forget(id);
        store.changedRegions().forget(id);
        extents.deleting(id);
        deleteValues(layer, 0, -1L);
        deleteRange(ChunkKeys.loggedStripe(id, 0), ChunkKeys.loggedStripe(id, -1L));
        deleteRange(ChunkKeys.extent(id, 0), ChunkKeys.extent(id, -1L));
    }

    void deleteExtent(LayerId layer, long extent) {
        delete(ChunkKeys.extent(layer.value(), extent));
        extents.changing(layer.value(), extent);
    }

    /** This and the next two tell no cache. */
    void put(byte[] recordKey, byte[] encoded) {
        change(() -> batch.put(handle, recordKey, encoded));
    }

    void delete(byte[] recordKey) {
        change(() -> batch.delete(handle, recordKey));
    }

    void deleteRange(byte[] from, byte[] end) {
        change(() -> batch.deleteRange(handle, from, end));
    }

    /** Blocks that this batch deletes are merged with others, or hidden by them. */
    public void mergedAway(long blocks) {
        mergedAway += blocks;
    }

    /** Stores what another replica holds of a block. */
    public void putCopy(BlockCopy copy) {
        byte[] blockKey = ChunkKeys.block(copy.layer().value(), copy.block());
        replace(copy.layer(), copy.block(), null);
        if (copy.isAbsent()) {
            change(() -> batch.delete(handle, blockKey));
        } else {
            change(() -> batch.put(handle, blockKey, copy.value()));
        }
    }

    /**
     * Applies what puts this replica right and is no change of the group's state: the position
     * stays. A crash may undo it.
     */
    public void commitRepair() {
        putPlaces();
        changingSealed(() -> store.commitRepair(batch));
        committed();
    }

    /** The changes since the last such call are those of this entry; more entries may follow. */
    public void endEntry(long index) {
        journal.endEntry(index);
    }

    /** Applies everything, together with the position of the entry that says so. */
    public void commit(LogPosition position) {
        putPlaces();
        change(() -> batch.put(handle, ChunkKeys.position(), GroupPosition.encode(position)));
        journal.commit(position.index());
        change(() -> journal.addTo(batch, handle));
        changingSealed(() -> store.commit(batch, position));
        journal.written();
        committed();
    }

    private void putPlaces() {
        change(() -> stripes.addTo(batch, handle));
        change(() -> runs.addTo(batch, handle));
    }

    private void committed() {
        stripes.written();
        store.changedRegions().committed();
        store.deleted().values(replacedValues);
        if (!deletedLayers.isEmpty()) {
            store.deleted().layers(List.copyOf(deletedLayers));
        }
        if (mergedAway > 0) {
            store.deleted().byMerging(mergedAway);
        }
    }

    /** Forgets everything that was not committed, and lets the store close. */
    @Override
    public void close() {
        batch.clear();
        stripes.end();
        runs.end();
        version.end();
        journal.end();
        replacedValues = 0;
        mergedAway = 0;
        deletedLayers.clear();
        changedExtents.clear();
        store.end();
    }

    void closeForGood() {
        batch.close();
    }

    private void putRecord(byte[] recordKey, Consumer<ByteBuf> encoder) {
        change(() -> batch.put(handle, recordKey, encoded(encoder)));
    }

    private byte[] encoded(Consumer<ByteBuf> encoder) {
        encoder.accept(record.clear());
        return ByteBufUtil.getBytes(record);
    }

    /**
     * Goes with every change of a block.
     *
     * @param place null unless it lies in the log from now on
     * @return the place that it had; null if none
     */
    private LoggedBlock replace(LayerId layer, long block, LoggedBlock place) {
        journal.note(layer.value(), block);
        store.changedRegions().changing(layer.value(), block);
        LoggedBlock before = stripes.setPlace(layer.value(), block, place);
        if (before == null && place == null) {
            replacedValues++;
        }
        return before;
    }

    /** Readers that know where blocks of sealed layers are must not rely on it any more. */
    private void changingSealed(Runnable commit) {
        if (deletedLayers.isEmpty() && changedExtents.isEmpty()) {
            commit.run();
            return;
        }
        if (!deletedLayers.isEmpty()) {
            store.views().beginAll();
        } else {
            store.views().begin(changedExtents);
        }
        try {
            commit.run();
        } finally {
            store.views().end();
        }
    }

    private interface Change {
        void run() throws RocksDBException;
    }

    private void change(Change change) {
        try {
            change.run();
        } catch (RocksDBException e) {
            throw new StoreException("cannot build a batch", e);
        }
    }
}
