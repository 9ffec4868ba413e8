package io.mirach.server.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.StoreTampering;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB cannot open a table of one group when it starts: the others go on. */
class UnopenedTableTest {
    private static final UUID HURT = new UUID(1, 2);
    private static final UUID WELL = new UUID(1, 3);
    private static final LayerId LAYER = new LayerId(7);
    private static final LogPosition TWICE = new LogPosition(1, 1);
    private static final int FOOTER_BYTES = 53;

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.flushed());
    private ChunkStores stores;

    @BeforeEach
    void writeBoth() {
        stores = ChunkStores.open(dir, memory);
        for (UUID group : new UUID[] {HURT, WELL}) {
            try (ChunkStore store = stores.chunkStore(group)) {
                write(store);
            }
        }
        stores.close();
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    private static void write(ChunkStore store) {
        LogPosition next = new LogPosition(1, store.appliedPosition().index() + 1);
        try (ChunkBatch batch = store.begin()) {
            batch.putZeroMarker(LAYER, next.index());
            batch.commit(next);
        }
        store.checkpoint();
    }

    private void requireThatOnlyOneIsHurt() {
        stores = ChunkStores.open(dir, memory);
        try (ChunkStore well = stores.chunkStore(WELL)) {
            well.whenUnreadable(why -> fail("it has no damage"));
            write(well);
            assertThat(well.durablePosition()).isEqualTo(TWICE);
        }
        // What comes in its place is well, also after the next start.
        stores.drop(HURT);
        stores.close();
        stores = ChunkStores.open(dir, memory);
        try (ChunkStore fresh = stores.chunkStore(HURT);
                ChunkStore well = stores.chunkStore(WELL)) {
            fresh.whenUnreadable(why -> fail("it is new"));
            assertThat(fresh.durablePosition()).isEqualTo(LogPosition.NONE);
            assertThat(well.durablePosition()).isEqualTo(TWICE);
        }
    }

    @Test
    void itsEndIsDamaged() throws IOException {
        for (Path table : StoreTampering.tables(dir, HURT)) {
            byte[] bytes = Files.readAllBytes(table);
            Arrays.fill(bytes, bytes.length - FOOTER_BYTES, bytes.length, (byte) 0);
            Files.write(table, bytes);
        }
        requireThatOnlyOneIsHurt();
    }

    @Test
    void itIsMissing() throws IOException {
        for (Path table : StoreTampering.tables(dir, HURT)) {
            Files.delete(table);
        }
        requireThatTheStartFindsIt();
        requireThatOnlyOneIsHurt();
    }

    @Test
    void itIsCut() throws IOException {
        for (Path table : StoreTampering.tables(dir, HURT)) {
            Files.write(table, Arrays.copyOf(Files.readAllBytes(table), FOOTER_BYTES));
        }
        requireThatTheStartFindsIt();
        requireThatOnlyOneIsHurt();
    }

    private void requireThatTheStartFindsIt() throws IOException {
        ChunkStores.open(dir, memory).close();
        assertThat(new UnreadableFamilies(dir).contains("pg-" + HURT)).isTrue();
    }
}
