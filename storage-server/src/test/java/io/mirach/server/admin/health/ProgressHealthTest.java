package io.mirach.server.admin.health;

import static io.mirach.server.metadata.MetaFixtures.dir;
import static io.mirach.server.metadata.MetaFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.ProbationReport;
import io.mirach.server.probation.Rank;
import io.mirach.server.probation.Ranks;
import io.mirach.server.telemetry.NodeMetrics;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What is wrong although every node is up, and every follower answers. */
class ProgressHealthTest {
    private static final PlacementGroupId PG1 = new PlacementGroupId(1);
    private static final UUID GROUP = new UUID(3, 1);
    private static final ClusterImage IMAGE =
            MetaFixtures.after(
                            MetaFixtures.form(),
                            new GroupCommand.ActivateGroup(PG1),
                            new NodeCommand.AddGateway(MetaFixtures.gateway("gw")))
                    .image()
                    .orElseThrow();

    private long nowNanos;
    private final NodeObservations seen = new NodeObservations(() -> nowNanos, () -> 3);

    // Of node 2; node 1 leads.
    private long applied = 100;
    private Optional<UUID> followed = Optional.of(dir(1));
    private Optional<String> distrust = Optional.empty();
    private List<NodeHeartbeat.Run> runs = List.of(run(1));
    private Optional<Stalls> stalls = Optional.empty();

    private static NodeHeartbeat.Run run(long id, NodeHeartbeat.Outvoted... outvoted) {
        return TestRecords.run(id, List.of(outvoted), List.of(), Integer.MAX_VALUE);
    }

    private NodeHeartbeat heartbeat(int number) {
        LogPosition at = new LogPosition(1, number == 2 ? applied : 100);
        List<ReplicaStatus.Follower> followers =
                List.of(
                        new ReplicaStatus.Follower(dir(2), 100, 0, false, distrust),
                        new ReplicaStatus.Follower(dir(3), 100, 0, false, Optional.empty()));
        ReplicaStatus status =
                new ReplicaStatus(
                        GROUP,
                        number == 1 ? ReplicaStatus.Role.LEADER : ReplicaStatus.Role.FOLLOWER,
                        1,
                        number == 2 ? followed : Optional.of(dir(1)),
                        at,
                        at,
                        at.index(),
                        0,
                        0,
                        number == 1 ? followers : List.of(),
                        new Members(Set.of(dir(1), dir(2), dir(3)), Set.of(), false),
                        0);
        return TestRecords.heartbeat(
                node(number),
                List.of(),
                List.of(NodeHeartbeat.ReplicaReport.of(dir(number), status)),
                List.of());
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            seen.heard(heartbeat(1));
            runs.forEach(run -> seen.heard(heartbeat(2).with(run)));
            seen.heard(heartbeat(3));
            seen.heardGateway(
                    new RegisterGateway(
                            MetaFixtures.gateway("gw"),
                            List.of(),
                            Optional.empty(),
                            ClusterLevel.TOLD,
                            OptionalInt.empty(),
                            stalls,
                            Optional.empty()));
        }
    }

    private StatusView status() {
        AttachmentTerms terms = new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, () -> nowNanos);
        return HealthReport.of(
                IMAGE,
                new ClusterReports(
                        IMAGE, SlotMoves.NONE, seen, terms, group -> Scrubs.Progress.NONE, 0),
                Optional.empty());
    }

    /** Without those of the other groups, of which nobody tells. */
    private List<String> problems() {
        return status().reasons().stream()
                .map(StatusView.Reason::code)
                .filter(code -> !code.startsWith("PG_"))
                .toList();
    }

    private ClusterSight sight() {
        return seen.sight(IMAGE, 0, 0);
    }

    @Test
    void aReplicaThatStandsStillIsNamedAndNotCountedOnButASlowOneIs() {
        for (applied = 90; applied < 95; applied++) {
            pass(15);
            assertThat(problems()).isEmpty();
        }
        pass(21);
        assertThat(problems()).containsExactly("REPLICA_STALLED");
        assertThat(sight().leaders().get(PG1).caughtUp()).containsExactly(dir(3));

        applied = 100;
        pass(60);
        assertThat(problems()).isEmpty();
    }

    @Test
    void aFollowerThatWentBackInTimeIsRebuiltOnce() {
        distrust = Optional.of("it has gone back in time");
        pass(1);
        assertThat(problems()).containsExactly("REPLICA_DAMAGED");
        assertThat(PlacementDriver.plan(IMAGE, sight()))
                .hasAtLeastOneElementOfType(GroupStep.RebuildReplica.class);

        seen.configured(GROUP, 101);
        seen.madeAnew(GROUP, dir(2));
        pass(1);
        assertThat(problems()).isEmpty();
    }

    @Test
    void lostWritesAreAnErrorAlsoInTheMetrics() {
        runs =
                List.of(
                        run(
                                1,
                                new NodeHeartbeat.Outvoted(dir(2), GROUP, "outvoted"),
                                new NodeHeartbeat.Outvoted(
                                        dir(2), MetaFixtures.META_GROUP, "outvoted")));
        pass(1);

        try (NodeMetrics metrics = new NodeMetrics()) {
            metrics.showHealth(() -> Optional.of(status()));
            assertThat(new String(metrics.page("").text(), StandardCharsets.UTF_8))
                    .contains(
                            "mirach_health_status 2",
                            "mirach_health_problems{code=\"WRITES_LOST\",severity=\"ERROR\"} 2");
        }
    }

    @Test
    void aNodeThatRunsTwiceIsNamedButNotOneThatRestarts() {
        pass(10);
        runs = List.of(run(2), run(1));
        pass(1);
        runs = List.of(run(2));
        pass(7);
        assertThat(problems()).isEmpty();

        runs = List.of(run(2), run(3));
        pass(7);
        assertThat(problems()).containsExactly("NODE_TWICE");

        runs = List.of(run(2));
        pass(13);
        assertThat(problems()).isEmpty();
    }

    @Test
    void stuckRequestsAreNamedAndMoveNoLeaderThatCanBeReached() {
        stalls =
                Optional.of(
                        new Stalls(List.of(new Stalls.Stuck(PG1, 17_000)), List.of(), List.of()));
        pass(60);

        assertThat(status().reasons())
                .extracting(StatusView.Reason::detail)
                .contains("requests of gateway gw have waited 17 s for pg1, led by node-1");
        assertThat(sight().ranks()).isEqualTo(Ranks.ALL_SOUND);
    }

    @Test
    void aGroupWhoseLeaderIsNotHeardButFollowedIsServed() {
        for (int second = 0; second < 10; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            seen.heard(heartbeat(2));
            seen.heard(heartbeat(3));
        }

        assertThat(status().pgs().degraded()).isEqualTo(1);
        assertThat(status().reasons())
                .filteredOn(reason -> reason.code().equals("PG_NO_LEADER"))
                .allSatisfy(
                        reason -> assertThat(reason.detail()).startsWith("the metadata group has"));
    }

    @Test
    void oneFollowerSufficesIfTheOtherIsCutOffFromTheLeader() {
        followed = Optional.empty();
        for (List<Integer> order : List.of(List.of(2, 3), List.of(3, 2))) {
            seen.begin();
            order.forEach(number -> seen.heard(heartbeat(number)));
            assertThat(seen.unheardLeader(IMAGE, GROUP)).contains(dir(1));
        }
    }

    @Test
    void aNodeThatAGatewayCannotReachIsNamedAndLeadsNoMetaGroup() {
        pass(1);
        Finding cut = Finding.of(dir(1), Cause.GATEWAY_CUT, "", 30_000);
        seen.heard(
                TestRecords.reporting(
                        heartbeat(1),
                        new ProbationReport(60_000, List.of(cut), List.of(), List.of())));
        seen.ranks().heard(new Complaint("gw", List.of(node(1).nativeAddress())), IMAGE);

        assertThat(problems()).containsExactly("NODE_UNREACHABLE");
        assertThat(sight().ranks().of(dir(1), Optional.empty())).isEqualTo(Rank.ACCUSED);
    }

    @Test
    void aSuspectIsNamedWithTheEvidence() {
        pass(2);
        Finding slow = Finding.of(dir(1), Cause.SLOW_ANSWERS, "answered in 48 ms", 30_000);
        for (int prober : List.of(2, 3)) {
            seen.heard(
                    TestRecords.reporting(
                            heartbeat(prober),
                            new ProbationReport(60_000, List.of(), List.of(slow), List.of())));
        }

        assertThat(status().reasons())
                .filteredOn(reason -> reason.code().equals("NODE_SUSPECT"))
                .singleElement()
                .satisfies(
                        reason ->
                                assertThat(reason.detail())
                                        .startsWith("node node-1 answered in 48 ms."));
        assertThat(PlacementDriver.plan(IMAGE, sight()))
                .hasAtLeastOneElementOfType(GroupStep.MoveLeader.class);
    }

    @Test
    void aBackfillThatCannotFinishIsNamedButNotOneThatRunsOrWaits() {
        pass(1);

        assertThat(tooSlow(3, Optional.of("it is outrun")))
                .containsExactly("the backfill of pg1 on node node-2 cannot finish: it is outrun");
        assertThat(tooSlow(3, Optional.empty())).isEmpty();
        assertThat(tooSlow(0, Optional.of("its leader is not known"))).isEmpty();
    }

    private List<String> tooSlow(int round, Optional<String> problem) {
        NodeHeartbeat.Backfill backfill =
                new NodeHeartbeat.Backfill(
                        dir(2), GROUP, round, 1, 9, 4096, Optional.of(true), problem);
        seen.heard(
                TestRecords.heartbeat(
                        node(2), List.of(), heartbeat(2).replicas(), List.of(backfill)));
        return status().reasons().stream()
                .filter(reason -> reason.code().equals("BACKFILL_TOO_SLOW"))
                .map(StatusView.Reason::detail)
                .toList();
    }
}
