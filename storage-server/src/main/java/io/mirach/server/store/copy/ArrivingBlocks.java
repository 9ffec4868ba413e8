package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.segment.CopiedSegment;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Writes the data of pages into segments, and has the store refer to each once it is synced. Not
 * sooner: RocksDB may flush at any time. Confined to one thread.
 */
final class ArrivingBlocks implements AutoCloseable {
    private static final int PAGES_PER_SEGMENT = 8;
    private static final int MAX_SYNCING = 4;
    // What a crash costs at most.
    private static final int SEGMENTS_PER_FLUSH = 32;
    // These two bound a batch of extents that bring little data.
    private static final int MAX_PIECES = 2048;
    private static final int MAX_HOLES = 64 << 10;

    /** The pieces of one segment. */
    private static final class Batch {
        final List<CopyTarget.Piece> pieces = new ArrayList<>();
        Optional<CopiedSegment> segment = Optional.empty();
        ExtentKey cursor = ExtentKey.FIRST;
        long bytes;
        int holes;
    }

    private final CopyTarget target;
    private final int segmentBytes;
    private final Executor syncs;
    private final Queue<Batch> syncing = new ArrayDeque<>();
    private final Set<Long> emptiedLayers = new HashSet<>();
    private Batch filling = new Batch();
    private long stored;

    ArrivingBlocks(CopyTarget target, int pageBytes, Executor syncs) {
        this.target = target;
        this.segmentBytes = PAGES_PER_SEGMENT * pageBytes;
        this.syncs = syncs;
    }

    /** Where the next block of the page under way will lie. */
    LoggedBlock place(int crc) {
        if (filling.segment.isEmpty()) {
            filling.segment = Optional.of(target.newSegment());
        }
        LoggedBlock place = new LoggedBlock(crc, filling.segment.get().number(), filling.bytes);
        filling.bytes += Block.BYTES;
        return place;
    }

    void add(DifferingExtent extent, CopyTarget.Piece piece) {
        filling.pieces.add(piece);
        filling.cursor = extent.cursor();
        filling.holes += extent.newHoles();
    }

    /** Ends a page; borrows the data of the blocks that got a place. */
    void write(ByteBuf data) {
        filling.segment.ifPresent(segment -> segment.append(data));
        if (filling.bytes >= segmentBytes
                || filling.pieces.size() >= MAX_PIECES
                || filling.holes >= MAX_HOLES) {
            endBatch();
        }
        while (syncing.size() > MAX_SYNCING || isOldestSynced()) {
            storeOldest();
        }
    }

    /** Its pieces that are on their way are dropped: their records name values that go now. */
    void emptyLayer(long layer) {
        emptiedLayers.add(layer);
        target.emptyLayer(layer);
    }

    void storeAll() {
        endBatch();
        while (!syncing.isEmpty()) {
            storeOldest();
        }
    }

    private void endBatch() {
        if (!filling.pieces.isEmpty()) {
            filling.segment.ifPresent(segment -> segment.beginSync(syncs));
            syncing.add(filling);
            filling = new Batch();
        }
    }

    private boolean isOldestSynced() {
        return !syncing.isEmpty()
                && syncing.element().segment.map(CopiedSegment::isSyncOver).orElse(true);
    }

    private void storeOldest() {
        Batch batch = syncing.element();
        batch.segment.ifPresent(CopiedSegment::awaitSync);
        batch.pieces.removeIf(piece -> emptiedLayers.contains(piece.key().layer()));
        target.store(batch.pieces, target.progress().at(batch.cursor));
        syncing.remove().segment.ifPresent(CopiedSegment::close);
        if (++stored % SEGMENTS_PER_FLUSH == 0) {
            target.flush();
        }
    }

    /** What is not stored yet is given up. */
    @Override
    public void close() {
        syncing.forEach(batch -> batch.segment.ifPresent(CopiedSegment::close));
        filling.segment.ifPresent(CopiedSegment::close);
    }
}
