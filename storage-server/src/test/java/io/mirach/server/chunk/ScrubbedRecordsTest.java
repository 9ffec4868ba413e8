package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.server.cluster.ReplicaDigest;
import io.mirach.server.maintenance.Digests;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.ChunkKeys;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A scrub finds damage in the records that no digest covers. */
@Tag("slow")
class ScrubbedRecordsTest {
    private static final long FAST = 1L << 40;
    private static final int FILL = 9;

    @TempDir Path folder;
    private Replica replica;

    @BeforeEach
    void write() {
        replica = new Replica(folder, StoreConfigs.flushed());
        replica.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
        // Two halves, so that the block is a value in a blob file.
        replica.apply(Commands.write(0, 1, Commands.filled(2048, FILL)));
        replica.apply(Commands.write(2048, 2, Commands.filled(2048, FILL)));
        replica.closeStores();
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private ReplicaDigest.State digest(List<UUID> only) {
        try (Digests digests =
                new Digests(
                        (dir, group) -> OptionalLong.of(0),
                        dir -> replica.damage,
                        new Digests.Pace(FAST, FAST, Duration.ofMinutes(1)),
                        ByteBufAllocator.DEFAULT)) {
            digests.begin(
                    Replica.DIR,
                    Replica.GROUP,
                    new DigestOrder(1, only, new DigestPiece(1, 0, 100)),
                    replica.machine.export(),
                    () -> WriteGate.OPEN,
                    1L << 30);
            ReplicaDigest.Query query = new ReplicaDigest.Query(Replica.DIR, Replica.GROUP, 1);
            return await().atMost(Duration.ofSeconds(30))
                    .until(
                            () -> digests.answer(query).state(),
                            state -> state != ReplicaDigest.State.RUNNING);
        }
    }

    @ParameterizedTest
    @ValueSource(
            bytes = {
                ChunkKeys.COPY,
                ChunkKeys.JOURNAL,
                ChunkKeys.LOGGED_STRIPE,
                ChunkKeys.LOGGED_RUN
            })
    void aFlippedBitInAReplicasOwnRecordsHasItRebuilt(byte type) throws IOException {
        StoreTampering.addRecordsAndFlipABit(replica.dir, Replica.GROUP, type);
        // The cleaner begins once the log is verified, and might find the damage first.
        replica.whileLogIsVerified =
                () -> {
                    assertThat(digest(List.of(Replica.DIR))).isEqualTo(ReplicaDigest.State.DONE);
                    assertThat(replica.damage.records).isEmpty();

                    assertThat(digest(List.of())).isEqualTo(ReplicaDigest.State.DAMAGED);
                    assertThat(replica.damage.records)
                            .singleElement()
                            .asString()
                            .contains("checksum mismatch");
                };
        replica.openStores();
    }

    @Test
    void aFlippedBitInOneBlockIsRepairedAlone() throws IOException {
        StoreTampering.flipABit(replica.dir, (byte) FILL);
        replica.openStores();
        assertThat(digest(List.of())).isEqualTo(ReplicaDigest.State.DAMAGED);
        assertThatThrownBy(() -> replica.machine.copy(Commands.HEAD, 0))
                .isInstanceOf(DamagedBlockException.class);
        assertThatThrownBy(
                        () ->
                                replica.machine
                                        .store()
                                        .read(
                                                List.of(Commands.HEAD),
                                                Commands.BLOCKS_PER_EXTENT,
                                                0,
                                                1,
                                                ByteBufAllocator.DEFAULT))
                .isInstanceOf(DamagedBlockException.class);
        replica.apply(Commands.write(0, 3, Commands.filled(512, 1)));
        assertThat(replica.damage.blocks).isNotEmpty();
        assertThat(replica.damage.records).isEmpty();
    }
}
