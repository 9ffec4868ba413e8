package io.mirach.server.simulation;

import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.SimulatedChunks;
import io.mirach.server.chunk.VolumeState;
import io.mirach.server.metadata.HeldVolume;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.World;
import io.mirach.server.store.copy.SimulatedExports;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.SlotState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Says what keeps a cluster from being at rest: all repaired, all orders done, all groups equal to
 * the map.
 */
final class Rest {
    private final SimulatedCluster cluster;
    private final ClusterImage map;
    private final List<String> unfinished = new ArrayList<>();

    private Rest(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.map = cluster.map();
    }

    static List<String> unfinished(SimulatedCluster cluster) {
        Rest rest = new Rest(cluster);
        rest.look();
        return rest.unfinished;
    }

    static boolean isBusy(Volume volume) {
        return volume.state() != Volume.State.AVAILABLE
                || volume.sealing().isPresent()
                || volume.lifecycle().size().pendingBytes().isPresent();
    }

    /** Of a volume that is being deleted, some groups may have dropped all. */
    static boolean isReady(Volume volume, long snapshot) {
        return volume.state() != Volume.State.DELETING
                && volume.snapshot(snapshot)
                        .filter(found -> found.state() == Snapshot.State.READY)
                        .isPresent();
    }

    static boolean awaitsMoves(MetaState state) {
        ClusterImage map = state.image().orElseThrow();
        return map.volumes().striped().anyMatch(volume -> !hasItsStripes(map, volume))
                || !state.moves().poolChanges().isEmpty()
                || !state.moves().retirement().groups().isEmpty();
    }

    /** What groups have of volumes beyond their slots. After a recovery that stays for minutes. */
    static List<String> leftovers(SimulatedCluster cluster) {
        List<String> found = new ArrayList<>();
        for (PlacementGroup group : cluster.map().placementGroups().values()) {
            for (ReplicatedStateMachine<?> machine :
                    cluster.raft
                            .group(group.raftGroupId())
                            .map(log -> log.machines().values())
                            .orElse(List.of())) {
                ChunkStateMachine chunks = (ChunkStateMachine) machine;
                for (Volume volume : cluster.map().volumes().values()) {
                    long slotBits = SlotBits.in(volume, group.id());
                    chunks.tables()
                            .volume(volume.id())
                            .map(VolumeState::volume)
                            .filter(
                                    held ->
                                            held.slotBits() != slotBits
                                                    || held.slots().phase()
                                                            != (slotBits == 0
                                                                    ? SlotState.Phase.GONE
                                                                    : SlotState.Phase.SETTLED)
                                                    || !held.servesAll(
                                                            SimulatedChunks.heldSlots(
                                                                    chunks, held)))
                            .ifPresent(
                                    held ->
                                            found.add(
                                                    group.id()
                                                            + " has blocks in the slots "
                                                            + SimulatedChunks.heldSlots(
                                                                    chunks, held)
                                                            + " of "
                                                            + held));
                }
            }
        }
        return found;
    }

    private void require(boolean holds, String otherwise, Object subject) {
        if (!holds) {
            unfinished.add(otherwise + ": " + subject);
        }
    }

    private void look() {
        require(
                cluster.model.state().recovery().filter(MetaRecovery::awaitsCheck).isEmpty(),
                "a recovery has not ended",
                cluster.model.state().recovery());
        for (SimulatedNode node : cluster.serving()) {
            require(
                    node.trust().equals(cluster.model.state().security().map(Security::trust)),
                    "a node lacks the newest trust",
                    node.name());
            require(
                    cluster.model.state().events().valueOf("node/" + node.name()).equals("UP"),
                    "the event history does not show a node as up",
                    node.name());
            NodeDuty duty = map.nodes().get(node.name()).duty();
            require(
                    duty.state() == NodeDuty.State.IN_SERVICE
                            && node.disks().stream().noneMatch(duty::drains),
                    node.name() + " is not in service",
                    duty);
        }
        lookAt("the meta group", map.metaGroupId(), map.metaReplicas(), Pool.DEFAULT_REPLICAS);
        for (PlacementGroup group : map.placementGroups().values()) {
            require(
                    group.state() == PlacementGroup.State.ACTIVE,
                    group.id() + " is not active",
                    group.state());
            require(
                    group.replicaSet().replicas().stream()
                            .map(Replica::dataDir)
                            .noneMatch(Proofs.of(group)::unproven),
                    "a replica is unproven",
                    group.id());
            lookAt(
                    group.id().toString(),
                    group.raftGroupId(),
                    group.replicaSet(),
                    Layout.of(map).poolOf(group).replicas());
        }
        for (Volume volume : map.volumes().values()) {
            require(
                    !isBusy(volume) && volume.origin().filter(Origin::flattens).isEmpty(),
                    "an order is under way",
                    volume.name() + " " + volume.state());
            require(
                    map.accessTo(volume.id()).admitted(),
                    "an admission is under way",
                    volume.name());
        }
        map.volumes()
                .striped()
                .forEach(
                        volume ->
                                require(
                                        hasItsStripes(map, volume),
                                        volume.name() + " lacks its stripes",
                                        SlotBits.counts(volume)));
        SlotMoves moves = cluster.model.state().moves();
        require(
                moves.underWay().isEmpty() && !awaitsMoves(cluster.model.state()),
                "slots are moving",
                moves);
        moves.retirement()
                .removed()
                .forEach(
                        (id, name) ->
                                require(
                                        cluster.raft
                                                .group(id)
                                                .filter(group -> !group.machines().isEmpty())
                                                .isEmpty(),
                                        "a removed group has replicas",
                                        name));
        require(!cluster.disks.haveDamage(), "blocks are still damaged", "on some disk");
        if (unfinished.isEmpty()) {
            map.placementGroups().values().forEach(this::compareWithMap);
        }
    }

    private static boolean hasItsStripes(ClusterImage map, Volume volume) {
        long groups =
                map.placementGroups().values().stream()
                        .filter(group -> group.poolName().equals(map.poolOf(volume)))
                        .count();
        Volume root = volume;
        while (root.origin().isPresent()) {
            root = map.volumes().get(root.origin().get().volume());
        }
        if (!root.project().equals(volume.project())) {
            return true;
        }
        long width = Math.min(volume.stripes(), groups);
        Collection<Integer> slots = SlotBits.counts(volume).values();
        return slots.size() >= width
                && Collections.max(slots) <= Math.ceil(Slot.COUNT * 4.0 / 3 / width);
    }

    private void lookAt(String name, UUID raftGroup, ReplicaSet set, int wanted) {
        Set<UUID> dirs = set.replicas().stream().map(Replica::dataDir).collect(Collectors.toSet());
        require(
                set.move().isEmpty()
                        && cluster.soundDisks().containsAll(dirs)
                        && set.replicas().stream().map(Replica::node).distinct().count() >= wanted,
                name + " is not repaired",
                set);
        cluster.raft
                .group(raftGroup)
                .ifPresent(
                        group -> {
                            require(
                                    group.members().equals(new Members(dirs, Set.of(), false)),
                                    name + " has other members than in the map",
                                    group.members());
                            require(
                                    group.machines().keySet().equals(dirs),
                                    name + " has other replicas than in the map",
                                    group.machines().keySet());
                            group.machines()
                                    .forEach(
                                            (dir, machine) ->
                                                    require(
                                                            machine.appliedPosition().index()
                                                                    == group.lastIndex(),
                                                            "a replica of " + name + " lags",
                                                            dir));
                        });
    }

    private static Collection<ReplicatedStateMachine<?>> machines(
            SimulatedCluster cluster, UUID raftGroup) {
        return cluster.raft.group(raftGroup).orElseThrow().machines().values();
    }

    private void compareWithMap(PlacementGroup group) {
        for (ReplicatedStateMachine<?> machine : machines(cluster, group.raftGroupId())) {
            Map<VolumeId, HeldVolume> held = SimulatedChunks.volumesOf((ChunkStateMachine) machine);
            // Leftovers may stay for minutes, so the run waits for them only once.
            require(
                    held.isEmpty() || !map.volumes().isEmpty(),
                    group.id() + " holds deleted volumes",
                    held.keySet());
            for (Volume volume : map.volumes().values()) {
                HeldVolume found = held.get(volume.id());
                long slotBits = SlotBits.in(volume, group.id());
                require(
                        slotBits == 0
                                || ((ChunkStateMachine) machine)
                                        .tables()
                                        .volume(volume.id())
                                        .filter(state -> state.volume().slotBits() == slotBits)
                                        .isPresent(),
                        group.id() + " serves other slots than the map says",
                        volume.name());
                Set<Long> layers =
                        Stream.concat(
                                        Stream.of(volume.head().value()),
                                        volume.snapshots().stream().map(Snapshot::id))
                                .collect(Collectors.toSet());
                require(
                        !volume.slots().contains(group.id())
                                || (found != null
                                        && found.sizeBytes() == volume.sizeBytes()
                                        && found.restsOn().keySet().equals(layers)),
                        group.id()
                                + " differs from the map, where "
                                + volume.name()
                                + " has the layers "
                                + layers,
                        found);
            }
        }
    }

    /** At rest, the replicas of each group hold the same. */
    static void compareReplicas(SimulatedCluster cluster) {
        ClusterImage map = cluster.map();
        Stream.concat(
                        Stream.of(map.metaGroupId()),
                        map.placementGroups().values().stream().map(PlacementGroup::raftGroupId))
                .forEach(
                        group ->
                                cluster.world.check(
                                        machines(cluster, group).stream()
                                                        .map(
                                                                machine ->
                                                                        content(
                                                                                cluster.world,
                                                                                machine))
                                                        .distinct()
                                                        .count()
                                                == 1,
                                        () -> "the replicas of " + group + " differ"));
    }

    /**
     * @throws DamagedBlockException if it has one
     */
    static Object content(World world, ReplicatedStateMachine<?> machine) {
        if (machine instanceof MetadataStateMachine meta) {
            return meta.export().state();
        }
        CRC32C digest = new CRC32C();
        ChunkStateMachine chunks = (ChunkStateMachine) machine;
        try (StateExport state = chunks.export()) {
            for (long layer : SimulatedExports.layersWithPlaces(state)) {
                world.check(
                        chunks.hasLayer(new LayerId(layer)),
                        () ->
                                "the deleted layer "
                                        + layer
                                        + " has blocks in segments of "
                                        + chunks.groupId());
            }
            StateDigests.forEachPage(
                    state, () -> 1 << 20, page -> digest.update(page.entries().nioBuffer()));
        }
        return digest.getValue();
    }
}
