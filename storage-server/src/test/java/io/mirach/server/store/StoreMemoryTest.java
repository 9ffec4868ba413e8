package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Env;
import org.rocksdb.Priority;

class StoreMemoryTest {
    private static final long MIB = 1 << 20;

    @TempDir Path dir;

    @Test
    void whatIsNotFlushedYetIsShown() {
        StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
        try (ChunkStores stores = ChunkStores.open(dir, memory)) {
            ChunkStore store = stores.chunkStore(new UUID(1, 2));
            long before = memory.usedBytes().get("write_buffers");
            try (ChunkBatch batch = store.begin()) {
                for (int block = 0; block < 1024; block++) {
                    batch.putBlock(
                            new LayerId(1), block, 0, Unpooled.wrappedBuffer(new byte[4096]), 0);
                }
                batch.commit(new LogPosition(1, 1));
            }
            assertThat(memory.usedBytes().get("write_buffers")).isGreaterThan(before + 3 * MIB);
            assertThat(memory.usedBytes()).containsKey("block_cache");
        }
        memory.close();
        assertThat(memory.usedBytes()).isEmpty();
    }

    @Test
    void cachesOfManyStoresShareASixthOfTheHeap() {
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed())) {
            IntSupplier bytes = memory.cacheCapacity(10 << 20);
            memory.storeOpened();
            assertThat(bytes.getAsInt()).isEqualTo(10 << 20);
            for (int stores = 1; stores < 1000; stores++) {
                memory.storeOpened();
            }
            long heap = Runtime.getRuntime().maxMemory();
            assertThat(1000L * bytes.getAsInt()).isBetween(heap / 12, heap / 6);
        }
    }

    @Test
    void freedMemoryIsGivenBackOnceTheProcessHasGrown() {
        AtomicLong resident = new AtomicLong(FreedMemory.GROWTH_BYTES - 1);
        AtomicLong trims = new AtomicLong();
        FreedMemory freed =
                new FreedMemory(
                        () -> OptionalLong.of(resident.get()),
                        () -> {
                            trims.incrementAndGet();
                            resident.addAndGet(-10 * MIB);
                        });
        freed.giveBack();
        assertThat(trims).hasValue(0);
        resident.addAndGet(MIB);
        freed.giveBack();
        freed.giveBack();
        assertThat(trims).hasValue(1);
        resident.addAndGet(FreedMemory.GROWTH_BYTES);
        freed.giveBack();
        assertThat(trims).hasValue(2);
    }

    @Test
    void thisSystemTellsWhatIsResident() {
        assertThat(FreedMemory.resident().orElseThrow()).isGreaterThan(10 * MIB);
    }

    @Test
    void eachDirHasItsOwnMemoryAndThreads() {
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed(), 4)) {
            List<DirShare> shares = Stream.generate(() -> memory.takeShare(0)).limit(5).toList();
            assertThat(memory.writeBufferBytesPerDir()).isEqualTo(4 * MIB);
            assertThat(shares).extracting(DirShare::writeBuffers).doesNotHaveDuplicates();
            assertThat(Env.getDefault().getBackgroundThreads(Priority.HIGH))
                    .isGreaterThanOrEqualTo(5);
            assertThat(Env.getDefault().getBackgroundThreads(Priority.LOW))
                    .isGreaterThanOrEqualTo(10);
            shares.forEach(memory::giveBack);
        }
    }

    @Test
    void theDirsShareHalfOfTheDescriptorsAlsoWithOneThatComesLater() {
        ProcessLimits limits = new ProcessLimits(4096 * MIB, 256 * MIB, 256 * MIB, 0, 1200);
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed(), 3, limits)) {
            List<DirShare> shares = Stream.generate(() -> memory.takeShare(0)).limit(3).toList();
            DirSize size = shares.get(0).size();
            assertThat(size.rocksFiles()).isEqualTo(100);
            assertThat(memory.segmentFiles(size)).isEqualTo(100);
            DirShare later = memory.takeShare(0);
            assertThat(memory.segmentFiles(size)).isEqualTo(50);
            memory.giveBack(later);
            shares.forEach(memory::giveBack);
        }
    }
}
