package io.mirach.server.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A compaction meets a bad sector: that concerns its group alone. A failed write ends the store.
 */
@Tag("slow")
class BackgroundFailuresTest {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final UUID HURT = new UUID(1, 2);
    private static final UUID WELL = new UUID(1, 3);
    private static final LayerId LAYER = new LayerId(7);
    // Their keys come behind the records that are read at the start.
    private static final int BLOCKS = 3000;
    private static final int DAMAGED_OFFSET = 20_000;
    // More files than RocksDB leaves alone.
    private static final int FLUSHES = 12;
    private static final byte FILL = 9;

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final Set<UUID> unreadable = ConcurrentHashMap.newKeySet();
    private ChunkStores stores;
    private ChunkStore hurt;
    private ChunkStore well;

    @BeforeEach
    void open() {
        unreadable.clear();
        stores = ChunkStores.open(dir, memory, (what, cause) -> failures.add(cause));
        hurt = watched(HURT);
        well = watched(WELL);
    }

    private ChunkStore watched(UUID group) {
        ChunkStore store = stores.chunkStore(group);
        store.whenUnreadable(why -> unreadable.add(group));
        return store;
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    private static void flush(ChunkStore store, Consumer<ChunkBatch> changes) {
        try (ChunkBatch batch = store.begin()) {
            changes.accept(batch);
            batch.commit(new LogPosition(1, store.appliedPosition().index() + 1));
        }
        store.checkpoint();
    }

    private static void write(ChunkStore store, int flushes) {
        for (int i = 0; i < flushes; i++) {
            flush(
                    store,
                    batch ->
                            IntStream.range(0, BLOCKS)
                                    .forEach(block -> batch.putZeroMarker(LAYER, block)));
        }
    }

    private static void put(ChunkBatch batch, long block, byte fill) {
        byte[] bytes = new byte[Block.BYTES];
        Arrays.fill(bytes, fill);
        ByteBuf data = Unpooled.wrappedBuffer(bytes);
        batch.putBlock(LAYER, block, Checksum.of(data, 0, Block.BYTES), data, 0);
    }

    private void damageKeys() throws IOException {
        write(hurt, 2);
        stores.close();
        StoreTampering.damageTables(dir, HURT, DAMAGED_OFFSET);
        open();
    }

    /** Leaves so much garbage that a sweep moves the one block of the oldest file. */
    private Path closeWithGarbage() throws IOException {
        flush(hurt, batch -> put(batch, BLOCKS, FILL));
        Path oldest;
        try (Stream<Path> files = Files.list(dir)) {
            oldest =
                    files.filter(file -> file.toString().endsWith(".blob")).findAny().orElseThrow();
        }
        // 9 MiB of garbage, in files that do not die by themselves.
        for (int file = 0; file < 4; file++) {
            long kept = BLOCKS + 1L + file;
            flush(
                    hurt,
                    batch -> {
                        IntStream.range(0, 768)
                                .forEach(block -> put(batch, 2L * BLOCKS + block, (byte) 1));
                        put(batch, kept, (byte) 2);
                    });
        }
        stores.close();
        return oldest;
    }

    private void requireThatOnlyOneIsHurt() {
        write(hurt, FLUSHES);
        await().atMost(SOON).until(() -> !unreadable.isEmpty() || !failures.isEmpty());
        write(well, FLUSHES);
        write(hurt, 1);
        assertThat(failures).isEmpty();
        assertThat(unreadable).containsExactly(HURT);
    }

    @Test
    void rocksDbMeetsDamagedKeys() throws IOException {
        damageKeys();
        requireThatOnlyOneIsHurt();
    }

    /** This error does not name its file. */
    @Test
    void rocksDbMeetsADamagedBlock() throws IOException {
        closeWithGarbage();
        StoreTampering.flipABit(dir, FILL);
        open();
        hurt.opened(List.of());
        requireThatOnlyOneIsHurt();
    }

    /** Each read of this file fails, as that of a bad sector does. */
    @Test
    void rocksDbMeetsAFileThatCannotBeRead() throws IOException {
        Path blocks = closeWithGarbage();
        Files.delete(blocks);
        Files.createDirectory(blocks);
        open();
        hurt.opened(List.of());
        requireThatOnlyOneIsHurt();
    }

    @Test
    void damageIsKnownAfterTheNextStartAndGoesWithItsGroup() throws IOException {
        damageKeys();
        assertThatThrownBy(() -> hurt.dropReplaced(LAYER, 0)).isInstanceOf(StoreException.class);
        requireThatOnlyOneIsHurt();

        stores.close();
        open();
        assertThat(unreadable).containsExactly(HURT);
        hurt.dropReplaced(LAYER, 0);

        hurt.close();
        stores.drop(HURT);
        stores.close();
        open();
        assertThat(unreadable).isEmpty();
    }

    private void refuseNewTables() throws IOException {
        for (int number = 1; number < 100; number++) {
            Path table = dir.resolve("%06d.sst".formatted(number));
            if (Files.notExists(table)) {
                Files.createDirectory(table);
            }
        }
    }

    @Test
    void aFailedFlushEndsTheStoreForAllGroups() throws IOException {
        refuseNewTables();
        assertThatThrownBy(() -> write(hurt, 1)).isInstanceOf(StoreException.class);
        assertThat(failures.get(0)).hasMessageContainingAll("cannot write", ".sst");
        assertThat(hurt.durablePosition()).isEqualTo(LogPosition.NONE);
        assertThatThrownBy(() -> write(well, 1)).hasMessageContaining("write refused");
        assertThat(unreadable).isEmpty();
    }

    @Test
    void aCompactionThatCannotWriteEndsTheStore() throws IOException {
        write(hurt, 2);
        refuseNewTables();
        assertThatThrownBy(() -> hurt.dropReplaced(LAYER, 0)).isInstanceOf(StoreException.class);
        assertThat(failures.get(0)).hasMessageContainingAll("cannot write", ".sst");
        assertThat(unreadable).isEmpty();
    }
}
