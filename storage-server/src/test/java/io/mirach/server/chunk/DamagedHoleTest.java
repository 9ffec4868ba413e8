package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.format.LayerWork;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A block becomes a hole, piece by piece, and one replica cannot read what is left of it. */
class DamagedHoleTest {
    private static final int BLOCK = 3;
    private static final int OFFSET = BLOCK * Block.BYTES;
    private static final int PIECE = 512;
    private static final LayerId NEXT_HEAD = new LayerId(101);

    @TempDir Path folder;
    private Replica whole;
    private Replica damaged;

    @BeforeEach
    void open() {
        whole = new Replica(folder.resolve("whole"), StoreConfigs.flushed());
        damaged = new Replica(folder.resolve("damaged"), StoreConfigs.flushed());
        whole.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
    }

    @AfterEach
    void close() {
        damaged.close();
        whole.close();
    }

    private void writeAndDamage(int bytes) {
        whole.apply(Commands.write(OFFSET, 1, Arrays.copyOf(Commands.filled(bytes, 9), 4096)));
        damaged.follow(whole);
        damaged.closeStores();
        StoreTampering.damageAllBlocks(damaged.dir, Replica.GROUP);
        damaged.openStores();
    }

    private void repair() {
        assertThat(damaged.damage.blocks).isNotEmpty();
        assertThat(damaged.machine.repair(whole.machine.copy(Commands.HEAD, BLOCK).orElseThrow()))
                .isCompletedWithValue(Repair.DONE);
    }

    private static String digest(Replica replica) {
        try (StateExport state = replica.machine.export()) {
            return StateDigests.of(state);
        }
    }

    @Test
    void replicaThatTookAHoleForAValueIsToBeRebuilt() {
        writeAndDamage(PIECE);
        whole.apply(Commands.write(OFFSET, 2, new byte[PIECE]));
        whole.apply(Commands.seal(Commands.HEAD, NEXT_HEAD, 100));
        // Where there is a value below, this leaves a marker.
        whole.apply(Commands.zero(Commands.identity(OFFSET, 3, 1, NEXT_HEAD), OFFSET, Block.BYTES));
        damaged.follow(whole);
        repair();
        assertThat(digest(damaged)).isNotEqualTo(digest(whole));
        assertThat(damaged.damage.differences).isNotEmpty();
        try (Replica rebuilt = new Replica(folder.resolve("rebuilt"), StoreConfigs.flushed())) {
            CopyRound.untilInstalled(whole, rebuilt);
            assertThat(digest(rebuilt)).isEqualTo(digest(whole));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void alsoIfItsLayerIsMergedBeforeTheRepairUnlessAllHaveLostIt(boolean lost) {
        writeAndDamage(PIECE);
        damaged.damage.allLost = lost;
        whole.apply(Commands.zero(OFFSET, 2, PIECE));
        whole.apply(Commands.seal(Commands.HEAD, NEXT_HEAD, 100));
        whole.apply(Commands.keep(100));
        whole.apply(
                ChunkCommandCodec.encode(
                        new ChunkCommand.MergeLayers(
                                Commands.HEAD, NEXT_HEAD, LayerWork.Kind.UP, 0, 100),
                        ByteBufAllocator.DEFAULT));
        damaged.follow(whole);
        assertThat(damaged.machine.hasLayer(Commands.HEAD)).isFalse();
        assertThat(damaged.damage.differences.isEmpty()).isEqualTo(lost);
    }

    @Test
    void repairIsEnoughWhereTheRestHoldsData() {
        writeAndDamage(2 * PIECE);
        whole.apply(Commands.write(OFFSET, 2, new byte[PIECE]));
        whole.apply(Commands.seal(Commands.HEAD, NEXT_HEAD, 100));
        whole.apply(Commands.zero(Commands.identity(OFFSET, 3, 1, NEXT_HEAD), OFFSET, Block.BYTES));
        damaged.follow(whole);
        repair();
        assertThat(digest(damaged)).isEqualTo(digest(whole));
        assertThat(damaged.damage.differences).isEmpty();
    }
}
