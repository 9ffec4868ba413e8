package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.data.WriteIdentity;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Has the readers of a data dir fetch the records that an appended entry will need, side by side,
 * while the log is synced. Apply would read them one after the other. This only warms RocksDB's
 * cache. It runs only while reads of records wait for the disk: otherwise the hand-over costs more
 * than the read. Thread-safe; never blocks but in {@link #timed}.
 */
final class RecordPrefetch {
    /** Reads what a write of a block looks at. */
    interface Records {
        void warm(LayerId layer, long block, int blocksPerExtent);
    }

    // A quick disk takes so long.
    static final long SLOW_NANOS = TimeUnit.MICROSECONDS.toNanos(70);
    // So fetching goes on while one read in so many is slow.
    static final int FETCHES_PER_SLOW_READ = 8;
    private static final int MAX_CREDIT = 1024;

    private final Records records;
    private final LongSupplier nanoTime;
    private final AtomicInteger credit = new AtomicInteger();
    private volatile Executor readers = fetch -> {};

    RecordPrefetch(Records records, LongSupplier nanoTime) {
        this.records = records;
        this.nanoTime = nanoTime;
    }

    /**
     * @param threads may leave fetches out, and ignore their failures: apply meets the same
     */
    void use(Executor threads) {
        readers = threads;
    }

    /** Runs a read of apply's, and notes whether it was slow. */
    <T> T timed(Supplier<T> read) {
        long start = nanoTime.getAsLong();
        T found = read.get();
        ended(start);
        return found;
    }

    private void ended(long startNanos) {
        if (nanoTime.getAsLong() - startNanos >= SLOW_NANOS && credit.get() < MAX_CREDIT) {
            credit.addAndGet(FETCHES_PER_SLOW_READ);
        }
    }

    void appended(Supplier<List<ByteBuf>> commands, GroupTables tables) {
        if (credit.get() <= 0) {
            return;
        }
        for (ByteBuf bytes : commands.get()) {
            ChunkCommand command = ChunkCommandCodec.decode(bytes.slice());
            if (command instanceof ChunkCommand.Write write) {
                fetch(write.identity(), write.offsetBytes(), tables);
            } else if (command instanceof ChunkCommand.Zero zero) {
                fetch(zero.identity(), zero.offsetBytes(), tables);
            }
        }
    }

    private void fetch(WriteIdentity write, long offsetBytes, GroupTables tables) {
        credit.decrementAndGet();
        readers.execute(
                () ->
                        tables.volume(write.volume())
                                .ifPresent(
                                        known -> {
                                            long start = nanoTime.getAsLong();
                                            records.warm(
                                                    write.head(),
                                                    Block.indexOf(offsetBytes),
                                                    known.volume().blocksPerExtent());
                                            ended(start);
                                        }));
    }
}
