package io.mirach.server.placement;

import static io.mirach.server.TestRecords.nodeOf;
import static io.mirach.server.TestRecords.replicaSetOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Layout;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Slot;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The real plan and map, with nodes that do at once what they are told. Only copies take time: some
 * end in each round.
 */
public final class SimulatedCluster {
    public final Map<UUID, Long> bytesOfGroup = new HashMap<>();
    public final Set<String> down = new HashSet<>();
    public final Set<UUID> failed = new HashSet<>();
    final Set<UUID> full = new HashSet<>();
    final Set<UUID> lagging = new HashSet<>();
    boolean backfillsStall;
    // Garbage fills each disk up to this part.
    double garbageUpTo;
    public long movedBytes;
    boolean isFilling;
    public int mostMovesAtOnce;

    private final Map<UUID, ClusterSight.Room> empty = new HashMap<>();
    private final List<StorageNode> founders = new ArrayList<>();
    private final Random random;
    private MetaState state = MetaState.EMPTY;
    private int drawn;

    public SimulatedCluster(long seed) {
        random = new Random(seed);
    }

    public ClusterImage image() {
        return state.image().orElseThrow();
    }

    public MetaState state() {
        return state;
    }

    public void log(MetaCommand command) {
        MetaTransition done = MetaTransition.apply(state, command);
        done.reply().orThrow();
        state = done.next();
    }

    /** Before or after {@link #form}. */
    public StorageNode add(String zone, String rack, String deviceClass, long... capacities) {
        String name =
                "node-"
                        + (1000
                                + state.image()
                                        .map(image -> image.nodes().size())
                                        .orElse(founders.size()));
        List<DataDir> dirs = new ArrayList<>();
        for (long bytes : capacities) {
            UUID id = newId();
            dirs.add(new DataDir(id, name + ":" + dirs.size()));
            empty.put(
                    id, new ClusterSight.Room(0, bytes, bytes, false, id.toString(), deviceClass));
        }
        StorageNode node = nodeOf(name, dirs, name + ":80", name + ":81", zone, rack, Map.of());
        if (state.image().isEmpty()) {
            founders.add(node);
        } else {
            log(new NodeCommand.AddNode(node, List.of()));
            log(new NodeCommand.NodeJoined(name, dirs));
        }
        return node;
    }

    private UUID newId() {
        return new UUID(random.nextLong(), drawn++);
    }

    public void form(Optional<Integer> groups) {
        Pool pool = Pool.first(Pool.DEFAULT_CLASS, groups);
        List<Replica> meta =
                ReplicaPlacement.metaMembers(founders, founders.get(0).name()).stream()
                        .map(node -> new Replica(node.name(), node.dataDirs().get(0).id()))
                        .toList();
        log(
                new NodeCommand.FormCluster(
                        newId(),
                        newId(),
                        replicaSetOf(1, meta),
                        founders,
                        named(ReplicaPlacement.first(founders, empty, Map.of(), pool)),
                        Optional.of(pool)));
        settle();
    }

    private List<NodeCommand.NewGroup> named(List<ReplicaPlacement.Choice> choices) {
        return choices.stream()
                .map(
                        choice ->
                                new NodeCommand.NewGroup(
                                        newId(), choice.replicas(), choice.preferredLeader()))
                .toList();
    }

    /** Each group holds so much, give or take a part. */
    public void fill(long bytes, double scatter) {
        image().placementGroups()
                .values()
                .forEach(
                        group ->
                                bytesOfGroup.put(
                                        group.raftGroupId(),
                                        (long)
                                                (bytes
                                                        * (1
                                                                + scatter
                                                                        * (2 * random.nextDouble()
                                                                                - 1)))));
    }

    /** Creates or changes a pool of four groups. */
    public void setPool(String name, int replicas, Pool.Domain domain) {
        log(
                new LayoutCommand.SetPool(
                        Layout.of(image()).pool(name),
                        new Pool(
                                name,
                                Pool.DEFAULT_CLASS,
                                replicas,
                                domain,
                                Optional.empty(),
                                Optional.of(4),
                                Optional.empty(),
                                Optional.empty())));
    }

    /** The slots of a volume of 1 TiB that spreads over the whole default pool. */
    public static List<PlacementGroupId> wideSlots(
            ClusterImage image, long turn, Function<PlacementGroup, SlotAssignment.Seen> seen) {
        var wish =
                new SlotAssignment.Wish(
                        Pool.DEFAULT, 1L << 40, Slot.COUNT, false, Optional.empty());
        return SlotAssignment.forNewVolume(image, wish, turn, Map.of(), seen);
    }

    void raise(int level) {
        var dirs = LevelCommand.dataDirs(image().nodes().values());
        log(new LevelCommand.Raising(level, dirs));
        log(new LevelCommand.Raised(level, dirs));
    }

    /** Takes a move of slots through all its phases. */
    void move(SlotChoice choice, SlotChoice.Pick pick) {
        VolumeId root = pick.root().id();
        log(
                new MoveCommand.BeginMove(
                        root,
                        choice.source(),
                        choice.target(),
                        pick.slotBits(),
                        choice.reason(),
                        0));
        for (SlotMove.Phase phase :
                List.of(SlotMove.Phase.COPYING, SlotMove.Phase.DECIDED, SlotMove.Phase.ENDING)) {
            log(MoveCommand.AdvanceMove.of(state.moves().underWay().get(root), phase));
        }
        log(MoveCommand.AdvanceMove.ending(state.moves().underWay().get(root), Optional.empty()));
    }

    public void drain(String node) {
        log(
                new NodeCommand.SetDuty(
                        node, NodeDuty.FULL, NodeDuty.FULL.with(NodeDuty.State.DRAINING)));
    }

    public long capacity(UUID dir) {
        return empty.get(dir).capacityBytes();
    }

    /** Of all data dirs. */
    public Map<UUID, Long> bytesOfDirs() {
        Map<UUID, Long> held = new HashMap<>();
        empty.keySet().forEach(dir -> held.put(dir, 0L));
        for (PlacementGroup group : image().placementGroups().values()) {
            group.replicaSet()
                    .replicas()
                    .forEach(
                            replica ->
                                    held.merge(
                                            replica.dataDir(),
                                            bytesOfGroup.getOrDefault(group.raftGroupId(), 0L),
                                            Long::sum));
        }
        return held;
    }

    public ClusterSight sight() {
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>();
        bytesOfDirs()
                .forEach(
                        (dir, live) -> {
                            long used = Math.max(live, (long) (garbageUpTo * capacity(dir)));
                            ClusterSight.Room was = empty.get(dir);
                            if (!failed.contains(dir)
                                    && !down.contains(
                                            image().nodeOfDataDir(dir).orElseThrow().name())) {
                                rooms.put(
                                        dir,
                                        new ClusterSight.Room(
                                                used,
                                                was.capacityBytes() - used,
                                                was.capacityBytes(),
                                                full.contains(dir),
                                                was.fileSystem(),
                                                was.deviceClass()));
                            }
                        });
        Map<PlacementGroupId, LeaderView> leaders = new HashMap<>();
        image().placementGroups()
                .forEach(
                        (id, group) ->
                                view(group.replicaSet(), group.preferredLeader(), rooms.keySet())
                                        .ifPresent(view -> leaders.put(id, view)));
        Set<String> up = new HashSet<>(image().nodes().keySet());
        up.removeAll(down);
        return new ClusterSight(
                leaders,
                view(image().metaReplicas(), image().metaGroupId(), rooms.keySet()),
                up,
                down,
                Set.of(),
                List.of(),
                rooms,
                Ranks.ALL_SOUND,
                new DiskSight(
                        failed, failed, Map.of(), Map.of(), bytesOfGroup, stalled(), isFilling),
                0);
    }

    private Set<ClusterSight.Held> stalled() {
        return lagging.stream()
                .filter(any -> backfillsStall)
                .flatMap(
                        dir ->
                                bytesOfGroup.keySet().stream()
                                        .map(group -> new ClusterSight.Held(dir, group)))
                .collect(Collectors.toSet());
    }

    private Optional<LeaderView> view(ReplicaSet set, UUID preferred, Set<UUID> serving) {
        List<UUID> voters = set.replicas().stream().map(Replica::dataDir).toList();
        Set<UUID> up = voters.stream().filter(serving::contains).collect(Collectors.toSet());
        Set<UUID> learners = set.move().map(move -> Set.of(move.to().dataDir())).orElse(Set.of());
        return voters.stream()
                .filter(dir -> up.contains(dir) && 2 * up.size() > voters.size())
                .min(
                        Comparator.<UUID, Boolean>comparing(dir -> !dir.equals(preferred))
                                .thenComparing(
                                        dir ->
                                                image().nodeOfDataDir(dir)
                                                        .orElseThrow()
                                                        .duty()
                                                        .state()))
                .map(
                        leader ->
                                new LeaderView(
                                        leader,
                                        up.stream()
                                                .filter(dir -> !lagging.contains(dir))
                                                .collect(Collectors.toSet()),
                                        0,
                                        new LeaderView.Members(
                                                Set.copyOf(voters),
                                                learners,
                                                Set.of(),
                                                Set.of(),
                                                up,
                                                1)));
    }

    public <S> List<S> planned(Class<S> kind) {
        return PlacementDriver.plan(image(), sight()).stream()
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }

    /** Takes the steps of one plan; returns whether there were any. */
    public boolean step() {
        Set<String> subjects = new HashSet<>();
        planned(Step.class).stream()
                .filter(step -> subjects.add(step.subject()))
                .forEach(step -> log(command(step)));
        mostMovesAtOnce = Math.max(mostMovesAtOnce, moves());
        return !subjects.isEmpty();
    }

    private MetaCommand command(Step step) {
        if (step instanceof GroupStep.MoveReplica s) {
            movedBytes += bytesOfGroup.getOrDefault(s.group().raftGroupId(), 0L);
            return new GroupCommand.MoveReplica(s.group().placementGroup(), s.version(), s.move());
        } else if (step instanceof GroupStep.CancelMove s) {
            return new GroupCommand.EndMove(s.group().placementGroup(), s.version(), false);
        } else if (step instanceof GroupStep.PreferLeader s) {
            return new GroupCommand.PreferLeader(s.group(), s.dataDir());
        } else if (step instanceof GroupStep.AddGroups s) {
            return new LayoutCommand.AddGroups(s.pool(), s.existing(), named(s.groups()));
        } else if (step instanceof GroupStep.CreateGroup s) {
            bytesOfGroup.put(s.group().raftGroupId(), 0L);
            return new GroupCommand.ActivateGroup(s.group().id());
        } else if (step instanceof GroupStep.ResizeMetaGroup s) {
            return new LayoutCommand.ResizeMetaGroup(s.version(), s.replicas());
        }
        throw new AssertionError("unexpected: " + step);
    }

    public int moves() {
        return (int) image().replicaSets().filter(set -> set.move().isPresent()).count();
    }

    /** Until nothing is planned or moves. */
    public void settle() {
        for (int round = 0; step() || moves() > 0; round++) {
            assertThat(round).as("rounds until it rests").isLessThan(5000);
            mayEnd(Optional.empty(), image().metaReplicas());
            image().placementGroups()
                    .forEach((id, group) -> mayEnd(Optional.of(id), group.replicaSet()));
        }
    }

    private void mayEnd(Optional<PlacementGroupId> group, ReplicaSet set) {
        if (set.move().isPresent() && random.nextBoolean()) {
            log(new GroupCommand.EndMove(group, set.version(), true));
        }
    }
}
