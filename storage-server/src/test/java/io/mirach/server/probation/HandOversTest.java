package io.mirach.server.probation;

import static io.mirach.server.metadata.MetaFixtures.dir;
import static io.mirach.server.metadata.MetaFixtures.node;
import static io.mirach.server.probation.LeadingDir.META;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import io.mirach.server.ManualClock;
import io.mirach.server.metadata.MetaFixtures;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Node 1 leads the meta group and three placement groups. */
class HandOversTest {
    private static final Finding SLOW = finding(1, Cause.SLOW_DISK);

    @RegisterExtension final ManualClock clock = new ManualClock();

    private final LeadingDir leader = new LeadingDir();
    private ClusterImage image = MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();

    private static Finding finding(int node, Cause cause) {
        return Finding.of(dir(node), cause, "", 30_000);
    }

    private static Finding complaint(int node, int group) {
        return new Finding(
                dir(node),
                Cause.GATEWAY_CUT,
                "",
                30_000,
                30_000,
                Optional.of(List.of(new PlacementGroupId(group))));
    }

    private void followersAre(Finding... findings) {
        leader.ofFollowers.clear();
        leader.ofFollowers.addAll(List.of(findings));
    }

    private CompletableFuture<Void> begin(Finding own, RecentOffers recent) {
        leader.offers.clear();
        return new HandOvers(leader, image, Ranks.of(List.of(own)), false, recent).run();
    }

    /** Returns the successor of each group. */
    private Map<Integer, Integer> handOver(Finding own, RecentOffers recent) {
        assertThat(begin(own, recent)).isCompleted();
        return Map.copyOf(leader.offers);
    }

    private Map<Integer, Integer> handOver(Finding own) {
        return handOver(own, new RecentOffers());
    }

    private Map<Integer, Integer> stop() {
        leader.offers.clear();
        assertThat(new HandOvers(leader, image, Ranks.ALL_SOUND, true, new RecentOffers()).run())
                .isCompleted();
        return Map.copyOf(leader.offers);
    }

    private void assertAllGoTo(int node, Map<Integer, Integer> successors) {
        assertThat(successors).containsOnlyKeys(leader.led);
        assertThat(successors.values()).containsOnly(node);
    }

    private static void assertSpread(Map<Integer, Integer> successors) {
        assertThat(successors.values()).containsExactlyInAnyOrder(2, 2, 3, 3);
    }

    @Test
    void allGroupsMoveAtOnceAndSpreadOverTheFollowers() {
        leader.transfer = new CompletableFuture<>();
        CompletableFuture<Void> done = begin(SLOW, new RecentOffers());

        assertSpread(leader.offers);
        assertThat(done).isNotDone();
        leader.transfer.complete(null);
        assertThat(done).isCompleted();
    }

    @Test
    void groupsMoveOnlyToABetterRankAndThenToTheBest() {
        followersAre(finding(2, Cause.SLOW_ANSWERS), finding(3, Cause.CUT_OFF));
        assertThat(handOver(SLOW)).isEmpty();
        assertAllGoTo(2, handOver(finding(1, Cause.CUT_OFF)));

        followersAre(finding(2, Cause.SLOW_ANSWERS), finding(3, Cause.RESTARTED));
        assertAllGoTo(3, handOver(SLOW));

        followersAre(finding(3, Cause.RESTARTED));
        assertAllGoTo(2, handOver(SLOW));
    }

    @Test
    void inARollingRestartTheLastNodeHandsOverToTwoThatAreReturning() {
        followersAre(finding(2, Cause.RESTARTED), finding(3, Cause.CATCHING_UP));

        assertThat(handOver(finding(1, Cause.RESTARTED))).as("while it runs").isEmpty();
        assertSpread(stop());
    }

    @Test
    void aNodeThatStopsTakesTheBestSuccessorThereIs() {
        followersAre(finding(2, Cause.CUT_OFF), finding(3, Cause.SLOW_DISK));
        assertAllGoTo(3, stop());
    }

    @Test
    void aSilentFollowerIsAwaitedForASecondAndGetsNothing() {
        leader.answers.put(dir(2), new CompletableFuture<>());
        CompletableFuture<Void> done = begin(SLOW, new RecentOffers());

        clock.passMs(999);
        assertThat(leader.offers).isEmpty();
        clock.passMs(1);
        assertAllGoTo(3, leader.offers);
        assertThat(done).isCompleted();
    }

    /**
     * @param makeUnfit gets the number of a node
     */
    private void assertNeverSucceeds(IntConsumer makeUnfit) {
        assertIsAvoided(makeUnfit);
        assertThat(stop()).isEmpty();
    }

    private void assertSucceedsOnlyANodeThatStops(IntConsumer makeUnfit) {
        assertIsAvoided(makeUnfit);
        assertThat(stop()).containsOnlyKeys(leader.led);
    }

    private void assertIsAvoided(IntConsumer makeUnfit) {
        makeUnfit.accept(2);
        assertAllGoTo(3, handOver(SLOW));
        assertAllGoTo(3, stop());

        makeUnfit.accept(3);
        assertThat(handOver(SLOW)).isEmpty();
    }

    @Test
    void anAbsentFollowerNeverSucceeds() {
        CompletableFuture<byte[]> refused =
                CompletableFuture.failedFuture(new IOException("connection refused"));
        assertNeverSucceeds(node -> leader.answers.put(dir(node), refused));
    }

    @Test
    void aFollowerThatNeedsABackfillNeverSucceeds() {
        assertNeverSucceeds(node -> leader.follow(node, 0, true));
    }

    @Test
    void aFollowerWithoutAVoteNeverSucceeds() {
        assertNeverSucceeds(node -> leader.voters.remove(dir(node)));
    }

    @Test
    void aLaggingFollowerIsTheLastResort() {
        leader.follow(2, 256, false);
        assertSpread(handOver(SLOW));

        assertSucceedsOnlyANodeThatStops(node -> leader.follow(node, 257, false));
    }

    @Test
    void anUnprovenFollowerIsTheLastResort() {
        leader.led = List.of(1, 2, 3);
        assertSucceedsOnlyANodeThatStops(
                node -> changeGroups(group -> group.withProofs(all -> all.rebuilt(dir(node)))));
    }

    @Test
    void aFollowerInMaintenanceIsTheLastResort() {
        assertSucceedsOnlyANodeThatStops(
                node -> setDuty(node, NodeDuty.FULL.inMaintenanceUntil(Long.MAX_VALUE)));
    }

    @Test
    void aDrainingFollowerIsTheLastResort() {
        assertSucceedsOnlyANodeThatStops(
                node -> setDuty(node, NodeDuty.FULL.with(NodeDuty.State.DRAINING)));
    }

    @Test
    void aReplicaThatMovesAwayIsAvoided() {
        ReplicaMove move =
                new ReplicaMove(
                        new Replica("node-2", dir(2)),
                        new Replica("node-4", dir(4)),
                        ReplicaMove.Reason.REBALANCE);
        image = image.withMeta(image.metaReplicas().moving(move));
        changeGroups(group -> group.with(group.replicaSet().moving(move)));

        assertAllGoTo(3, handOver(SLOW));
    }

    private void changeGroups(UnaryOperator<PlacementGroup> change) {
        for (PlacementGroup group : List.copyOf(image.placementGroups().values())) {
            image = image.with(image.placementGroups().with(change.apply(group)));
        }
    }

    private void setDuty(int number, NodeDuty duty) {
        Map<String, StorageNode> nodes = new HashMap<>(image.nodes());
        nodes.put(node(number).name(), node(number).with(duty));
        image = image.withNodes(nodes);
    }

    @Test
    void aFollowerThatRefusedAGroupIsNotOfferedItAgainForTenSeconds() {
        leader.transfer = CompletableFuture.failedFuture(new IOException("its replica is lost"));
        followersAre(finding(3, Cause.RESTARTED));
        RecentOffers recent = new RecentOffers();

        assertAllGoTo(2, handOver(SLOW, recent));
        clock.passMs(1_000);
        assertAllGoTo(3, handOver(SLOW, recent));
        clock.passMs(8_999);
        assertThat(handOver(SLOW, recent)).isEmpty();
        clock.passMs(1);
        assertAllGoTo(2, handOver(SLOW, recent));
    }

    @Test
    void aFindingForSomeGroupsMovesOnlyThemAndTheMetaGroup() {
        assertThat(handOver(complaint(1, 2))).containsOnlyKeys(META, 2);
    }

    @Test
    void aFollowerWithAFindingForSomeGroupsTakesTheOthers() {
        followersAre(complaint(2, 1), finding(3, Cause.CUT_OFF));
        assertThat(handOver(finding(1, Cause.GATEWAY_CUT))).isEqualTo(Map.of(2, 2, 3, 2));
    }
}
