package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.LayerWork.Kind;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordPrefetchTest {
    private final AtomicLong nanos = new AtomicLong();
    private final List<Long> fetched = new ArrayList<>();
    private long readNanos;
    private Replica replica;
    private boolean inMemory;
    private final RecordPrefetch prefetch =
            new RecordPrefetch(this::warm, (layer, block) -> inMemory, nanos::get);

    @BeforeEach
    void open(@TempDir Path dir) {
        replica = new Replica(dir, StoreConfigs.unflushed());
        replica.apply(Commands.open(Commands.VOLUME, Commands.HEAD));
        prefetch.use(Runnable::run);
    }

    @AfterEach
    void close() {
        replica.close();
    }

    @Test
    void whileRecordsAreCachedOnlyProbesAreFetched() {
        readNanos = RecordPrefetch.DISK_NANOS - 1;
        append(3 * RecordPrefetch.ENTRIES_PER_PROBE);
        assertThat(fetched).containsExactly(3L, 3L, 3L);
    }

    @Test
    void recordsAreFetchedForAsLongAsTheyComeFromTheDisk() {
        readNanos = RecordPrefetch.DISK_NANOS;
        append(RecordPrefetch.ENTRIES_PER_PROBE + 10);
        assertThat(fetched).hasSize(21).startsWith(3L, 3L, 40L);

        readNanos = 1;
        append(10 * RecordPrefetch.FETCHES_PER_DISK_READ);
        fetched.clear();
        append(1);
        assertThat(fetched).isEmpty();
    }

    @Test
    void nothingIsFetchedForABlockWhosePlaceIsInMemory() {
        readNanos = RecordPrefetch.DISK_NANOS;
        inMemory = true;
        append(3 * RecordPrefetch.ENTRIES_PER_PROBE);
        assertThat(fetched).isEmpty();
    }

    @Test
    void aMergeStepHasItsStripesFetchedInBothLayers() {
        LayerId upper = new LayerId(200);
        replica.apply(Commands.seal(Commands.HEAD, upper, 100));
        readNanos = RecordPrefetch.DISK_NANOS;
        append(RecordPrefetch.ENTRIES_PER_PROBE);
        fetched.clear();
        var merge = new ChunkCommand.MergeLayers(Commands.HEAD, upper, Kind.UP, 7, 64);
        var late = new ChunkCommand.CopyParents(new LayerId(999), 0, 64);
        var flatten = new ChunkCommand.CopyParents(upper, 1, 64);
        List<ByteBuf> entry =
                List.of(
                        ChunkCommandCodec.encode(merge, ByteBufAllocator.DEFAULT),
                        ChunkCommandCodec.encode(late, ByteBufAllocator.DEFAULT),
                        ChunkCommandCodec.encode(flatten, ByteBufAllocator.DEFAULT));
        prefetch.appended(() -> entry, replica.machine.tables());
        entry.forEach(ByteBuf::release);
        assertThat(fetched).containsExactly(7L, 39L, 71L, 7L, 39L, 71L, 1L, 33L, 65L, 1L, 33L, 65L);
    }

    private void warm(LayerId layer, long block, int blocksPerExtent) {
        replica.machine.store().warm(layer, block, blocksPerExtent);
        fetched.add(block);
        nanos.addAndGet(readNanos);
    }

    private void append(int times) {
        List<ByteBuf> entry =
                List.of(
                        Commands.write(3 * 4096, 1, Commands.filled(4096, 1)),
                        Commands.keep(0),
                        Commands.zero(40 * 4096, 1, 4096));
        for (int i = 0; i < times; i++) {
            prefetch.appended(() -> entry, replica.machine.tables());
        }
        entry.forEach(ByteBuf::release);
    }
}
