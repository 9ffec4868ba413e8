package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.reconcile.VolumeOrders;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Snapshots, rollbacks, clones and deletions in two placement groups, one of which hears of nothing
 * any more from some moment on, as the survivor of a group that lost its majority. Then both are
 * told of all volumes anew. The one that knew all has nothing changed; the other has the same heads
 * and snapshots, those that it knew as they were, and in none of them a block of a state that was
 * given up.
 */
@Tag("slow")
class MissedOrdersModelTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final Epoch EPOCH = new Epoch(5);
    private static final int EXTENT_BYTES = 64 << 10;
    private static final int BLOCKS_PER_EXTENT = EXTENT_BYTES / Block.BYTES;
    private static final long SIZE_BYTES = 4 << 20;
    private static final int STEPS = 120;

    @TempDir Path dir;
    private final Map<Long, Long> layerBelow = new HashMap<>();
    private Random random;
    private MetaState state;
    private Replica complete;
    private Replica behind;
    private boolean hears = true;

    static List<Long> seeds() {
        return Seeds.upTo(12);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aGroupThatMissedOrdersIsToldWhatThereIs(long seed) {
        random = new Random(seed);
        complete = new Replica(dir.resolve("complete"), StoreConfigs.unflushed());
        behind = new Replica(dir.resolve("behind"), StoreConfigs.unflushed());
        try {
            run();
        } finally {
            complete.close();
            behind.close();
        }
    }

    private void run() {
        state = MetaFixtures.after(MetaFixtures.form());
        log(
                TestRecords.createVolume(
                        "vm1", SIZE_BYTES, EXTENT_BYTES, MetaFixtures.slots(), 0, false));
        int cut = random.nextInt(STEPS);
        for (int step = 0; step < STEPS; step++) {
            if (step == cut) {
                hears = false;
            }
            change();
            follow();
        }
        Map<Long, Set<Integer>> known = contents(behind);
        Map<Long, Set<Integer>> all = contents(complete);
        hears = true;
        for (Volume volume : volumes()) {
            VolumeOrders.opening(volume, PG).forEach(this::tell);
        }
        assertThat(contents(complete)).as("nothing changes where all is known").isEqualTo(all);
        Map<Long, Set<Integer>> told = contents(behind);
        assertThat(told.keySet()).isEqualTo(all.keySet());
        told.forEach(
                (layer, blocks) -> {
                    assertThat(ancestors(layer)).as("below %d", layer).containsAll(blocks);
                    if (known.containsKey(layer) && !isHead(layer)) {
                        assertThat(blocks).as("snapshot %d", layer).isEqualTo(known.get(layer));
                    }
                });
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    /** Parents come before their clones. */
    private List<Volume> volumes() {
        return image().volumes().values().stream()
                .sorted(Comparator.comparing(Volume::id))
                .toList();
    }

    private boolean isHead(long layer) {
        return volumes().stream().anyMatch(v -> v.head().value() == layer);
    }

    private Optional<Long> log(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        state = transition.next();
        return Optional.of(transition.reply())
                .filter(reply -> reply.code() == ErrorCode.OK)
                .map(reply -> reply.id());
    }

    private void change() {
        Volume volume = volumes().get(random.nextInt(volumes().size()));
        List<Snapshot> snapshots = volume.snapshots().stream().filter(Snapshot::visible).toList();
        long head = volume.head().value();
        int what = random.nextInt(10);
        if (snapshots.isEmpty() || what < 3) {
            log(new SnapshotCommand.CreateSnapshot(volume.id(), "s" + head, 0, false))
                    .ifPresent(id -> layerBelow.put(headOf(volume.id()), head));
            return;
        }
        long snapshot = snapshots.get(random.nextInt(snapshots.size())).id();
        if (what < 5) {
            Optional<String> keepAs =
                    random.nextBoolean() ? Optional.of("k" + head) : Optional.empty();
            log(new SnapshotCommand.RollBack(volume.id(), snapshot, keepAs, 0))
                    .ifPresent(id -> layerBelow.put(headOf(volume.id()), snapshot));
        } else if (what < 8) {
            log(new SnapshotCommand.DeleteSnapshot(volume.id(), snapshot, 0));
        } else if (what == 8) {
            String name = "c" + image().version();
            log(TestRecords.cloneVolume(volume.id(), snapshot, false, name, SIZE_BYTES, 0))
                    .ifPresent(id -> layerBelow.put(headOf(new VolumeId(id)), snapshot));
        } else if (volume.origin().isPresent()) {
            log(new VolumeCommand.DeleteVolumeAndSnapshots(volume.id(), 0));
        }
    }

    private long headOf(VolumeId volume) {
        return image().volumes().get(volume).head().value();
    }

    /** What the meta leader orders, and one write to each head. */
    private void follow() {
        for (Volume volume : volumes()) {
            VolumeId id = volume.id();
            switch (volume.state()) {
                case CREATING -> {
                    VolumeOrders.opening(volume, PG).forEach(this::tell);
                    tell(new GroupOrder.Admit(PG, id, 1, List.of(EPOCH), List.of()));
                    log(new VolumeCommand.VolumeOpened(id));
                }
                case DELETING -> {
                    tell(new GroupOrder.DropVolume(PG, id));
                    log(new VolumeCommand.VolumeDropped(id));
                    continue;
                }
                default ->
                        volume.sealing()
                                .ifPresent(
                                        sealing -> {
                                            tell(GroupOrder.SealLayer.of(PG, id, sealing));
                                            log(
                                                    new SnapshotCommand.LayerSealed(
                                                            id, sealing.snapshot()));
                                        });
            }
            Volume now = image().volumes().get(id);
            List<Long> unneeded = image().unneededSnapshots(now);
            if (!unneeded.isEmpty()) {
                tell(VolumeOrders.keeping(now, unneeded).apply(PG));
                log(new SnapshotCommand.SnapshotsForgotten(id, unneeded));
            }
            write(complete, now);
            if (hears) {
                write(behind, now);
            }
        }
    }

    private void tell(GroupOrder order) {
        assertThat(complete.apply(Commands.order(order)).get(0).code())
                .as("%s", order)
                .isEqualTo(ErrorCode.OK);
        if (hears) {
            assertThat(behind.apply(Commands.order(order)).get(0).code())
                    .as("%s", order)
                    .isEqualTo(ErrorCode.OK);
        }
    }

    /** Every layer has one block of its own: the one of its number. */
    private static void write(Replica group, Volume volume) {
        LayerId head = volume.head();
        long offsetBytes = head.value() * Block.BYTES;
        Slot slot = Slot.ofExtent(offsetBytes / EXTENT_BYTES);
        WriteIdentity identity =
                new WriteIdentity(volume.id(), EPOCH, slot, head.value(), head.value(), head);
        group.apply(Commands.write(identity, offsetBytes, Commands.filled(Block.BYTES, 1), false));
    }

    /** The blocks that each head and each snapshot has, by the layer that names it. */
    private Map<Long, Set<Integer>> contents(Replica group) {
        Map<Long, Set<Integer>> contents = new HashMap<>();
        GroupTables tables = group.machine.tables();
        for (Volume volume : volumes()) {
            tables.volume(volume.id())
                    .ifPresent(
                            known -> {
                                contents.put(
                                        known.volume().head().value(),
                                        blocks(group, known.chain()));
                                known.snapshots()
                                        .forEach(
                                                (id, layer) ->
                                                        contents.put(
                                                                id,
                                                                blocks(
                                                                        group,
                                                                        tables.chainOf(layer))));
                            });
        }
        return contents;
    }

    private static Set<Integer> blocks(Replica group, List<LayerId> chain) {
        Set<Integer> present = new TreeSet<>();
        for (long first = 0; first < SIZE_BYTES / Block.BYTES; first += BLOCKS_PER_EXTENT) {
            BlocksRead read =
                    group.machine
                            .store()
                            .read(
                                    chain,
                                    BLOCKS_PER_EXTENT,
                                    first,
                                    BLOCKS_PER_EXTENT,
                                    ByteBufAllocator.DEFAULT);
            for (int i = 0; i < BLOCKS_PER_EXTENT; i++) {
                if ((read.present()[i / 64] >>> i & 1) != 0) {
                    present.add((int) first + i);
                }
            }
            read.data().release();
        }
        return present;
    }

    private Set<Integer> ancestors(long layer) {
        Set<Integer> all = new HashSet<>();
        for (Long next = layer; next != null; next = layerBelow.get(next)) {
            all.add(next.intValue());
        }
        return all;
    }
}
