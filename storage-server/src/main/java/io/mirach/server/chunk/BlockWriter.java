package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.read.StoredBlock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntFunction;

/**
 * Turns the checked writes of one entry at a time into changes of blocks and extent records. The
 * extent records, as of the write under way, say where each block is; the blocks that the entry
 * itself wrote are kept aside, so that a patch finds them before they are in the store. Confined to
 * the apply thread.
 */
final class BlockWriter {
    // From so many blocks on, one range deletion is cheaper than deleting each.
    private static final int RANGE_DELETE_MIN_BLOCKS = 64;

    private record BlockAddress(LayerId layer, long block) {}

    /**
     * A block written by the entry under way.
     *
     * @param place where its data lies in the log, if the store shall refer to it
     */
    private record Pending(ByteBuf data, int index, int crc, boolean damaged, DataPlace place) {}

    private final UUID groupId;
    private final ChunkStore store;
    private final ExtentCache extents;
    private final DamageListener damageListener;
    private final Map<BlockAddress, Pending> pending = new HashMap<>();
    // Damaged blocks of which a part became zeroes, until they are repaired. If the rest is zeroes
    // too, the other replicas have a hole there, and this one has a value. Later entries go by
    // that,
    // so the replica may come to differ in more than these blocks.
    // That cannot happen with a block that all replicas have lost. The value is the layer of the
    // damage.
    private final Map<BlockAddress, LayerId> uncertain = new HashMap<>();
    private ChunkBatch batch;
    private long logIndex;

    BlockWriter(
            UUID groupId, ChunkStore store, ExtentCache extents, DamageListener damageListener) {
        this.groupId = groupId;
        this.store = store;
        this.extents = extents;
        this.damageListener = damageListener;
    }

    /** Starts an entry. */
    void begin(ChunkBatch entryBatch, long entryIndex) {
        batch = entryBatch;
        logIndex = entryIndex;
    }

    /** Ends an entry, before its commit. */
    void end() {
        extents.flushTo(batch);
        pending.clear();
    }

    /**
     * Makes a block what another replica has, between entries.
     *
     * @param repairs takes the change; committed by the caller
     * @param appliedIndex the newest entry that is applied here; not before the copy's last change
     * @return whether it is certain that nothing changed the block between here and the copy
     */
    boolean repair(ChunkBatch repairs, BlockCopy copy, int blocksPerExtent, long appliedIndex) {
        long extent = copy.block() / blocksPerExtent;
        ExtentRecord record = extents.get(copy.layer(), extent, blocksPerExtent);
        boolean neverChanged = copy.changedIndex() < 0;
        // Without a record, the layer was made anew for a slot that has returned.
        boolean changedSince =
                record.lastChangedIndex() > copy.position().index()
                        || (record.lastChangedIndex() < 0 && !neverChanged);
        if (appliedIndex > copy.position().index() && changedSince) {
            return false;
        }
        int bit = (int) (copy.block() % blocksPerExtent);
        uncertain.remove(new BlockAddress(copy.layer(), copy.block()));
        if (neverChanged && record.lastChangedIndex() >= 0 || !isAsRecorded(record, bit, copy)) {
            damageListener.mayDiffer(
                    groupId,
                    "another replica has a different record of block "
                            + copy.block()
                            + " of "
                            + copy.layer());
        }
        repairs.putCopy(copy);
        if (!neverChanged || record.lastChangedIndex() >= 0) {
            long changedIndex = neverChanged ? record.lastChangedIndex() : copy.changedIndex();
            copy.noteIn(record, bit, changedIndex);
            extents.changed(copy.layer(), extent);
            repairs.changesSealed(extent);
            extents.flushTo(repairs);
        }
        return true;
    }

    private static boolean isAsRecorded(ExtentRecord record, int bit, BlockCopy copy) {
        return record.isZero(bit) == copy.isZero()
                && record.isPresent(bit) == !(copy.isZero() || copy.isAbsent());
    }

    /**
     * Stores in one layer what another has of a block, as it is: what is damaged here stays marked
     * as damaged, so that it is found and repaired like any other. The caller sees to the records.
     *
     * @param isHeld whether {@code to} has a value or a marker of the block
     */
    void copy(LayerId from, LayerId to, long block, boolean isHeld) {
        if (batch.share(from, to, block, isHeld)) {
            pending.remove(new BlockAddress(to, block));
            return;
        }
        Pending value = pending.get(new BlockAddress(from, block));
        if (value == null) {
            ByteBuf data = patchable();
            StoredBlock stored = store.readForPatch(from, block, data);
            boolean damaged = stored != StoredBlock.INTACT;
            value =
                    new Pending(
                            data, 0, Checksum.of(data, 0, Block.BYTES), damaged, DataPlace.NONE);
            if (damaged) {
                String how = "found " + stored + " when it was copied from " + from + " to " + to;
                // There too: what is left of it there must not be met by a compaction.
                damageListener.damaged(groupId, from, block, how);
                damageListener.damaged(groupId, to, block, how);
            }
        }
        store(to, block, value);
    }

    /**
     * Sets blocks of a version whose slot arrives. Its layers without a name have none of them.
     *
     * @return the index behind the data that was taken
     */
    int put(Delta delta, MovePage.Piece piece, ByteBuf data, int firstIndex, DataPlace place) {
        LayerId layer = delta.layers().get(0);
        long extent = piece.at().block() / delta.blocksPerExtent();
        ExtentRecord record = extents.get(layer, extent, delta.blocksPerExtent());
        int index = firstIndex;
        for (int i = 0; i < piece.kinds().length; i++) {
            long block = piece.at().block() + i;
            int bit = (int) (block % delta.blocksPerExtent());
            switch (piece.kinds()[i]) {
                case MovePage.DATA -> {
                    keep(
                            layer,
                            block,
                            new Pending(data, index, piece.crcs()[i], false, place),
                            record,
                            bit);
                    index += Block.BYTES;
                }
                case MovePage.LOST -> {
                    keep(
                            layer,
                            block,
                            new Pending(patchable(), 0, Checksum.ZERO_BLOCK, true, DataPlace.NONE),
                            record,
                            bit);
                    damageListener.damaged(groupId, layer, block, "was lost before its slot moved");
                }
                case MovePage.ZERO -> {
                    batch.putZeroMarker(layer, block);
                    record.setZero(bit, logIndex);
                }
                default -> {
                    if (record.isPresent(bit) || record.isZero(bit)) {
                        batch.deleteBlock(layer, block);
                    }
                    record.setAbsent(bit, logIndex);
                }
            }
        }
        extents.changed(layer, extent);
        batch.changesSealed(extent);
        return index;
    }

    private void store(LayerId layer, long block, Pending value) {
        if (value.damaged()) {
            batch.putDamagedBlock(layer, block, value.crc(), value.data(), value.index());
        } else {
            batch.putBlock(layer, block, value.crc(), value.data(), value.index());
        }
        pending.put(new BlockAddress(layer, block), value);
    }

    /** Whether the entry under way has changed blocks of these layers. */
    boolean hasChanged(List<LayerId> layers) {
        return extents.hasChanged(layers);
    }

    /** A layer is being deleted by the entry under way. */
    void forget(LayerId layer) {
        extents.forget(layer);
        pending.keySet().removeIf(address -> address.layer().equals(layer));
        uncertain
                .entrySet()
                .removeIf(
                        each ->
                                damageListener.isLost(
                                        groupId, each.getValue(), each.getKey().block()));
        if (uncertain.keySet().removeIf(address -> address.layer().equals(layer))) {
            damageListener.mayDiffer(
                    groupId, "damaged blocks of " + layer + " were merged before their repair");
        }
    }

    /**
     * Writes a checked range: whole blocks as they came, the others patched.
     *
     * @param place of the data in the log, if the store may refer to it
     */
    void write(VolumeState volume, ChunkCommand.Write write, DataPlace place) {
        ByteBuf data = write.data();
        int index = data.readerIndex();
        int left = data.readableBytes();
        long offsetBytes = write.offsetBytes();
        for (int crc : write.crcs()) {
            long block = Block.indexOf(offsetBytes);
            int inBlock = (int) (offsetBytes & (Block.BYTES - 1));
            int length = Math.min(Block.BYTES - inBlock, left);
            if (length == Block.BYTES) {
                put(volume, block, new Pending(data, index, crc, false, place), write.keepZeroes());
            } else {
                requireIntact(data, index, length, crc);
                ByteBuf patched = patchable();
                boolean damaged = !readBase(volume, block, patched);
                if (damaged && !write.keepZeroes() && isZero(data, index, length)) {
                    noteUncertain(volume, block);
                }
                patched.setBytes(inBlock, data, index, length);
                putPatched(volume, block, patched, damaged, write.keepZeroes());
            }
            index += length;
            left -= length;
            offsetBytes += length;
        }
    }

    /** Zeroes a checked range: whole blocks become holes, edges are patched. */
    void zero(VolumeState volume, long offsetBytes, int lengthBytes) {
        long end = offsetBytes + lengthBytes;
        long firstWhole = Block.indexOf(offsetBytes + Block.BYTES - 1);
        long endWhole = Block.indexOf(end);
        if (firstWhole > endWhole) {
            zeroPart(volume, offsetBytes, end);
            return;
        }
        zeroPart(volume, offsetBytes, firstWhole << Block.SHIFT);
        if (firstWhole < endWhole) {
            zeroBlocks(volume, firstWhole, endWhole);
        }
        zeroPart(volume, endWhole << Block.SHIFT, end);
    }

    /** Zeroes bytes inside one block; none if the range is empty. */
    private void zeroPart(VolumeState volume, long fromBytes, long endBytes) {
        if (fromBytes >= endBytes) {
            return;
        }
        long block = Block.indexOf(fromBytes);
        if (locate(volume, block).isEmpty()) {
            return;
        }
        ByteBuf patched = patchable();
        boolean damaged = !readBase(volume, block, patched);
        if (damaged) {
            noteUncertain(volume, block);
        }
        patched.setZero((int) (fromBytes & (Block.BYTES - 1)), (int) (endBytes - fromBytes));
        putPatched(volume, block, patched, damaged, false);
    }

    private void noteUncertain(VolumeState volume, long block) {
        LayerId damaged = locate(volume, block).orElseThrow();
        if (!damageListener.isLost(groupId, damaged, block)) {
            uncertain.put(new BlockAddress(volume.volume().head(), block), damaged);
        }
    }

    private void zeroBlocks(VolumeState volume, long firstBlock, long endBlock) {
        if (volume.chain().size() > 1) {
            makeHoles(volume, firstBlock, endBlock);
            return;
        }
        LayerId head = volume.volume().head();
        int blocksPerExtent = volume.volume().blocksPerExtent();
        long extent = firstBlock / blocksPerExtent;
        ExtentRecord record = extents.get(head, extent, blocksPerExtent);
        int from = (int) (firstBlock % blocksPerExtent);
        int end = from + (int) (endBlock - firstBlock);
        int set = record.present().nextSet(from);
        if (set >= end && record.zero().nextSet(from) >= end) {
            return;
        }
        if (record.present().cardinality() >= RANGE_DELETE_MIN_BLOCKS
                && end - from == blocksPerExtent) {
            batch.deleteBlocks(head, firstBlock, endBlock);
        } else {
            for (int bit = set; bit < end; bit = record.present().nextSet(bit + 1)) {
                batch.deleteBlock(head, firstBlock + bit - from);
            }
            for (int bit = record.zero().nextSet(from); bit < end; ) {
                batch.deleteBlock(head, firstBlock + bit - from);
                bit = record.zero().nextSet(bit + 1);
            }
        }
        record.setAbsent(from, end, logIndex);
        extents.changedHead(head, extent);
    }

    private void putPatched(
            VolumeState volume, long block, ByteBuf patched, boolean damaged, boolean keepZeroes) {
        int crc = Checksum.of(patched, 0, Block.BYTES);
        // A damaged block stays marked even when it reads as zeroes: what it was is unknown.
        put(
                volume,
                block,
                new Pending(patched, 0, crc, damaged, DataPlace.NONE),
                keepZeroes || damaged);
    }

    private void put(VolumeState volume, long block, Pending value, boolean keepZeroes) {
        if (!keepZeroes && isZero(value)) {
            makeHoles(volume, block, block + 1);
            return;
        }
        LayerId head = volume.volume().head();
        int blocksPerExtent = volume.volume().blocksPerExtent();
        long extent = block / blocksPerExtent;
        int bit = (int) (block % blocksPerExtent);
        keep(head, block, value, extents.get(head, extent, blocksPerExtent), bit);
        extents.changedHead(head, extent);
    }

    private void keep(LayerId layer, long block, Pending value, ExtentRecord record, int bit) {
        if (value.place().isKnown()) {
            LoggedBlock place =
                    new LoggedBlock(
                            value.crc(),
                            value.place().segment(),
                            value.place().offsetOf(value.index()));
            batch.putLoggedBlock(layer, block, place, record.isPresent(bit) || record.isZero(bit));
            batch.refreshCached(layer, block, place, value.data(), value.index());
            pending.put(new BlockAddress(layer, block), value);
        } else {
            store(layer, block, value);
        }
        record.setPresent(bit, logIndex);
    }

    /**
     * For a run within an extent: a marker where an older layer has the block, else nothing at all.
     */
    private void makeHoles(VolumeState volume, long firstBlock, long endBlock) {
        LayerId head = volume.volume().head();
        int blocksPerExtent = volume.volume().blocksPerExtent();
        long extent = firstBlock / blocksPerExtent;
        IntFunction<Optional<LayerId>> below = extents.belowHead(volume, extent);
        ExtentRecord record = extents.get(head, extent, blocksPerExtent);
        for (long block = firstBlock; block < endBlock; block++) {
            int bit = (int) (block - extent * blocksPerExtent);
            if (below.apply(bit).isPresent()) {
                if (!record.isZero(bit)) {
                    batch.putZeroMarker(head, block);
                    record.setZero(bit, logIndex);
                    extents.changedHead(head, extent);
                }
            } else if (record.isPresent(bit) || record.isZero(bit)) {
                batch.deleteBlock(head, block);
                record.setAbsent(bit, logIndex);
                extents.changedHead(head, extent);
            }
        }
    }

    /** The newest layer that holds a value of the block; empty if it is a hole. */
    private Optional<LayerId> locate(VolumeState volume, long block) {
        LayerId head = volume.volume().head();
        int blocksPerExtent = volume.volume().blocksPerExtent();
        int bit = (int) (block % blocksPerExtent);
        ExtentRecord record = extents.get(head, block / blocksPerExtent, blocksPerExtent);
        if (record.isPresent(bit)) {
            return Optional.of(head);
        }
        return record.isZero(bit)
                ? Optional.empty()
                : extents.belowHead(volume, block / blocksPerExtent).apply(bit);
    }

    /** Fills {@code into}, all zeroes so far, with the block's content; false if it is damaged. */
    private boolean readBase(VolumeState volume, long block, ByteBuf into) {
        Optional<LayerId> found = locate(volume, block);
        if (found.isEmpty()) {
            return true;
        }
        LayerId layer = found.get();
        Pending own = pending.get(new BlockAddress(layer, block));
        if (own != null) {
            into.setBytes(0, own.data(), own.index(), Block.BYTES);
            return !own.damaged() && intact(layer, block, Checksum.of(into, 0, Block.BYTES), own);
        }
        StoredBlock stored = store.readForPatch(layer, block, into);
        if (stored != StoredBlock.INTACT) {
            damageListener.damaged(
                    groupId, layer, block, "found " + stored + " when it was patched");
        }
        return stored == StoredBlock.INTACT;
    }

    private boolean intact(LayerId layer, long block, int crc, Pending own) {
        if (crc != own.crc()) {
            damageListener.damaged(groupId, layer, block, "came damaged from the log");
        }
        return crc == own.crc();
    }

    private static ByteBuf patchable() {
        return Unpooled.wrappedBuffer(new byte[Block.BYTES]);
    }

    /** The leader verified it before it was logged: a difference arose in this process. */
    private static void requireIntact(ByteBuf data, int index, int length, int crc) {
        if (Checksum.of(data, index, length) != crc) {
            throw new IllegalStateException("a write in the log fails its checksum");
        }
    }

    private static boolean isZero(Pending value) {
        return value.crc() == Checksum.ZERO_BLOCK
                && isZero(value.data(), value.index(), Block.BYTES);
    }

    private static boolean isZero(ByteBuf data, int index, int length) {
        int at = index;
        int end = index + length;
        while (end - at >= Long.BYTES && data.getLong(at) == 0) {
            at += Long.BYTES;
        }
        while (at < end && data.getByte(at) == 0) {
            at++;
        }
        return at == end;
    }
}
