package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.probation.Ranks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two of a group's five members fail at once. The zones of the nodes are a, a, b, b and c. */
class FiveReplicasTest {
    private static final long TIB = 1L << 40;
    private static final PlacementGroupId GROUP = new PlacementGroupId(2);

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final List<Replica> members =
            Stream.of("a", "a", "b", "b", "c").map(this::add).toList();

    @BeforeEach
    void form() {
        cluster.form(Optional.of(1));
        Pool pool =
                new Pool(
                        "five",
                        Pool.DEFAULT_CLASS,
                        5,
                        Pool.Domain.ZONE,
                        Optional.empty(),
                        Optional.of(1),
                        Optional.empty(),
                        Optional.empty());
        cluster.log(new LayoutCommand.SetPool(Optional.empty(), pool));
        cluster.settle();
    }

    private Replica add(String zone) {
        StorageNode node = cluster.add(zone, "", Pool.DEFAULT_CLASS, TIB);
        return new Replica(node.name(), node.dataDirs().get(0).id());
    }

    private ReplicaSet replicaSet() {
        PlacementGroup group = cluster.image().placementGroups().get(GROUP);
        return group.replicaSet();
    }

    private Set<UUID> dirs(Integer... indexes) {
        return Stream.of(indexes).map(i -> members.get(i).dataDir()).collect(Collectors.toSet());
    }

    private LeaderView view(Set<UUID> voters, Set<UUID> learners, Set<UUID> current) {
        return new LeaderView(
                members.get(4).dataDir(),
                current,
                0,
                new LeaderView.Members(
                        voters, learners, Set.of(), Set.of(), cluster.sight().rooms().keySet(), 1));
    }

    private List<Step> plan(
            Map<PlacementGroupId, LeaderView> leaders, Optional<LeaderView> meta, Set<UUID> full) {
        ClusterSight was = cluster.sight();
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>(was.rooms());
        full.forEach(
                dir ->
                        rooms.put(
                                dir,
                                new ClusterSight.Room(
                                        TIB, 0, TIB, true, "full", Pool.DEFAULT_CLASS)));
        return PlacementDriver.plan(
                cluster.image(),
                new ClusterSight(
                        leaders,
                        meta,
                        was.up(),
                        was.away(),
                        Set.of(),
                        List.of(),
                        rooms,
                        Ranks.ALL_SOUND,
                        was.disks(),
                        0));
    }

    /** Its new replica gets no vote before all other members are current. */
    @ParameterizedTest
    @EnumSource(names = {"REBALANCE", "DRAIN"})
    void aMoveWithinAZoneGivesWayToTheDrainOfALostZone(ReplicaMove.Reason reason) {
        ReplicaMove move = new ReplicaMove(members.get(0), add("a"), reason);
        if (reason == ReplicaMove.Reason.DRAIN) {
            cluster.drain(move.from().node());
        }
        cluster.log(new GroupCommand.MoveReplica(Optional.of(GROUP), replicaSet().version(), move));
        for (Replica lost : members.subList(2, 4)) {
            cluster.down.add(lost.node());
            cluster.drain(lost.node());
        }

        assertThat(
                        plan(
                                Map.of(GROUP, cluster.sight().leaders().get(GROUP)),
                                Optional.empty(),
                                Set.of()))
                .anyMatch(GroupStep.CancelMove.class::isInstance);
        cluster.step();
        cluster.step();
        assertThat(replicaSet().move()).as("it does not begin again").isEmpty();
    }

    @Test
    void twoLearnersOnFullDisksDoNotWaitForEachOther() {
        Replica spare = add("a");
        LeaderView view = view(dirs(2, 3, 4), dirs(0, 1), dirs(2, 3));

        assertThat(plan(Map.of(GROUP, view), Optional.empty(), dirs(0, 1)))
                .anyMatch(
                        step ->
                                step instanceof GroupStep.MoveReplica move
                                        && move.move().to().equals(spare));
    }

    @Test
    void aShrinkingMetaGroupKeepsTheVotersThatItsMajorityNeeds() {
        cluster.log(
                new LayoutCommand.ResizeMetaGroup(
                        cluster.image().metaReplicas().version(), members.subList(2, 5)));
        Set<UUID> all = dirs(0, 1, 2, 3, 4);

        assertThat(plan(Map.of(), Optional.of(view(all, Set.of(), dirs(0, 1))), Set.of()))
                .noneMatch(GroupStep.DismissReplica.class::isInstance);
        assertThat(plan(Map.of(), Optional.of(view(all, Set.of(), dirs(0, 1, 2))), Set.of()))
                .anyMatch(GroupStep.DismissReplica.class::isInstance);
    }
}
