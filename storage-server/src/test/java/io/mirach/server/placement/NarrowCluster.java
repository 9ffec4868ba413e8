package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Volumes of any width and content in a {@link SimulatedCluster}, with disks of 1 TiB. */
@NullMarked
final class NarrowCluster {
    static final long DISK = 1L << 40;

    final SimulatedCluster cluster;
    private final Map<VolumeId, Long> bytesPerSlot = new HashMap<>();

    NarrowCluster(long seed, int nodes, int disksPerNode, int level) {
        cluster = new SimulatedCluster(seed);
        add(nodes, disksPerNode);
        cluster.form(Optional.empty());
        cluster.raise(level);
        cluster.settle();
    }

    NarrowCluster(int nodes) {
        this(1, nodes, 1, ClusterLevel.NEWEST);
    }

    void add(int nodes, int disksPerNode) {
        for (int i = 0; i < nodes; i++) {
            cluster.add(
                    "",
                    "",
                    Pool.DEFAULT_CLASS,
                    Collections.nCopies(disksPerNode, DISK).stream()
                            .mapToLong(Long::longValue)
                            .toArray());
        }
    }

    List<PlacementGroupId> slotsFor(long sizeBytes, int width, Optional<String> near) {
        var wish = new SlotAssignment.Wish(Pool.DEFAULT, sizeBytes, width, true, near);
        return SlotAssignment.forNewVolume(
                cluster.image(),
                wish,
                0,
                Map.of(),
                group -> new SlotAssignment.Seen(0, bytesOf(group.id()), 0.5));
    }

    VolumeId create(long sizeBytes, long liveBytes, List<PlacementGroupId> slots) {
        String name = "v" + cluster.image().volumes().size();
        cluster.log(
                TestRecords.createVolume(
                        name, sizeBytes, Volume.DEFAULT_EXTENT_BYTES, slots, 0, false));
        VolumeId id = opened(name);
        bytesPerSlot.put(id, liveBytes / Slot.COUNT);
        return id;
    }

    /** A full volume in one group. */
    VolumeId createIn(int group, long bytes) {
        return create(bytes, bytes, Collections.nCopies(Slot.COUNT, new PlacementGroupId(group)));
    }

    private VolumeId opened(String name) {
        VolumeId id = cluster.image().volumeNamed(name).orElseThrow().id();
        cluster.log(new VolumeCommand.VolumeOpened(id));
        return id;
    }

    void addClones(VolumeId image, int count) {
        if (volume(image).snapshots().isEmpty()) {
            cluster.log(new SnapshotCommand.CreateSnapshot(image, "gold", 0, false));
            cluster.log(
                    new SnapshotCommand.LayerSealed(image, volume(image).snapshots().get(0).id()));
        }
        for (int i = 0; i < count; i++) {
            String name = "c" + cluster.image().volumes().size();
            cluster.log(
                    new VolumeCommand.CloneVolume(
                            image,
                            volume(image).snapshots().get(0).id(),
                            false,
                            name,
                            volume(image).sizeBytes(),
                            0,
                            Optional.empty()));
            opened(name);
        }
    }

    void setStripes(VolumeId id, int stripes) {
        cluster.log(
                new VolumeCommand.SetOptions(
                        id, VolumeOptions.Change.NONE.with(VolumeOption.STRIPES, stripes)));
    }

    void setStripes(String pool, int stripes) {
        Optional<Pool> before = Layout.of(cluster.image()).pool(pool);
        cluster.log(
                new LayoutCommand.SetPool(
                        before,
                        PoolSettings.NONE.withStripes(stripes).applyTo(before.orElseThrow())));
    }

    Volume volume(VolumeId id) {
        return cluster.image().volumes().find(id).orElseThrow();
    }

    PlacementGroup group(PlacementGroupId id) {
        return cluster.image().placementGroups().get(id);
    }

    Map<PlacementGroupId, Integer> slotsByGroup(VolumeId id) {
        return SlotBits.counts(volume(id));
    }

    Map<UUID, Integer> slotsByDisk(List<PlacementGroupId> slots) {
        Map<UUID, Integer> counts = new HashMap<>();
        slots.forEach(
                id ->
                        group(id)
                                .replicaSet()
                                .replicas()
                                .forEach(
                                        replica ->
                                                counts.merge(replica.dataDir(), 1, Integer::sum)));
        return counts;
    }

    long bytesOf(PlacementGroupId group) {
        return familiesIn(group).stream().mapToLong(SlotChoice.Family::bytes).sum();
    }

    /** As a group surveys them. */
    private List<SlotChoice.Family> familiesIn(PlacementGroupId group) {
        return bytesPerSlot.keySet().stream()
                .filter(id -> volume(id).slots().contains(group))
                .sorted()
                .map(
                        id ->
                                new SlotChoice.Family(
                                        id,
                                        volume(id).slots().stream()
                                                .map(
                                                        each ->
                                                                each.equals(group)
                                                                        ? bytesPerSlot.get(id)
                                                                        : 0L)
                                                .toList(),
                                        false))
                .sorted(Comparator.comparingLong(SlotChoice.Family::bytes).reversed())
                .toList();
    }

    /** Moves replicas and slots until the plans rest. Returns the number of moves of slots. */
    int settle() {
        Set<PlacementGroupId> settled = new HashSet<>();
        int moves = 0;
        for (int round = 0; ; round++) {
            assertThat(round).as("rounds until it rests").isLessThan(300);
            cluster.image()
                    .placementGroups()
                    .values()
                    .forEach(
                            group ->
                                    cluster.bytesOfGroup.put(
                                            group.raftGroupId(), bytesOf(group.id())));
            cluster.settle();
            List<SlotChoice> choices =
                    new SlotPlan(cluster.state(), cluster.sight(), root -> true)
                            .choices(settled::contains);
            if (choices.isEmpty()) {
                return moves;
            }
            for (SlotChoice choice : choices) {
                List<SlotChoice.Family> families =
                        familiesIn(choice.source()).stream()
                                .filter(
                                        each ->
                                                choice.root()
                                                        .orElse(each.root())
                                                        .equals(each.root()))
                                .toList();
                List<SlotChoice.Pick> picks =
                        choice.picks(
                                cluster.state(),
                                families,
                                bytesOf(choice.source()),
                                bytesOf(choice.target()),
                                0);
                if (picks.isEmpty()) {
                    settled.add(choice.source());
                } else {
                    cluster.move(choice, picks.get(0));
                    settled.clear();
                    moves++;
                }
            }
        }
    }
}
