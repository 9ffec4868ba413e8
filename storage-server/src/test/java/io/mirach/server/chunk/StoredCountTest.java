package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.filled;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoredShares;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredCountTest {
    private static final VolumeId OTHER = new VolumeId(12);

    @TempDir Path dir;
    private Replica replica;

    @BeforeEach
    void open() {
        replica = new Replica(dir, StoreConfigs.unflushed());
        apply(
                Commands.open(VOLUME, HEAD),
                Commands.admit(VOLUME, 1, EPOCH),
                Commands.open(OTHER, new LayerId(101)));
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void apply(ByteBuf... commands) {
        assertThat(replica.apply(commands)).allMatch(reply -> reply.code() == ErrorCode.OK);
    }

    /** Counts in steps of one extent, the most ways in which a count can be interrupted. */
    private Map<VolumeId, StoredShares> count() {
        StoredCount count = replica.machine.countStored();
        for (int steps = 1; !count.step(1); steps++) {
            assertThat(steps).as("steps").isLessThan(100);
        }
        count.shares()
                .forEach(
                        (volume, shares) -> {
                            StoredCount alone =
                                    replica.machine.countStored(
                                            new StoredCount.Scope(Set.of(volume), false));
                            assertThat(alone.step(100)).isTrue();
                            assertThat(alone.shares().get(volume).totalBytes())
                                    .as("%s alone", volume)
                                    .isEqualTo(shares.totalBytes());
                        });
        Set<VolumeId> all = count.shares().keySet();
        assertThat(count(new StoredCount.Scope(all, true))).isEqualTo(count.shares());
        assertThat(count(new StoredCount.Scope(all, false)))
                .containsOnlyKeys(all)
                .allSatisfy(
                        (volume, shares) ->
                                assertThat(shares.totalBytes())
                                        .isEqualTo(count.shares().get(volume).totalBytes()));
        return count.shares();
    }

    private Map<VolumeId, StoredShares> count(StoredCount.Scope scope) {
        StoredCount count = replica.machine.countStored(scope);
        for (int steps = 1; !count.step(1); steps++) {
            assertThat(steps).as("steps").isLessThan(100);
        }
        return count.shares();
    }

    private void assertStored(long bytes) {
        assertShares(new StoredShares(bytes, Map.of(), 0, 0, 0));
    }

    private void assertShares(StoredShares shares) {
        assertThat(count()).isEqualTo(Map.of(VOLUME, shares, OTHER, StoredShares.NONE));
    }

    @Test
    void aVolumeStoresNothingAtFirst() {
        assertStored(0);
    }

    @Test
    void eachBlockWithAValueCountsOnce() {
        apply(Commands.write(0, 1, filled(3 * 4096, 1)));
        apply(Commands.write(4096, 2, filled(2 * 4096, 2)));
        apply(Commands.write(5L * EXTENT_BYTES, 1, filled(4096, 3)));
        // Unaligned: two blocks are touched.
        apply(Commands.write(9L * EXTENT_BYTES + 100, 1, filled(4096, 4)));
        assertStored(6 * 4096);
    }

    @Test
    void zeroesAreNotStored() {
        apply(Commands.write(0, 1, filled(8 * 4096, 1)));
        apply(Commands.zero(4096, 2, 4 * 4096));
        assertStored(4 * 4096);
        apply(Commands.write(4096, 3, filled(4096, 0)));
        assertStored(4 * 4096);
    }

    private void seal(long sealed, long newHead) {
        apply(Commands.seal(new LayerId(sealed), new LayerId(newHead), sealed));
    }

    private void write(long head, long sequence, int block, int blocks, int value) {
        long offset = (long) block * 4096;
        apply(
                Commands.write(
                        Commands.identity(offset, sequence, 1, new LayerId(head)),
                        offset,
                        filled(blocks * 4096, value),
                        false));
    }

    @Test
    void whatOnlyASnapshotReadsIsItsOwn() {
        write(100, 1, 0, 4, 1);
        seal(100, 200);
        assertStored(4 * 4096);
        write(200, 2, 0, 1, 2);
        // A marker over an older block takes no room.
        apply(Commands.zero(Commands.identity(4096, 3, 1, new LayerId(200)), 4096, 4096));
        assertShares(new StoredShares(3 * 4096, Map.of(100L, 2 * 4096L), 0, 0, 0));
        seal(200, 300);
        write(300, 4, 0, 4, 3);
        // Block 0 was written three times; 2 and 3 are read by both snapshots; 1 by the first.
        assertShares(
                new StoredShares(4 * 4096, Map.of(100L, 2 * 4096L, 200L, 4096L), 2 * 4096, 0, 0));
    }

    @Test
    void whatNobodyReadsWaitsToBeRemoved() {
        write(100, 1, 0, 4, 1);
        seal(100, 200);
        write(200, 2, 0, 1, 2);
        apply(Commands.order(new GroupOrder.KeepSnapshots(Commands.PG, VOLUME, 100, List.of())));
        assertShares(new StoredShares(4 * 4096, Map.of(), 0, 0, 4096));
    }

    @Test
    void emptyLayersHideNothing() {
        seal(100, 200);
        write(200, 1, 0, 1, 1);
        seal(200, 300);
        seal(300, 400);
        write(400, 2, 1, 2, 2);
        seal(400, 500);
        assertStored(3 * 4096);
    }

    @Test
    void aCountIsTheSameAfterACrash() {
        apply(Commands.write(0, 1, filled(8 * 4096, 1)));
        apply(Commands.write(3L * EXTENT_BYTES, 1, filled(4096, 1)));
        replica.restart();
        assertStored(9 * 4096);
    }

    @Test
    void aDeletedVolumeIsNotCounted() {
        apply(Commands.write(0, 1, filled(8 * 4096, 1)));
        apply(Commands.drop(VOLUME));
        assertThat(count()).isEqualTo(Map.of(OTHER, StoredShares.NONE));
    }
}
