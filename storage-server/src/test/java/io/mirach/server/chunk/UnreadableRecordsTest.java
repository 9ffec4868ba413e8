package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.raft.LogPosition;
import io.mirach.raft.StateDamagedException;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Records that an entry needs lie in a part of a file that went bad. */
@Tag("slow")
class UnreadableRecordsTest {
    // Their records take more than what is read at the start.
    private static final int VOLUMES = 40;

    @TempDir Path folder;
    private final Map<Path, byte[]> good = new HashMap<>();
    private Replica whole;
    private Replica replica;

    @BeforeEach
    void write() {
        whole = new Replica(folder.resolve("whole"), StoreConfigs.flushed());
        replica = new Replica(folder.resolve("replica"), StoreConfigs.flushed());
        for (int volume = 1; volume <= VOLUMES; volume++) {
            whole.apply(
                    Commands.open(new VolumeId(volume), layer(volume)),
                    Commands.admit(new VolumeId(volume), 1, Commands.EPOCH));
            for (int extent = 0; extent < 16; extent++) {
                whole.apply(write(volume, extent, 1, 4096));
            }
        }
        replica.follow(whole);
        replica.closeStores();
        replica.openStores();
    }

    @AfterEach
    void close() {
        replica.close();
        whole.close();
    }

    private static LayerId layer(int volume) {
        return new LayerId(100 + volume);
    }

    private static ByteBuf write(int volume, int extent, long sequence, int bytes) {
        long offset = (long) extent * Commands.EXTENT_BYTES;
        WriteIdentity identity =
                new WriteIdentity(
                        new VolumeId(volume),
                        Commands.EPOCH,
                        Commands.slotOf(offset),
                        sequence,
                        1,
                        layer(volume));
        return Commands.write(identity, offset, Commands.filled(bytes, 1 + extent), false);
    }

    private void spoilTables() throws IOException {
        try (Stream<Path> files = Files.list(replica.dir)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".sst")).toList()) {
                good.put(file, Files.readAllBytes(file));
                // In place: RocksDB has it open.
                Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
            }
        }
    }

    private void restoreTables() throws IOException {
        for (Map.Entry<Path, byte[]> file : good.entrySet()) {
            Files.write(file.getKey(), file.getValue(), StandardOpenOption.WRITE);
        }
    }

    private static String digest(Replica replica) {
        try (StateExport state = replica.machine.export()) {
            return StateDigests.of(state);
        }
    }

    @Test
    void aBackgroundReadMarksTheReplicaUntilItIsOpenedAgain() throws IOException {
        spoilTables();
        assertThatThrownBy(() -> replica.machine.store().warm(layer(VOLUMES / 2), 0, 16))
                .isInstanceOf(StoreException.class);
        assertThat(replica.damage.records).singleElement().asString().contains("get failed");

        restoreTables();
        replica.closeStores();
        replica.openStores();
        assertThat(digest(replica)).isEqualTo(digest(whole));
        assertThat(replica.damage.records).hasSize(1);
    }

    @Test
    void aStoreThatHasFailedOrIsClosedMarksNothing() throws IOException {
        ChunkStore store = replica.machine.store();
        spoilTables();
        replica.stores().abandon(new IOException("pulled"));
        assertThatThrownBy(() -> store.warm(layer(VOLUMES / 2), 0, 16))
                .isInstanceOfSatisfying(
                        StoreException.class, e -> assertThat(e.isUnreadable()).isTrue());
        replica.closeStores();
        assertThatThrownBy(store::tables).hasMessageContaining("after close");
        assertThat(replica.damage.records).isEmpty();
    }

    @Test
    void replicaAppliesNothingMoreAndItsDataDirGoesOn() throws IOException {
        LogPosition before = replica.machine.appliedPosition();
        spoilTables();
        whole.apply(write(VOLUMES, 15, 2, 512));
        whole.apply(write(1, 0, 2, 4096));
        assertThatThrownBy(() -> replica.follow(whole)).isInstanceOf(StateDamagedException.class);
        assertThat(replica.damage.records).hasSize(1);
        assertThat(replica.machine.appliedPosition()).isEqualTo(before);
        assertThatThrownBy(() -> replica.follow(whole)).isInstanceOf(StateDamagedException.class);
        assertThat(replica.machine.appliedPosition()).isEqualTo(before);

        try (ChunkStore other = replica.stores().chunkStore(new UUID(1, 1))) {
            other.checkpoint();
        }
        // It was the cable.
        restoreTables();
        replica.closeStores();
        replica.openStores();
        replica.follow(whole);
        assertThat(digest(replica)).isEqualTo(digest(whole));
    }
}
