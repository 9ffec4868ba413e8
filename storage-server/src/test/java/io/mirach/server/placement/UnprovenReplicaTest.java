package io.mirach.server.placement;

import static io.mirach.server.metadata.MetaFixtures.dir;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Plans for a group on the data dirs 1 to 3, of which 1 should lead. */
class UnprovenReplicaTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);

    private final ClusterImage formed =
            MetaFixtures.after(MetaFixtures.form(), new GroupCommand.ActivateGroup(PG))
                    .image()
                    .orElseThrow();
    private PlacementGroup group = formed.placementGroups().get(PG);
    private int leader = 1;
    private Set<UUID> voters = dirs(1, 2, 3);
    private Set<UUID> learners = dirs();
    private Set<UUID> spoiled = dirs();
    private Set<UUID> slow = dirs();
    private Set<UUID> up = dirs(1, 2, 3, 4);

    private static Set<UUID> dirs(int... numbers) {
        return IntStream.of(numbers).mapToObj(MetaFixtures::dir).collect(Collectors.toSet());
    }

    private void unproven(int number) {
        group = group.withProofs(proofs -> proofs.rebuilt(dir(number)));
    }

    private void allProven() {
        group = group.withProofs(proofs -> Proofs.NONE);
    }

    private void moveThreeToFour(ReplicaMove.Reason reason) {
        group =
                group.with(
                        group.replicaSet()
                                .moving(
                                        new ReplicaMove(
                                                new Replica("node-3", dir(3)),
                                                new Replica("node-4", dir(4)),
                                                reason)));
        learners = dirs(4);
        unproven(4);
    }

    private LeaderView view() {
        return new LeaderView(
                dir(leader),
                up,
                60_000,
                new LeaderView.Members(voters, learners, Set.of(), spoiled, up, 1));
    }

    private ClusterSight sight() {
        return new ClusterSight(
                Map.of(PG, view()),
                Optional.empty(),
                Set.of(),
                Set.of(),
                Set.of(),
                List.of(),
                Map.of(),
                TestRecords.slow(slow),
                DiskSight.NONE,
                0);
    }

    private ClusterImage image() {
        return formed.with(formed.placementGroups().with(group));
    }

    private List<Step> steps() {
        return MemberPlan.steps(image(), sight(), GroupInSight.every(image(), sight()));
    }

    private Step promotionOfFour(boolean early) {
        return new GroupStep.PromoteReplica(
                GroupStep.Group.of(group),
                dir(leader),
                dir(4),
                view().members(),
                Optional.of(dir(3)),
                early);
    }

    private Optional<UUID> nextLeader() {
        return LeaderPlan.next(image(), sight(), GroupInSight.every(image(), sight()))
                .map(step -> ((GroupStep.MoveLeader) step).to());
    }

    @Test
    void itReplacesASoundReplicaOnlyOnceProven() {
        moveThreeToFour(ReplicaMove.Reason.DRAIN);
        assertThat(steps()).isEmpty();
        up = dirs(1, 2, 4);
        assertThat(steps()).as("the drained node restarts").isEmpty();
        allProven();
        assertThat(steps()).containsExactly(promotionOfFour(false));
    }

    @Test
    void itReplacesAMissingReplicaEarly() {
        moveThreeToFour(ReplicaMove.Reason.AWAY);
        up = dirs(1, 2, 4);
        assertThat(steps()).containsExactly(promotionOfFour(true));
    }

    @Test
    void noOtherIsDiscardedOnItsAccount() {
        unproven(3);
        assertThat(sight().isWhole(group)).isFalse();
        spoiled = dirs(2);
        assertThat(steps()).isEmpty();
        spoiled = dirs(3);
        assertThat(steps()).singleElement().isInstanceOf(GroupStep.RebuildReplica.class);
        spoiled = dirs();
        voters = dirs(1, 2, 3, 4);
        assertThat(steps()).isEmpty();
        allProven();
        assertThat(steps()).singleElement().isInstanceOf(GroupStep.DismissReplica.class);
    }

    @Test
    void itLeadsOnlyIfNoOtherCan() {
        unproven(1);
        up = dirs(1, 2);
        assertThat(nextLeader()).contains(dir(2));
        slow = dirs(2);
        assertThat(nextLeader()).contains(dir(2));
        leader = 2;
        assertThat(nextLeader()).isEmpty();
        allProven();
        assertThat(nextLeader()).contains(dir(1));
    }

    @Test
    void oneThatWasFoundToDifferHandsOverEvenToASlowReplica() {
        unproven(1);
        spoiled = dirs(1);
        up = dirs(1, 2);
        slow = dirs(2);
        assertThat(nextLeader()).contains(dir(2));
    }

    @Test
    void itIsComparedWithAProvenVoterWhileThereIsOne() {
        unproven(1);
        unproven(3);
        assertThat(view().witness(dir(3), Proofs.of(group))).contains(dir(2));
        up = dirs(1, 3);
        assertThat(view().witness(dir(3), Proofs.of(group))).isEmpty();
        spoiled = dirs(2);
        assertThat(view().witness(dir(3), Proofs.of(group))).contains(dir(1));
    }
}
