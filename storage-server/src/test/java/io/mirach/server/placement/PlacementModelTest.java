package io.mirach.server.placement;

import static io.mirach.server.TestRecords.nodeOf;
import static io.mirach.server.TestRecords.replicaSetOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.NodeCommand;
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
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plans against a model of the cluster: nodes come, go, lose their disks and are drained, replicas
 * spoil, at random and at most one of them at a time, while steps are taken late, twice, or not at
 * all, on sights that are old.
 */
@Tag("slow")
class PlacementModelTest {
    private static final int ROUNDS = 400;

    private final Map<UUID, RaftGroupModel> groups = new HashMap<>();
    private final Set<String> down = new TreeSet<>();
    private final DisksModel disks = new DisksModel(this::image, this::log);
    private boolean singleDisks;
    private MetaState state;
    private Random random;
    private int drawn = 100;
    private long nowMs;

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private void log(MetaCommand command) {
        // As in the cluster a refusal changes nothing, and the plan is made anew.
        state = MetaTransition.apply(state, command).next();
    }

    private void form(int nodes, int groupCount) {
        List<StorageNode> all = new ArrayList<>();
        for (int i = 1; i <= nodes; i++) {
            all.add(node("node-" + i, i % 4));
        }
        List<NodeCommand.NewGroup> placed =
                ReplicaPlacementTest.place(all, groupCount).stream()
                        .map(
                                choice ->
                                        new NodeCommand.NewGroup(
                                                new UUID(3, drawn++),
                                                choice.replicas(),
                                                choice.preferredLeader()))
                        .toList();
        List<Replica> meta = placed.get(0).replicas();
        state = MetaState.EMPTY;
        log(
                new NodeCommand.FormCluster(
                        MetaFixtures.CLUSTER,
                        MetaFixtures.META_GROUP,
                        replicaSetOf(1, meta),
                        all,
                        placed,
                        Optional.empty()));
        for (PlacementGroup group : image().placementGroups().values()) {
            log(new GroupCommand.ActivateGroup(group.id()));
            open(group.raftGroupId(), group.replicaSet());
        }
        open(MetaFixtures.META_GROUP, image().metaReplicas());
    }

    private void open(UUID raftGroupId, ReplicaSet set) {
        groups.put(raftGroupId, new RaftGroupModel(set, this::isUp, random));
    }

    private StorageNode node(String name, int rack) {
        List<DataDir> dirs = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            dirs.add(new DataDir(new UUID(4, drawn++), name + ":" + i));
        }
        return nodeOf(name, dirs, name + ":8", name + ":9", "", "rack-" + rack, Map.of());
    }

    private boolean isUp(UUID dir) {
        return !disks.failed.contains(dir)
                && image().nodeOfDataDir(dir).filter(n -> !down.contains(n.name())).isPresent();
    }

    // ---- what the meta leader sees ----

    private ClusterSight sight() {
        Map<PlacementGroupId, LeaderView> leaders = new HashMap<>();
        for (PlacementGroup group : image().placementGroups().values()) {
            view(group.raftGroupId()).ifPresent(view -> leaders.put(group.id(), view));
        }
        Set<String> up = new HashSet<>(image().nodes().keySet());
        up.removeAll(down);
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>();
        Set<String> arrived = new HashSet<>();
        for (StorageNode node : image().nodes().values()) {
            if (up.contains(node.name())) {
                node.dataDirs().stream()
                        .map(DataDir::id)
                        .filter(this::isUp)
                        .forEach(dir -> rooms.put(dir, DisksModel.emptyRoom(dir)));
                arrived.add(node.name());
            }
        }
        List<ClusterSight.Held> held = new ArrayList<>();
        groups.forEach(
                (id, raft) ->
                        raft.bornAt.keySet().stream()
                                .filter(this::isUp)
                                .forEach(dir -> held.add(new ClusterSight.Held(dir, id))));
        return new ClusterSight(
                leaders,
                view(MetaFixtures.META_GROUP),
                up,
                down,
                arrived,
                held,
                rooms,
                Ranks.ALL_SOUND,
                new DiskSight(
                        disks.failed,
                        disks.failed,
                        Map.of(),
                        Map.of(),
                        groups.keySet().stream().collect(Collectors.toMap(id -> id, id -> 0L)),
                        Set.of(),
                        false),
                nowMs);
    }

    private Optional<LeaderView> view(UUID raftGroupId) {
        Set<UUID> up =
                image().nodes().values().stream()
                        .flatMap(n -> n.dataDirs().stream())
                        .map(DataDir::id)
                        .filter(this::isUp)
                        .collect(Collectors.toSet());
        return groups.get(raftGroupId).view(up);
    }

    // ---- what nodes do ----

    private Set<UUID> known(Set<UUID> dirs, UUID... without) {
        Set<UUID> known = new TreeSet<>(dirs);
        known.removeAll(List.of(without));
        known.removeIf(dir -> image().nodeOfDataDir(dir).isEmpty());
        return known;
    }

    private void take(Step step) {
        if (step instanceof GroupStep.MoveReplica s) {
            log(new GroupCommand.MoveReplica(s.group().placementGroup(), s.version(), s.move()));
        } else if (step instanceof GroupStep.FinishMove s) {
            log(new GroupCommand.EndMove(s.group().placementGroup(), s.version(), true));
        } else if (step instanceof GroupStep.PreferLeader s) {
            log(new GroupCommand.PreferLeader(s.group(), s.dataDir()));
        } else if (step instanceof GroupStep.ResizeMetaGroup s) {
            log(new LayoutCommand.ResizeMetaGroup(s.version(), s.replicas()));
        } else if (step instanceof GroupStep.AdmitNode s) {
            log(new NodeCommand.NodeJoined(s.node().name(), s.node().dataDirs()));
        } else if (step instanceof GroupStep.RebuildReplica s) {
            rebuild(s);
        } else if (step instanceof GroupStep.PromoteReplica s) {
            if (groups.get(s.group().raftGroupId()).spoiled.contains(s.dataDir())) {
                return; // It is not proven to hold what the leader holds.
            }
            if (!groups.get(s.group().raftGroupId()).learners.contains(s.dataDir())) {
                return; // Its node gives a vote only to a learner.
            }
            Set<UUID> voters = known(s.members().voters());
            voters.add(s.dataDir());
            s.insteadOf().ifPresent(voters::remove);
            groups.get(s.group().raftGroupId())
                    .change(
                            s.members().voters(),
                            voters,
                            known(s.members().learners(), s.dataDir()));
        } else if (step instanceof GroupStep.DismissReplica s) {
            groups.get(s.group().raftGroupId())
                    .change(
                            s.members().voters(),
                            known(s.members().voters(), s.dataDir()),
                            known(s.members().learners(), s.dataDir()));
        } else if (step instanceof GroupStep.CancelMove s) {
            boolean done =
                    groups.get(s.group().raftGroupId())
                            .change(
                                    s.members().voters(),
                                    known(s.members().voters()),
                                    known(s.members().learners(), s.dataDir()));
            if (done) {
                log(new GroupCommand.EndMove(s.group().placementGroup(), s.version(), false));
            }
        } else if (step instanceof GroupStep.RemoveReplica s) {
            remove(s);
        } else if (step instanceof GroupStep.MoveLeader s) {
            RaftGroupModel raft = groups.get(s.group().raftGroupId());
            if (s.from().equals(raft.leader) && raft.voters.contains(s.to()) && isUp(s.to())) {
                raft.leader = s.to();
            }
        } else {
            throw new AssertionError("unexpected: " + step);
        }
    }

    private void rebuild(GroupStep.RebuildReplica s) {
        RaftGroupModel raft = groups.get(s.group().raftGroupId());
        Set<UUID> voters = known(s.members().voters(), s.dataDir());
        Set<UUID> learners = known(s.members().learners(), s.dataDir());
        if (!isUp(s.dataDir()) || !raft.change(s.members().voters(), voters, learners)) {
            return;
        }
        if (s.members().spoiled().contains(s.dataDir())) {
            assertThat(voters)
                    .as("a whole copy is left")
                    .anyMatch(dir -> raft.caughtUp.contains(dir) && !raft.spoiled.contains(dir));
            raft.forget(s.dataDir());
        }
        if (!raft.bornAt.containsKey(s.dataDir())) {
            raft.bornAt.put(s.dataDir(), raft.configuration);
            raft.caughtUp.remove(s.dataDir());
        }
        if (random.nextInt(4) > 0) {
            learners.add(s.dataDir());
            raft.change(voters, voters, learners);
        }
    }

    private void remove(GroupStep.RemoveReplica s) {
        RaftGroupModel raft = groups.get(s.group().raftGroupId());
        Long bornAt = raft.bornAt.get(s.dataDir());
        boolean memberAgain =
                raft.configuration > s.configuration()
                        && (raft.voters.contains(s.dataDir())
                                || raft.learners.contains(s.dataDir()) && random.nextBoolean());
        if (!isUp(s.dataDir()) || bornAt == null || bornAt > s.configuration() || memberAgain) {
            return;
        }
        assertThat(raft.voters).as("no voter is deleted").doesNotContain(s.dataDir());
        raft.forget(s.dataDir());
    }

    // ---- what happens to nodes ----

    private void happen() {
        List<String> names = image().nodes().keySet().stream().sorted().toList();
        String name = names.get(random.nextInt(names.size()));
        StorageNode node = image().nodes().get(name);
        if (singleDisks && random.nextInt(3) > 0) {
            disks.happen(node, random, down.isEmpty() && isCalm());
            return;
        }
        switch (random.nextInt(9)) {
            case 0 -> {
                if (down.isEmpty() && isCalm()) {
                    down.add(name);
                }
            }
            case 1 -> down.clear();
            case 2 -> {
                // Its disks are lost: a new node of the same name.
                if (down.contains(name)) {
                    StorageNode fresh = node(name, random.nextInt(4));
                    node.dataDirs().forEach(dir -> forget(dir.id()));
                    log(new NodeCommand.AddNode(fresh, node.dataDirs()));
                    down.remove(name);
                }
            }
            case 3 -> {
                if (names.size() < 7) {
                    log(
                            new NodeCommand.AddNode(
                                    node("node-" + drawn++, random.nextInt(4)), List.of()));
                }
            }
            case 4 -> duty(node, node.duty().with(NodeDuty.State.DRAINING));
            case 5 -> duty(node, node.duty().with(NodeDuty.State.IN_SERVICE));
            case 6 ->
                    duty(
                            node,
                            node.duty().inMaintenanceUntil(random.nextBoolean() ? nowMs + 10 : 0));
            case 7 -> spoil(node);
            default -> log(new NodeCommand.RemoveNode(name));
        }
    }

    private void duty(StorageNode node, NodeDuty duty) {
        if (node.duty().state() != NodeDuty.State.JOINING) {
            log(new NodeCommand.SetDuty(node.name(), node.duty(), duty));
        }
    }

    private void forget(UUID dir) {
        groups.values().forEach(raft -> raft.forget(dir));
    }

    /** One of its replicas of a placement group turns out to be beyond repair. */
    private void spoil(StorageNode node) {
        if (!down.isEmpty() || !isCalm()) {
            return;
        }
        for (PlacementGroup group : image().placementGroups().values()) {
            RaftGroupModel raft = groups.get(group.raftGroupId());
            for (DataDir dir : node.dataDirs()) {
                if (isUp(dir.id()) && raft.bornAt.containsKey(dir.id()) && raft.spoiled.isEmpty()) {
                    raft.spoiled.add(dir.id());
                    return;
                }
            }
        }
    }

    /** Whether one more node may be lost: no group lacks a voter. */
    private boolean isCalm() {
        return groups.values().stream()
                .allMatch(
                        raft ->
                                raft.voters.size() >= 3
                                        && raft.spoiled.isEmpty()
                                        && raft.voters.stream().allMatch(this::isUp));
    }

    private void catchUp() {
        groups.values()
                .forEach(
                        raft ->
                                raft.learners.stream()
                                        .filter(dir -> raft.bornAt.containsKey(dir) && isUp(dir))
                                        .filter(dir -> random.nextBoolean())
                                        .forEach(raft.caughtUp::add));
    }

    private void check() {
        groups.forEach(
                (id, raft) -> {
                    raft.elect();
                    assertThat(raft.leader).as("group %s is led", id).isNotNull();
                    assertThat(raft.voters.size())
                            .isBetween(2, id.equals(MetaFixtures.META_GROUP) ? 6 : 4);
                    assertThat(
                                    raft.voters.stream()
                                            .filter(this::isUp)
                                            .map(
                                                    dir ->
                                                            image().nodeOfDataDir(dir)
                                                                    .orElseThrow()
                                                                    .name()))
                            .as("no node keeps two votes")
                            .doesNotHaveDuplicates();
                });
    }

    static List<Long> seeds() {
        return Seeds.upTo(20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void everyGroupIsLedAllAlongAndWholeAndEvenlySpreadInTheEnd(long seed) {
        random = new Random(seed);
        form(4 + random.nextInt(2), 6);
        churn(6);
        settle();
        assertEven();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void disksFailComeAndAreDrained(long seed) {
        random = new Random(seed);
        singleDisks = true;
        form(3, 8);
        churn(2);
        new TreeMap<>(image().nodes()).values().forEach(disks::add);
        settle();
        disks.assertSettled();
    }

    private void churn(int roundsPerEvent) {
        List<Step> late = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            nowMs++;
            if (random.nextInt(roundsPerEvent) == 0) {
                happen();
            }
            check();
            for (Step step : WholePlan.of(image(), sight())) {
                if (random.nextInt(3) > 0) {
                    take(step);
                    check();
                } else {
                    late.add(step);
                }
            }
            if (!late.isEmpty() && random.nextInt(2) == 0) {
                take(late.remove(random.nextInt(late.size())));
                check();
            }
            if (random.nextInt(3) == 0) {
                catchUp();
            }
        }
    }

    /** Everybody is up and in service: soon there is nothing left to do. */
    private void settle() {
        down.clear();
        for (StorageNode node : List.copyOf(image().nodes().values())) {
            duty(node, node.duty().with(NodeDuty.State.IN_SERVICE).inMaintenanceUntil(0));
        }
        List<Step> steps = List.of();
        for (int round = 0; round < 2_000; round++) {
            nowMs++;
            steps = WholePlan.of(image(), sight());
            boolean learning =
                    groups.values().stream()
                            .anyMatch(r -> !r.learners.isEmpty() || !r.spoiled.isEmpty());
            if (steps.isEmpty() && !learning) {
                break;
            }
            steps.forEach(this::take);
            catchUp();
            check();
        }
        assertThat(steps).as("nothing is left to do").isEmpty();
        image().replicaSets().forEach(this::assertWhole);
        assertThat(groups.values()).allSatisfy(raft -> assertThat(raft.spoiled).isEmpty());
        groups.forEach(
                (id, raft) ->
                        assertThat(raft.bornAt.keySet().stream().filter(this::isUp))
                                .as("no other node holds group %s", id)
                                .containsExactlyInAnyOrderElementsOf(raft.voters));
    }

    private void assertWhole(ReplicaSet set) {
        assertThat(set.move()).isEmpty();
        assertThat(set.replicas().size()).isIn(3, set.equals(image().metaReplicas()) ? 5 : 3);
        assertThat(set.replicas().stream().map(Replica::node)).doesNotHaveDuplicates();
    }

    private void assertEven() {
        Map<String, Long> replicas = new TreeMap<>();
        Map<String, Long> leaders = new TreeMap<>();
        for (String node : image().nodes().keySet()) {
            replicas.put(node, 0L);
            leaders.put(node, 0L);
        }
        for (PlacementGroup group : image().placementGroups().values()) {
            group.replicaSet().replicas().forEach(r -> replicas.merge(r.node(), 1L, Long::sum));
            UUID leader = groups.get(group.raftGroupId()).leader;
            assertThat(leader).isEqualTo(group.preferredLeader());
            leaders.merge(image().nodeOfDataDir(leader).orElseThrow().name(), 1L, Long::sum);
        }
        assertThat(spread(leaders)).as("leaders %s", leaders).isLessThanOrEqualTo(2);
        assertThat(spread(replicas)).as("replicas %s", replicas).isLessThanOrEqualTo(6);
    }

    private static long spread(Map<String, Long> counts) {
        return counts.values().stream().max(Comparator.naturalOrder()).orElseThrow()
                - counts.values().stream().min(Comparator.naturalOrder()).orElseThrow();
    }
}
