package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.CopiedSegment;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.segment.PlacedRead;
import io.mirach.server.store.segment.SegmentCleaner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Writes what lives in segments that are to go into a new one, in the order of the volumes. Below
 * level 4 the blocks become values of RocksDB instead. Runs on the reclaimer's thread.
 */
record CleanerMoves(ChunkStore store, ColumnFamily family, KeptSegments segments)
        implements SegmentCleaner.Mover {
    // A sync of the log waits behind the write of so many, and an entry behind their batch.
    private static final int BLOCKS_AT_ONCE = 128;
    // Read together, so that neighbours in a source share a read.
    private static final int PARTS_PER_READ = 4;

    @Override
    public void move(List<PlacedBlock> blocks) {
        List<List<PlacedBlock>> parts = inParts(blocks);
        if (!store.isAtLevel4()) {
            read(parts, this::storeAsValues);
            return;
        }
        try (CopiedSegment segment = store.inPlace().newSegment(true)) {
            read(parts, (part, data) -> writing(() -> segment.append(data)));
            // RocksDB may flush at any time.
            writing(segment::awaitSync);
            for (int i = 0; i < parts.size(); i++) {
                List<PlacedBlock> part = parts.get(i);
                long offset = (long) i * BLOCKS_AT_ONCE * Block.BYTES;
                store.stripes().withStripesOf(part, () -> refer(part, segment.number(), offset));
            }
        }
    }

    /** A write that the disk refuses ends the data dir. */
    private void writing(Runnable write) {
        try {
            write.run();
        } catch (StoreException e) {
            if (e.isFileFault()) {
                family.writeFailed(e);
            }
            throw e;
        }
    }

    private static List<List<PlacedBlock>> inParts(List<PlacedBlock> blocks) {
        List<List<PlacedBlock>> parts = new ArrayList<>();
        List<PlacedBlock> part = List.of();
        for (PlacedBlock each : blocks) {
            if (part.size() % BLOCKS_AT_ONCE == 0) {
                part = new ArrayList<>();
                parts.add(part);
            }
            part.add(at(each, part.size()));
        }
        return parts;
    }

    private static PlacedBlock at(PlacedBlock block, int position) {
        return new PlacedBlock(block.layer(), block.block(), block.place(), position * Block.BYTES);
    }

    /**
     * @param taker borrows the data
     */
    private void read(List<List<PlacedBlock>> parts, BiConsumer<List<PlacedBlock>, ByteBuf> taker) {
        int partBytes = BLOCKS_AT_ONCE * Block.BYTES;
        ByteBuf data =
                CopiedSegment.alignedBuffer(Math.min(PARTS_PER_READ, parts.size()) * partBytes);
        try {
            for (int from = 0; from < parts.size(); from += PARTS_PER_READ) {
                var some = parts.subList(from, Math.min(parts.size(), from + PARTS_PER_READ));
                List<PlacedBlock> blocks = new ArrayList<>();
                some.forEach(part -> part.forEach(each -> blocks.add(at(each, blocks.size()))));
                PlacedRead.now(segments, blocks, data.setIndex(0, blocks.size() * Block.BYTES));
                for (int i = 0; i < some.size(); i++) {
                    taker.accept(
                            some.get(i),
                            data.slice(i * partBytes, some.get(i).size() * Block.BYTES));
                }
            }
        } finally {
            data.release();
        }
    }

    private void storeAsValues(List<PlacedBlock> part, ByteBuf data) {
        Scheduler.preemptionPoint();
        try (ChunkBatch batch = store.begin()) {
            for (PlacedBlock each : part) {
                if (batch.isStillThere(each)) {
                    batch.putBlock(
                            each.layer(), each.block(), each.place().crc(), data, each.index());
                }
            }
            batch.commitRepair();
        }
    }

    private void refer(List<PlacedBlock> part, long segment, long offset) {
        Scheduler.preemptionPoint();
        try (ChunkBatch batch = store.begin()) {
            for (PlacedBlock each : part) {
                if (batch.isStillThere(each)) {
                    batch.move(
                            each,
                            new LoggedBlock(each.place().crc(), segment, offset + each.index()));
                }
            }
            batch.commitRepair();
        }
    }

    @Override
    public boolean isSealed(LayerId layer) {
        byte[] record = family.call("get", (db, handle) -> db.get(handle, ChunkKeys.layer(layer)));
        return record != null && LayerRecord.decode(layer, Unpooled.wrappedBuffer(record)).sealed();
    }

    @Override
    public <T> T betweenBatches(Supplier<T> task) {
        try (ChunkBatch unused = store.begin()) {
            return task.get();
        }
    }
}
