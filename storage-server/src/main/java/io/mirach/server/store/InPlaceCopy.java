package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.copy.CopyReceiver;
import io.mirach.server.store.copy.CopyRecord;
import io.mirach.server.store.copy.CopySource;
import io.mirach.server.store.copy.CopyTarget;
import io.mirach.server.store.copy.ExtentKey;
import io.mirach.server.store.copy.ExtentWalk;
import io.mirach.server.store.copy.LastChange;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.segment.CopiedSegment;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.SegmentCleaner;
import io.netty.buffer.Unpooled;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A store's part in copies in place, as their source or their target. All changes go through {@link
 * ChunkBatch}, as repairs do, so caches and places in segments stay right. One receiver at a time;
 * questions by any thread.
 */
public final class InPlaceCopy implements CopyTarget {
    private final ChunkStore store;
    private final ColumnFamily family;
    private final GroupPosition position;
    private final KeptSegments segments;
    private final SegmentCleaner cleaner;
    private final ChangeJournal journal;
    // As stored, but a finished copy stays mixed here until it is installed.
    private volatile CopyRecord record;
    private final AtomicLong changes = new AtomicLong();
    private volatile Optional<LogPosition> finished = Optional.empty();

    InPlaceCopy(
            ChunkStore store,
            ColumnFamily family,
            GroupPosition position,
            KeptSegments segments,
            SegmentCleaner cleaner,
            ChangeJournal journal) {
        this.store = store;
        this.family = family;
        this.position = position;
        this.segments = segments;
        this.cleaner = cleaner;
        this.journal = journal;
        this.record =
                family.call("get", (db, handle) -> CopyRecord.read(db, handle, family.newest()));
    }

    /** Asks a source for the next round. Only the first one checks the history. */
    public byte[] request() {
        Optional<LastChange> last =
                isMixed()
                        ? Optional.empty()
                        : family.call(
                                "journal",
                                (db, handle) -> LastChange.read(db, handle, family.newest()));
        return progress().request(last);
    }

    /** See {@link CopySource}. */
    public CopySource give(byte[] request, long lastRoundBytes) {
        return new CopySource(family, segments, request, lastRoundBytes);
    }

    /** See {@link CopyReceiver}. No entry is applied from now on. */
    public CopyReceiver receive(byte[] opening, int pageBytes, Executor syncs) {
        return new CopyReceiver(family, this, opening, pageBytes, syncs);
    }

    /** Whether the blocks are not those of the applied position. */
    public boolean isMixed() {
        return record.mixed();
    }

    /** Grows before each change that a copy makes. */
    public long changes() {
        return changes.get();
    }

    /** Where the last copy ended, if any has. */
    public Optional<LogPosition> base() {
        return Optional.of(record.base()).filter(base -> base.index() >= 0);
    }

    /** The position of a copy that is whole on disk, and waits for {@link #install}. */
    public Optional<LogPosition> finished() {
        return finished;
    }

    @Override
    public CopyRecord progress() {
        CopyRecord now = record;
        return now.mixed() ? now : CopyRecord.whole(position.applied().index(), now.base());
    }

    @Override
    public CopiedSegment newSegment() {
        return newSegment(false);
    }

    /** See {@link CopiedSegment}. */
    CopiedSegment newSegment(boolean paced) {
        // Only while the store is open: its folder goes when it is dropped.
        return family.call(
                "copy",
                (db, handle) -> {
                    family.requireWritable("copy");
                    return segments.create(cleaner::isKnown, paced);
                });
    }

    @Override
    public void store(List<Piece> pieces, CopyRecord progress) {
        finished = Optional.empty();
        change(
                batch -> {
                    pieces.forEach(piece -> put(batch, piece));
                    batch.put(ChunkKeys.copying(), progress.encode());
                });
        record = progress;
    }

    private static void put(ChunkBatch batch, Piece piece) {
        LayerId layer = new LayerId(piece.key().layer());
        ExtentRecord own = piece.own();
        long first = piece.key().extent() * own.present().size();
        long index = piece.changedIndex();
        BitSet brought = piece.brought();

        BitSet stays = piece.listed().present().toBitSet();
        stays.andNot(piece.asked());
        stays.or(brought);
        BitSet markers = piece.listed().zero().toBitSet();
        stays.or(markers);
        BitSet gone = own.present().toBitSet();
        gone.or(own.zero().toBitSet());
        gone.andNot(stays);
        for (int bit : gone.stream().toArray()) {
            batch.deleteBlock(layer, first + bit);
            own.setAbsent(bit, index);
        }
        markers.andNot(own.zero().toBitSet());
        for (int bit : markers.stream().toArray()) {
            batch.putZeroMarker(layer, first + bit);
            own.setZero(bit, index);
        }

        int bit = -1;
        for (LoggedBlock place : piece.places()) {
            bit = brought.nextSetBit(bit + 1);
            boolean isHeld = own.isPresent(bit) || own.isZero(bit);
            if (piece.damaged().get(bit)) {
                batch.putDamagedBlock(
                        layer,
                        first + bit,
                        place.crc(),
                        Unpooled.wrappedBuffer(new byte[Block.BYTES]),
                        0);
            } else {
                batch.putLoggedBlock(layer, first + bit, place, isHeld);
            }
            own.setPresent(bit, index);
        }
        own.setLastChangedIndex(index);
        batch.changesSealed(piece.key().extent());
        batch.putExtent(layer, piece.key().extent(), own);
    }

    @Override
    public void deleteExtent(ExtentKey key, int blocksPerExtent) {
        LayerId layer = new LayerId(key.layer());
        long first = key.extent() * blocksPerExtent;
        change(
                batch -> {
                    batch.changesSealed(key.extent());
                    batch.deleteBlocks(layer, first, first + blocksPerExtent);
                    batch.deleteExtent(layer, key.extent());
                });
    }

    @Override
    public void deleteBlocks(ExtentKey key, ExtentRecord own, BitSet blocks) {
        LayerId layer = new LayerId(key.layer());
        long first = key.extent() * own.present().size();
        change(
                batch -> {
                    for (int bit : blocks.stream().toArray()) {
                        batch.deleteBlock(layer, first + bit);
                        own.setAbsent(bit, own.lastChangedIndex());
                    }
                    batch.changesSealed(key.extent());
                    batch.putExtent(layer, key.extent(), own);
                });
    }

    @Override
    public void emptyLayer(long layer) {
        change(batch -> batch.emptyLayer(new LayerId(layer)));
    }

    @Override
    public void flush() {
        store.checkpoint();
    }

    @Override
    public void finish(List<Map.Entry<byte[], byte[]>> tables, LogPosition at) {
        change(
                batch -> {
                    batch.deleteRange(
                            ChunkKeys.first(ChunkKeys.VOLUME), ChunkKeys.first(ChunkKeys.EXTENT));
                    tables.forEach(each -> batch.put(each.getKey(), each.getValue()));
                    unmark(batch, at, at);
                });
        record = new CopyRecord(true, at.index(), at.index(), ExtentKey.FIRST, at);
        flush();
        finished = Optional.of(at);
    }

    private void unmark(ChunkBatch batch, LogPosition at, LogPosition base) {
        batch.put(ChunkKeys.position(), GroupPosition.encode(at));
        batch.put(ChunkKeys.copying(), CopyRecord.whole(at.index(), base).encode());
        batch.deleteRange(ChunkKeys.journal(0), ChunkKeys.journal(-1L));
        journal.beginAnew(at.index());
        segments.forgetLog();
        batch.clearCached();
    }

    /** Lets entries be applied behind the finished copy. Writes nothing. */
    public void install() {
        LogPosition at =
                finished.orElseThrow(
                        () -> new StoreException("no copy to " + family.name() + " is whole"));
        position.jumpTo(at);
        record = CopyRecord.whole(at.index(), record.base());
        finished = Optional.empty();
    }

    /**
     * Finishes a copy without its source, at the position of the stored tables. Blocks may be newer
     * than that, or missing.
     *
     * @param blocksPerExtent of a layer; empty if the tables lack it
     */
    public void abandon(Function<LayerId, Optional<Integer>> blocksPerExtent) {
        LogPosition at =
                GroupPosition.decode(
                        family.name(),
                        family.call("get", (db, handle) -> db.get(handle, ChunkKeys.position())));
        // If this breaks off, the records no longer tell which values are newer.
        store(List.of(), new CopyRecord(true, -1, -1, ExtentKey.FIRST, record.base()));
        family.call(
                "copy",
                (db, handle) -> {
                    try (ExtentWalk walk =
                            new ExtentWalk(db, handle, family.newest(), ExtentKey.FIRST)) {
                        while (walk.hasMore()) {
                            fitNext(walk, blocksPerExtent, at.index());
                        }
                    }
                    return null;
                });
        change(batch -> unmark(batch, at, record.base()));
        flush();
        finished = Optional.of(at);
    }

    /** Repairs and later copies rely on no record being newer than its state. */
    private void fitNext(
            ExtentWalk walk, Function<LayerId, Optional<Integer>> blocksPerExtent, long index) {
        ExtentKey key = walk.key();
        LayerId layer = new LayerId(key.layer());
        Optional<Integer> size = blocksPerExtent.apply(layer);
        if (size.isEmpty()) {
            emptyLayer(key.layer());
            walk.skipLayer();
            return;
        }
        ExtentRecord extent = walk.take(size.get());
        if (extent.lastChangedIndex() > index) {
            extent.setLastChangedIndex(index);
            change(batch -> batch.putExtent(layer, key.extent(), extent));
        }
    }

    /** The state goes to another group, whose log has a base of its own. */
    void handOver() {
        if (isMixed()) {
            throw new StoreException(family.name() + " is mixed, and cannot be handed over");
        }
        if (base().isPresent()) {
            change(batch -> batch.delete(ChunkKeys.copying()));
        }
    }

    private void change(Consumer<ChunkBatch> work) {
        changes.incrementAndGet();
        try (ChunkBatch batch = store.begin()) {
            work.accept(batch);
            batch.commitRepair();
        }
    }
}
