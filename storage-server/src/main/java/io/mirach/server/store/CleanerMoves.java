package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.CopiedSegment;
import io.mirach.server.store.segment.DiskCleaner;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.Mover;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.segment.PlacedRead;
import io.mirach.server.store.space.SpaceReclaimer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Writes what lives in segments that are to go into new ones. Other threads copy the data, but only
 * the reclaimer's touches records.
 */
final class CleanerMoves implements Mover {
    // A sync of the log waits behind the write of so many, and an entry behind their batch.
    private static final int BLOCKS_AT_ONCE = 128;
    // Read together, so that neighbours in a source share a read.
    private static final int PARTS_PER_READ = 4;

    /** Blocks on their way into a new segment, which counts as filling until it is closed. */
    private record Output(
            List<List<PlacedBlock>> parts, CopiedSegment segment, CompletableFuture<Void> synced) {}

    private final ChunkStore store;
    private final ColumnFamily family;
    private final KeptSegments segments;
    private final DiskCleaner disk;
    private volatile Consumer<DamagedBlockException> onDamage = damage -> {};

    CleanerMoves(ChunkStore store, ColumnFamily family, KeptSegments segments, DiskCleaner disk) {
        this.store = store;
        this.family = family;
        this.segments = segments;
        this.disk = disk;
    }

    void whenDamaged(Consumer<DamagedBlockException> listener) {
        onDamage = listener;
    }

    @Override
    public List<PlacedBlock> move(List<List<PlacedBlock>> outputs) {
        Move move = new Move();
        move.toSegments(outputs);
        return move.stayed;
    }

    private final class Move {
        // By the blocks as they are in their parts.
        private final Map<PlacedBlock, DamagedBlockException> damaged = new ConcurrentHashMap<>();
        private final List<PlacedBlock> stayed = new ArrayList<>();

        void toSegments(List<List<PlacedBlock>> outputs) {
            Queue<Output> underWay = new ArrayDeque<>();
            try {
                Iterator<List<PlacedBlock>> next = outputs.iterator();
                while (next.hasNext() || !underWay.isEmpty()) {
                    while (next.hasNext() && underWay.size() <= SpaceReclaimer.COPIERS) {
                        Output output =
                                new Output(
                                        inParts(next.next()),
                                        store.inPlace().newSegment(true),
                                        new CompletableFuture<>());
                        underWay.add(output);
                        disk.reclaimer().copiers().execute(() -> copy(output));
                    }
                    refer(underWay.element());
                    underWay.remove().segment.close();
                }
            } finally {
                // A copier that still writes to one fails. The cleaner finds it empty.
                underWay.forEach(output -> output.segment.close());
            }
        }

        private void copy(Output output) {
            try {
                read(output.parts, data -> writing(() -> output.segment.append(data)));
                writing(output.segment::awaitSync);
                output.synced.complete(null);
            } catch (RuntimeException | Error e) {
                output.synced.completeExceptionally(e);
            }
        }

        private void refer(Output output) {
            // RocksDB may flush at any time.
            Scheduler.join(output.synced);
            long segment = output.segment.number();
            for (int i = 0; i < output.parts.size(); i++) {
                List<PlacedBlock> part = output.parts.get(i);
                long offset = (long) i * BLOCKS_AT_ONCE * Block.BYTES;
                commit(part, segment, offset);
            }
        }

        /** Moves the blocks that are intact, and still where they were found. */
        private void commit(List<PlacedBlock> part, long segment, long offset) {
            int stayedBefore = stayed.size();
            Runnable inBatch =
                    () -> {
                        Scheduler.preemptionPoint();
                        try (ChunkBatch batch = store.begin()) {
                            for (PlacedBlock each : part) {
                                if (!batch.isStillThere(each)) {
                                    continue;
                                }
                                if (!damaged.isEmpty() && damaged.containsKey(each)) {
                                    stayed.add(each);
                                } else {
                                    batch.move(
                                            each,
                                            new LoggedBlock(
                                                    each.place().crc(),
                                                    segment,
                                                    offset + each.index()));
                                }
                            }
                            batch.commitRepair();
                        }
                    };
            disk.totals().rewrittenRecords().add(store.stripes().withStripesOf(part, inBatch));
            stayed.subList(stayedBefore, stayed.size())
                    .forEach(each -> onDamage.accept(damaged.get(each)));
        }

        /**
         * @param taker borrows the data of each part
         */
        private void read(List<List<PlacedBlock>> parts, Consumer<ByteBuf> taker) {
            int partBytes = BLOCKS_AT_ONCE * Block.BYTES;
            ByteBuf data =
                    CopiedSegment.alignedBuffer(Math.min(PARTS_PER_READ, parts.size()) * partBytes);
            try {
                for (int from = 0; from < parts.size(); from += PARTS_PER_READ) {
                    var some = parts.subList(from, Math.min(parts.size(), from + PARTS_PER_READ));
                    List<PlacedBlock> blocks = new ArrayList<>();
                    some.forEach(part -> part.forEach(each -> blocks.add(at(each, blocks.size()))));
                    PlacedRead.now(
                            segments,
                            blocks,
                            data.setIndex(0, blocks.size() * Block.BYTES),
                            (block, damage) -> {
                                // What the buffer had before must not reach the disk.
                                data.setZero(block.index(), Block.BYTES);
                                damaged.put(
                                        at(block, block.index() % partBytes / Block.BYTES), damage);
                            });
                    for (int i = 0; i < some.size(); i++) {
                        taker.accept(data.slice(i * partBytes, some.get(i).size() * Block.BYTES));
                    }
                }
            } finally {
                data.release();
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
