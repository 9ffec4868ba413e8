package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A volume that grows and shrinks between writes, discards and snapshots, against a map in memory,
 * while copies of all orders so far come late. What was cut off stays gone, and snapshots stay.
 */
@Tag("slow")
class ResizeModelTest {
    private static final int MAX_BLOCKS = 80 * Commands.BLOCKS_PER_EXTENT;
    private static final int STEPS = 400;

    /** Contents by block; 0 where there is none. */
    private record Sealed(long sizeBlocks, Map<Integer, Integer> contents) {}

    @TempDir Path dir;
    private final Map<Integer, Integer> contents = new HashMap<>();
    private final Map<LayerId, Sealed> snapshots = new TreeMap<>();
    private final List<GroupOrder> orders = new ArrayList<>();
    private Random random;
    private Replica replica;
    private LayerId head = Commands.HEAD;
    private long sequence;
    private long version;
    private int sizeBlocks = (int) (Commands.SIZE_BYTES / Block.BYTES);

    static List<Long> seeds() {
        return Seeds.upTo(6);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void whatIsBeyondAnEndIsGoneAndSnapshotsStay(long seed) throws Exception {
        random = new Random(seed);
        try (Replica leader = new Replica(dir.resolve("leader"), StoreConfigs.unflushed());
                Replica follower = new Replica(dir.resolve("follower"), StoreConfigs.flushed())) {
            replica = leader;
            leader.apply(
                    Commands.open(Commands.VOLUME, head),
                    Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
            for (int step = 0; step < STEPS; step++) {
                switch (random.nextInt(12)) {
                    case 0 -> resize();
                    case 1 -> takeSnapshot();
                    case 2 -> lateOrder();
                    case 3 -> {
                        if (random.nextInt(8) == 0) {
                            leader.restart();
                        }
                    }
                    case 4 -> zero();
                    default -> write();
                }
            }
            requireAsInModel();
            follower.follow(leader);
            assertThat(digest(follower)).as("replicas agree").isEqualTo(digest(leader));
        }
    }

    private static String digest(Replica of) throws Exception {
        try (StateExport state = of.machine.export()) {
            return StateDigests.of(state);
        }
    }

    private ErrorCode apply(ByteBuf command) {
        return replica.apply(command).get(0).code();
    }

    private WriteIdentity identity(int block) {
        sequence++;
        return new WriteIdentity(
                Commands.VOLUME,
                Commands.EPOCH,
                Slot.ofExtent(block / Commands.BLOCKS_PER_EXTENT),
                sequence,
                Math.max(1, sequence - 50),
                head);
    }

    private void write() {
        int block = random.nextInt(sizeBlocks + 8);
        int value = 1 + random.nextInt(100);
        ErrorCode code =
                apply(
                        Commands.write(
                                identity(block),
                                (long) block * Block.BYTES,
                                Commands.filled(Block.BYTES, value),
                                false));
        if (block < sizeBlocks) {
            assertThat(code).isEqualTo(ErrorCode.OK);
            contents.put(block, value);
        } else {
            assertThat(code).as("beyond the end").isEqualTo(ErrorCode.OUT_OF_RANGE);
        }
    }

    private void zero() {
        int block = random.nextInt(sizeBlocks);
        apply(Commands.zero(identity(block), (long) block * Block.BYTES, Block.BYTES));
        contents.remove(block);
    }

    private void resize() {
        sizeBlocks = 1 + random.nextInt(MAX_BLOCKS);
        version++;
        GroupOrder order =
                new GroupOrder.ResizeVolume(
                        Commands.PG, Commands.VOLUME, version, (long) sizeBlocks * Block.BYTES);
        orders.add(order);
        assertThat(apply(Commands.order(order))).isEqualTo(ErrorCode.OK);
        contents.keySet().removeIf(block -> block >= sizeBlocks);
    }

    private void lateOrder() {
        if (!orders.isEmpty()) {
            GroupOrder order = orders.get(random.nextInt(orders.size()));
            assertThat(apply(Commands.order(order))).isIn(ErrorCode.OK, ErrorCode.STALE_MAP);
        }
        assertThat(apply(Commands.open(Commands.VOLUME, Commands.HEAD))).isEqualTo(ErrorCode.OK);
    }

    private void takeSnapshot() {
        LayerId next = new LayerId(head.value() + 1);
        assertThat(apply(Commands.seal(head, next, head.value()))).isEqualTo(ErrorCode.OK);
        snapshots.put(head, new Sealed(sizeBlocks, new HashMap<>(contents)));
        head = next;
    }

    private void requireAsInModel() {
        // Up to where it ever ended: what was cut off is no longer there at all.
        requireEqual(head, new Sealed(MAX_BLOCKS, contents));
        snapshots.forEach(this::requireEqual);
        VolumeState state = replica.machine.tables().volume(Commands.VOLUME).orElseThrow();
        for (Sealed snapshot : snapshots.values()) {
            int last = (int) snapshot.sizeBlocks() - 1;
            assertThat(state.checkSnapshotBlocks(last, 1)).isEqualTo(ErrorCode.OK);
        }
    }

    private void requireEqual(LayerId layer, Sealed expected) {
        List<LayerId> chain = replica.machine.tables().chainOf(layer);
        int perExtent = Commands.BLOCKS_PER_EXTENT;
        Map<Integer, Integer> actual = new HashMap<>();
        for (int first = 0; first < MAX_BLOCKS; first += perExtent) {
            BlocksRead read =
                    replica.machine
                            .store()
                            .read(chain, perExtent, first, perExtent, ByteBufAllocator.DEFAULT);
            for (int bit = 0; bit < perExtent; bit++) {
                if ((read.present()[0] >>> bit & 1) != 0) {
                    actual.put(first + bit, (int) read.data().readByte());
                    read.data().skipBytes(Block.BYTES - 1);
                }
            }
            read.data().release();
        }
        assertThat(actual).as("blocks of %s", layer).isEqualTo(expected.contents());
    }

    @Test
    void aLargeVolumeIsCutInSeveralEntriesThatEachHold() {
        try (Replica only = new Replica(dir, StoreConfigs.unflushed())) {
            replica = only;
            replica.apply(
                    Commands.open(Commands.VOLUME, head),
                    Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
            long sizeBytes = 70L << 20;
            assertThat(apply(resizeTo(1, sizeBytes))).isEqualTo(ErrorCode.OK);
            byte[] data = Commands.filled(Commands.EXTENT_BYTES, 7);
            for (long at = 0; at < sizeBytes; at += data.length) {
                int block = (int) (at / Block.BYTES);
                apply(Commands.write(identity(block), at, data, false));
            }
            assertThat(apply(resizeTo(2, 1 << 20))).isEqualTo(ErrorCode.VOLUME_NOT_READY);
            VolumeState state = replica.machine.tables().volume(Commands.VOLUME).orElseThrow();
            assertThat(state.volume().sizeBytes()).isBetween(1L << 20, 20L << 20);
            assertThat(apply(resizeTo(2, 1 << 20))).isEqualTo(ErrorCode.OK);
            assertThat(apply(resizeTo(3, sizeBytes))).isEqualTo(ErrorCode.OK);
            StoredCount count = replica.machine.countStored();
            assertThat(count.step(Integer.MAX_VALUE)).isTrue();
            assertThat(count.shares().get(Commands.VOLUME).totalBytes()).isEqualTo(1L << 20);
        }
    }

    private static ByteBuf resizeTo(long version, long sizeBytes) {
        return Commands.order(
                new GroupOrder.ResizeVolume(Commands.PG, Commands.VOLUME, version, sizeBytes));
    }
}
