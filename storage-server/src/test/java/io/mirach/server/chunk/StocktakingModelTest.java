package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SizeOrder;
import io.mirach.model.Slot;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.HeldVolume;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.reconcile.VolumeOrders;
import io.mirach.server.recovery.Stocktaking;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Snapshots, rollbacks, clones, resizes and deletions in two placement groups. The map and each
 * group stop listening at moments of their own, also amid a change. Then the meta group is
 * recovered, takes stock, and tells both groups of all volumes anew.
 */
@Tag("slow")
class StocktakingModelTest {
    private static final List<PlacementGroupId> GROUPS =
            List.of(new PlacementGroupId(1), new PlacementGroupId(2));
    private static final Epoch EPOCH = new Epoch(5);
    private static final int EXTENT_BYTES = 1 << 20;
    private static final int BLOCKS_PER_EXTENT = EXTENT_BYTES / Block.BYTES;
    private static final int MOMENTS = 250;

    @TempDir Path dir;
    private final Map<PlacementGroupId, Replica> groups = new TreeMap<>();
    private final Map<PlacementGroupId, Integer> deafFrom = new HashMap<>();
    // The meta group's state at each moment so far.
    private final List<MetaState> history = new ArrayList<>();
    private Random random;
    private MetaState state;

    static List<Long> seeds() {
        return Seeds.upTo(12);
    }

    @AfterEach
    void close() {
        groups.values().forEach(Replica::close);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void theMapAdoptsTheNewestStateAndNoGroupLosesWhatItHeld(long seed) {
        random = new Random(seed);
        NodeCommand.FormCluster form = MetaFixtures.form();
        state =
                MetaFixtures.after(
                        new NodeCommand.FormCluster(
                                form.clusterId(),
                                form.metaGroupId(),
                                form.metaReplicas(),
                                form.nodes(),
                                form.placementGroups().subList(0, GROUPS.size()),
                                Optional.empty()));
        for (PlacementGroupId id : GROUPS) {
            groups.put(id, new Replica(dir.resolve(id.toString()), StoreConfigs.unflushed()));
            deafFrom.put(id, Math.min(MOMENTS, random.nextInt(2 * MOMENTS)));
        }
        while (history.size() <= MOMENTS) {
            change();
            follow();
            write();
            GROUPS.forEach(this::merge);
        }
        int mapMoment = random.nextInt(MOMENTS);
        PlacementGroupId ahead = Collections.max(GROUPS, Comparator.comparing(deafFrom::get));
        // A change takes less than 20 moments, and reaches the first group first.
        boolean knowsAll =
                deafFrom.get(ahead) > mapMoment + 20
                        && (ahead.value() == 1
                                || deafFrom.get(ahead) > deafFrom.get(GROUPS.get(0)) + 20);
        Map<PlacementGroupId, Map<Long, BitSet>> before = new HashMap<>();
        GROUPS.forEach(id -> before.put(id, contents(id)));
        Map<VolumeId, Long> sizes = sizes(ahead);
        deafFrom.clear();

        recover(history.get(mapMoment));

        for (PlacementGroupId id : GROUPS) {
            Map<Long, BitSet> after = contents(id);
            assertThat(after.keySet()).as("heads and snapshots of %s", id).isEqualTo(layersOfMap());
            after.forEach(
                    (layer, blocks) ->
                            assertThat(blocks)
                                    .as("%d in %s", layer, id)
                                    .isEqualTo(before.get(id).getOrDefault(layer, blocks)));
        }
        if (knowsAll) {
            assertThat(contents(ahead)).containsAllEntriesOf(before.get(ahead));
            assertThat(sizes(ahead)).containsAllEntriesOf(sizes);
        }
        for (HeldVolumes.Entry entry : HeldVolumes.of(tables(ahead), 0).volumes()) {
            Volume volume = image().volumes().get(entry.volume());
            assertThat(entry.held().sizeBytes()).isEqualTo(volume.sizeBytes());
            assertThat(tables(ahead).volume(volume.id()).orElseThrow().checkReader(EPOCH))
                    .isEqualTo(ErrorCode.FENCED);
            if (knowsAll) {
                entry.held()
                        .restsOn()
                        .forEach(
                                (layer, below) ->
                                        assertThat(
                                                        (layer == volume.head().value()
                                                                        ? volume.tree().underHead()
                                                                        : volume.tree()
                                                                                .under(layer))
                                                                .orElse(HeldVolume.NOTHING))
                                                .as("below %d", layer)
                                                .isEqualTo(below));
            }
        }
        for (int step = 0; step < 10; step++) {
            change();
            follow();
        }
    }

    private void recover(MetaState survivor) {
        ClusterImage old = survivor.image().orElseThrow();
        state =
                new MetaRebuild(
                                MetaGeneration.next(old.metaGroupId(), old.version(), 0),
                                old.metaReplicas().replicas().get(0),
                                old.topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.local("root", "node-1"), "", "", "", 0),
                                Optional.empty())
                        .applyTo(survivor, Assertions::fail);
        new Stocktaking(
                        query ->
                                CompletableFuture.completedFuture(
                                        HeldVolumes.of(tables(query.group()), query.after())),
                        command -> {
                            log(command).orThrow();
                            MetaState once = state;
                            MetaReply again = log(command);
                            assertThat(image().volumes())
                                    .isEqualTo(once.image().orElseThrow().volumes());
                            assertThat(state.recovery()).isEqualTo(once.recovery());
                            return CompletableFuture.completedFuture(again);
                        },
                        order -> CompletableFuture.failedFuture(new AssertionError(order)))
                .take(state)
                .join();
        follow();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private GroupTables tables(PlacementGroupId id) {
        return groups.get(id).machine.tables();
    }

    private List<Volume> volumes() {
        return image().volumes().values().stream()
                .sorted(Comparator.comparing(Volume::id))
                .toList();
    }

    private MetaReply log(MetaCommand command) {
        MetaTransition transition =
                MetaTransition.apply(
                        state, MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command)));
        state = transition.next();
        history.add(state);
        return transition.reply();
    }

    private void change() {
        String name = "n" + history.size();
        int what = random.nextInt(16);
        if (volumes().isEmpty() || what == 0) {
            log(
                    TestRecords.createVolume(
                            name,
                            4 << 20,
                            EXTENT_BYTES,
                            IntStream.range(0, Slot.COUNT)
                                    .mapToObj(slot -> GROUPS.get(slot % 2))
                                    .toList(),
                            0,
                            false));
            return;
        }
        Volume volume = volumes().get(random.nextInt(1 + random.nextInt(volumes().size())));
        VolumeId id = volume.id();
        long snapshot =
                volume.snapshots().isEmpty()
                        ? 0
                        : volume.snapshots().get(random.nextInt(volume.snapshots().size())).id();
        log(
                switch (what) {
                    case 1, 2, 3 ->
                            new SnapshotCommand.RollBack(
                                    id,
                                    snapshot,
                                    Optional.of(name).filter(any -> random.nextBoolean()),
                                    0);
                    case 4, 5, 6 -> new SnapshotCommand.DeleteSnapshot(id, snapshot, 0);
                    case 7 ->
                            TestRecords.cloneVolume(
                                    id, snapshot, false, name, volume.sizeBytes(), 0);
                    case 8 ->
                            new VolumeCommand.ResizeVolume(
                                    id, (3L + random.nextInt(4)) << 20, true, false);
                    case 9 -> new VolumeCommand.DeleteVolumeAndSnapshots(id, 0);
                    case 10 ->
                            new VolumeCommand.FlattenVolume(
                                    volumes().get(volumes().size() - 1).id());
                    default -> new SnapshotCommand.CreateSnapshot(id, name, 0, false);
                });
    }

    /** What the meta leader orders. */
    private void follow() {
        for (Volume volume : volumes()) {
            VolumeId id = volume.id();
            if (volume.state() == Volume.State.DELETING) {
                drop(id);
                continue;
            }
            if (volume.state() == Volume.State.CREATING) {
                GROUPS.forEach(group -> VolumeOrders.opening(volume, group).forEach(this::tell));
                VolumeAccess access = image().accessTo(id);
                tellAll(
                        group ->
                                new GroupOrder.Admit(
                                        group,
                                        id,
                                        Math.max(1, access.admissionVersion()),
                                        access.admitted() ? List.of(EPOCH) : List.of(),
                                        List.of()));
                log(new VolumeCommand.VolumeOpened(id));
            }
            volume.sealing()
                    .ifPresent(
                            seal -> {
                                tellAll(group -> GroupOrder.SealLayer.of(group, id, seal));
                                log(new SnapshotCommand.LayerSealed(id, seal.snapshot()));
                            });
            SizeOrder size = volume.lifecycle().size();
            size.pendingBytes()
                    .ifPresent(
                            bytes -> {
                                tellAll(
                                        group ->
                                                new GroupOrder.ResizeVolume(
                                                        group, id, size.version(), bytes));
                                log(new VolumeCommand.VolumeResized(id, size.version()));
                            });
            volume.origin()
                    .filter(Origin::flattens)
                    .ifPresent(
                            origin -> {
                                tellAll(group -> new GroupOrder.Flatten(group, id));
                                log(new VolumeCommand.VolumeFlattened(id, origin.snapshot()));
                            });
        }
        for (Volume volume : volumes()) {
            List<Long> unneeded = image().unneededSnapshots(volume);
            if (!unneeded.isEmpty()) {
                tellAll(VolumeOrders.keeping(volume, unneeded));
                log(new SnapshotCommand.SnapshotsForgotten(volume.id(), unneeded));
            }
        }
    }

    /** A group that was behind may have clones of it, which MissedDeletions frees. */
    private void drop(VolumeId id) {
        for (PlacementGroupId group : GROUPS) {
            tables(group).descent(id).stream()
                    .sorted()
                    .filter(
                            clone ->
                                    !clone.equals(id)
                                            && image().volumes()
                                                    .find(clone)
                                                    .flatMap(Volume::origin)
                                                    .isEmpty())
                    .forEach(clone -> tell(new GroupOrder.Flatten(group, clone)));
            tell(new GroupOrder.DropVolume(group, id));
        }
        log(new VolumeCommand.VolumeDropped(id));
    }

    private boolean hears(PlacementGroupId group) {
        return history.size() < deafFrom.getOrDefault(group, Integer.MAX_VALUE);
    }

    private void tellAll(Function<PlacementGroupId, GroupOrder> order) {
        GROUPS.stream().map(order).forEach(this::tell);
    }

    private void tell(GroupOrder order) {
        history.add(state);
        if (hears(order.placementGroup())) {
            Replica group = groups.get(order.placementGroup());
            ErrorCode code = group.apply(Commands.order(order)).get(0).code();
            for (int tries = 0; code == ErrorCode.VOLUME_NOT_READY && tries < 100; tries++) {
                merge(order.placementGroup());
                code = group.apply(Commands.order(order)).get(0).code();
            }
            assertThat(code).as("%s", order).isEqualTo(ErrorCode.OK);
        }
    }

    /** Some steps, so that merges are under way at any moment. */
    private void merge(PlacementGroupId id) {
        Replica group = groups.get(id);
        MergePlan plan = new MergePlan(() -> 0);
        for (int step = random.nextInt(5); step > 0; step--) {
            for (LayerId layer : plan.candidates(tables(id))) {
                plan.next(tables(id), group.machine.store(), true, layer)
                        .flatMap(MergePlan.Step::command)
                        .ifPresent(group::apply);
            }
        }
    }

    /** Each head gets the block of its number, in each group's first extent. */
    private void write() {
        for (Volume volume : volumes()) {
            for (PlacementGroupId id : GROUPS) {
                if (hears(id)) {
                    long head = volume.head().value();
                    long extent = GROUPS.indexOf(id);
                    groups.get(id)
                            .apply(
                                    Commands.write(
                                            new WriteIdentity(
                                                    volume.id(),
                                                    EPOCH,
                                                    Slot.ofExtent(extent),
                                                    head,
                                                    head,
                                                    volume.head()),
                                            extent * EXTENT_BYTES + head * Block.BYTES,
                                            Commands.filled(Block.BYTES, 1),
                                            false));
                }
            }
        }
    }

    private Set<Long> layersOfMap() {
        return volumes().stream()
                .flatMap(
                        volume ->
                                Stream.concat(
                                        Stream.of(volume.head().value()),
                                        volume.snapshots().stream().map(Snapshot::id)))
                .collect(Collectors.toSet());
    }

    private Map<VolumeId, Long> sizes(PlacementGroupId id) {
        return tables(id).volumes().stream()
                .map(VolumeState::volume)
                .collect(Collectors.toMap(VolumeRecord::volume, VolumeRecord::sizeBytes));
    }

    /** The blocks of each head and snapshot. */
    private Map<Long, BitSet> contents(PlacementGroupId id) {
        Map<Long, BitSet> contents = new HashMap<>();
        for (VolumeState volume : tables(id).volumes()) {
            Map<Long, LayerId> named = volume.snapshots();
            named.put(volume.volume().head().value(), volume.volume().head());
            named.forEach(
                    (name, layer) -> {
                        BlocksRead read =
                                groups.get(id)
                                        .machine
                                        .store()
                                        .read(
                                                tables(id).chainOf(layer),
                                                BLOCKS_PER_EXTENT,
                                                (long) GROUPS.indexOf(id) * BLOCKS_PER_EXTENT,
                                                BLOCKS_PER_EXTENT,
                                                ByteBufAllocator.DEFAULT);
                        contents.put(name, BitSet.valueOf(read.present()));
                        read.data().release();
                    });
        }
        return contents;
    }
}
