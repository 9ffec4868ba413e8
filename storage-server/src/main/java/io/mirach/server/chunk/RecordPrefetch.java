package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.store.format.LoggedStripe;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Has the readers of a data dir fetch the records that an appended entry will need, side by side,
 * while the log is synced. Apply would read them one after the other. This only warms RocksDB's
 * cache. It runs only while records are missing there: otherwise the hand-over costs more than the
 * read. Now and then it fetches for one write, to find that out. Thread-safe; never blocks.
 */
final class RecordPrefetch {
    /** Reads what a write of a block looks at. */
    interface Records {
        void warm(LayerId layer, long block, int blocksPerExtent);
    }

    // A quick disk takes so long.
    static final long DISK_NANOS = TimeUnit.MICROSECONDS.toNanos(70);
    // So fetching goes on while one read in so many waits for the disk.
    static final int FETCHES_PER_DISK_READ = 8;
    static final int ENTRIES_PER_PROBE = 64;
    private static final int MAX_CREDIT = 1024;
    // Of a clone that is flattened: its own layer and the nearest parents.
    private static final int FLATTENED_LAYERS = 4;

    private final Records records;
    private final BiPredicate<LayerId, Long> isInMemory;
    private final LongSupplier nanoTime;
    private final AtomicInteger credit = new AtomicInteger();
    private final AtomicInteger skipped = new AtomicInteger();
    private volatile Executor readers = fetch -> {};

    /**
     * @param isInMemory whether the heap has a block's place; then the other records were used
     *     lately too
     */
    RecordPrefetch(Records records, BiPredicate<LayerId, Long> isInMemory, LongSupplier nanoTime) {
        this.isInMemory = isInMemory;
        this.records = records;
        this.nanoTime = nanoTime;
    }

    /**
     * @param threads may leave fetches out, and ignore their failures: apply meets the same
     */
    void use(Executor threads) {
        readers = threads;
    }

    private void ended(long startNanos) {
        if (nanoTime.getAsLong() - startNanos >= DISK_NANOS && credit.get() < MAX_CREDIT) {
            credit.addAndGet(FETCHES_PER_DISK_READ);
        }
    }

    void appended(Supplier<List<ByteBuf>> commands, GroupTables tables) {
        boolean isProbe = credit.get() <= 0;
        if (isProbe && skipped.incrementAndGet() % ENTRIES_PER_PROBE != 0) {
            return;
        }
        for (ByteBuf bytes : commands.get()) {
            ChunkCommand command = ChunkCommandCodec.decode(bytes.slice());
            if (command instanceof ChunkCommand.Write write) {
                fetch(write.identity(), write.offsetBytes(), tables);
            } else if (command instanceof ChunkCommand.Zero zero) {
                fetch(zero.identity(), zero.offsetBytes(), tables);
            } else if (command instanceof ChunkCommand.MergeLayers merge) {
                fetchStep(List.of(merge.lower(), merge.upper()), merge.fromBlock(), tables);
            } else if (command instanceof ChunkCommand.CopyParents copy
                    && tables.layer(copy.layer()).isPresent()) {
                List<LayerId> chain =
                        tables.chainOf(copy.layer()).stream().limit(FLATTENED_LAYERS).toList();
                fetchStep(chain, copy.fromBlock(), tables);
            } else {
                continue;
            }
            if (isProbe) {
                return;
            }
            credit.decrementAndGet();
        }
    }

    private void fetch(WriteIdentity write, long offsetBytes, GroupTables tables) {
        if (isInMemory.test(write.head(), Block.indexOf(offsetBytes))) {
            return;
        }
        readers.execute(
                () ->
                        tables.volume(write.volume())
                                .ifPresent(
                                        known ->
                                                warm(
                                                        write.head(),
                                                        Block.indexOf(offsetBytes),
                                                        known.volume().blocksPerExtent())));
    }

    /** A step begins anywhere in a stripe. In a sparse layer it reaches further than this. */
    private void fetchStep(List<LayerId> layers, long fromBlock, GroupTables tables) {
        for (LayerId layer : layers) {
            Optional<Integer> perExtent = tables.layer(layer).map(tables::blocksPerExtent);
            for (int ahead = 0;
                    perExtent.isPresent() && ahead <= MergePlan.COPIED_AT_ONCE;
                    ahead += LoggedStripe.BLOCKS) {
                long block = fromBlock + ahead;
                credit.decrementAndGet();
                readers.execute(() -> warm(layer, block, perExtent.orElseThrow()));
            }
        }
    }

    private void warm(LayerId layer, long block, int blocksPerExtent) {
        long start = nanoTime.getAsLong();
        records.warm(layer, block, blocksPerExtent);
        ended(start);
    }
}
