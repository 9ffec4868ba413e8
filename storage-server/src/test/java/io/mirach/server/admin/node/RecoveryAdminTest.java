package io.mirach.server.admin.node;

import static io.mirach.server.TestRecords.replicaSetOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.RecoveryView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.Salvage;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMoves;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which replica {@code pg recover} offers, of a group with five voters. */
class RecoveryAdminTest {
    private static final UUID GROUP = new UUID(3, 1);

    private final MetaState state =
            MetaFixtures.after(
                    MetaFixtures.form(), new GroupCommand.ActivateGroup(new PlacementGroupId(1)));
    private final ClusterImage image = state.image().orElseThrow();
    private long nanos = 1;
    private final NodeObservations seen = new NodeObservations(() -> nanos, () -> 3);
    private PlacementGroup group = image.placementGroups().get(new PlacementGroupId(1));
    private Set<UUID> voters = dirs(1, 2, 3, 4, 5);
    private long configurationIndex;

    private static Set<UUID> dirs(int... nodes) {
        return IntStream.of(nodes).mapToObj(MetaFixtures::dir).collect(Collectors.toSet());
    }

    private void heard(int node, long applied, boolean mixed) {
        heard(node, applied, mixed, report -> report);
    }

    private void logEnds(int node, long applied, boolean mixed, long term, long index) {
        heard(node, applied, mixed, report -> report.withLastEntry(new LogPosition(term, index)));
    }

    private void quarantined(int node, Optional<Salvage> salvage) {
        heard(
                node,
                -1,
                false,
                report ->
                        NodeHeartbeat.ReplicaReport.lost(report.dataDir(), GROUP, "damaged")
                                .withSalvage(salvage));
    }

    private static Optional<Salvage> readableTo(long index, boolean mixed) {
        return Optional.of(new Salvage(new LogPosition(1, index), 200, mixed));
    }

    private void heard(
            int node,
            long applied,
            boolean mixed,
            UnaryOperator<NodeHeartbeat.ReplicaReport> change) {
        UUID dir = MetaFixtures.dir(node);
        LogPosition at = new LogPosition(1, applied);
        ReplicaStatus status =
                new ReplicaStatus(
                        GROUP,
                        ReplicaStatus.Role.FOLLOWER,
                        1,
                        Optional.empty(),
                        at,
                        at,
                        applied,
                        0,
                        0,
                        List.of(),
                        new Members(voters, Set.of(), false),
                        configurationIndex);
        NodeHeartbeat.Backfill copy =
                new NodeHeartbeat.Backfill(
                        dir, GROUP, 0, 0, 0, 0, Optional.of(mixed), Optional.empty());
        seen.heard(
                TestRecords.heartbeat(
                        image.nodes().get("node-" + node),
                        List.of(),
                        List.of(change.apply(NodeHeartbeat.ReplicaReport.of(dir, status))),
                        List.of(copy)));
    }

    private RecoveryView view() {
        return new RecoveryAdmin(null, seen, Clock.systemUTC(), UUID::randomUUID)
                .view(image, SlotMoves.NONE, group, Optional.empty());
    }

    @Test
    void aMixedReplicaComesLastAndWithAWarning() {
        heard(1, -1, true);
        assertThat(view().survivor()).as("a new replica has no tables").isEmpty();
        heard(1, 900, true);
        assertThat(view().survivor()).contains("node-1");
        assertThat(view().replicas())
                .anyMatch(left -> left.state().contains("blocks may be missing"));
        heard(2, 100, false);
        assertThat(view().survivor()).contains("node-2");
    }

    @Test
    void anUnprovenReplicaIsNamedAndChosenOnlyIfItIsFurther() {
        group = group.withProofs(proofs -> proofs.rebuilt(MetaFixtures.dir(1)));
        heard(1, 100, false);
        heard(2, 100, false);
        assertThat(view().survivor()).contains("node-2");
        assertThat(view().replicas())
                .filteredOn(left -> left.state().contains("unverified"))
                .map(RecoveryView.ReplicaLeft::node)
                .containsExactly("node-1");
        heard(1, 101, false);
        assertThat(view().survivor()).contains("node-1");
    }

    @Test
    void aQuarantinedReplicaCountsAsFarAsItIsReadable() {
        quarantined(1, Optional.empty());
        assertThat(view().refusal().orElseThrow().remedy()).contains("--empty");

        quarantined(1, readableTo(100, false));
        quarantined(2, readableTo(150, false));
        quarantined(3, readableTo(190, true));
        assertThat(view().refusal()).isEmpty();
        assertThat(view().survivor()).contains("node-2");
        assertThat(view().missingEntries()).isEqualTo(50);

        logEnds(3, 10, false, 1, 149);
        assertThat(view().survivor()).contains("node-2");
        logEnds(3, 10, false, 1, 150);
        assertThat(view().survivor()).contains("node-3");
    }

    @Test
    void aMajorityThatCanElectNoLeaderIsRecovered() {
        logEnds(1, 100, false, 2, 110);
        logEnds(2, 100, false, 2, 105);
        logEnds(3, 100, true, 2, 111);
        assertThat(view().refusal()).as("only the mixed one could win").isEmpty();
        assertThat(view().survivor()).contains("node-1");

        logEnds(3, -1, false, 0, -1);
        assertThat(view().refusal()).as("the vote of an empty log is ignored").isEmpty();

        logEnds(3, 100, true, 1, 500);
        assertThat(view().refusal().orElseThrow().detail()).contains("has a quorum");
    }

    @Test
    void aMajorityCountsOnlyIfOneOfItCanLead() {
        IntStream.rangeClosed(1, 3).forEach(node -> heard(node, 100, true));
        assertThat(view().refusal()).isEmpty();
        heard(3, 100, false);
        assertThat(view().refusal().orElseThrow().detail()).contains("has a quorum");
    }

    @Test
    void aReplicaThatHasLeftTheMapMayKnowTheNewestVoters() {
        List<Replica> moved =
                IntStream.of(1, 2, 4)
                        .mapToObj(node -> new Replica("node-" + node, MetaFixtures.dir(node)))
                        .toList();
        group = group.with(replicaSetOf(2, moved));
        voters = dirs(1, 2, 3);
        logEnds(1, 100, false, 1, 100);
        logEnds(3, 100, false, 1, 109);
        assertThat(view().refusal().orElseThrow().detail()).contains("has a quorum");

        voters = dirs(1, 2, 3, 4);
        configurationIndex = 110;
        logEnds(3, 100, false, 1, 110);
        assertThat(view().refusal()).isEmpty();
        assertThat(view().survivor()).contains("node-1");
    }

    @Test
    void votersThatOnlyADeadLeaderKnewDoNotCount() {
        voters = dirs(1, 3, 4);
        configurationIndex = 110;
        logEnds(3, 100, false, 1, 110);
        nanos += Duration.ofHours(1).toNanos();

        voters = dirs(1, 2, 3);
        configurationIndex = 90;
        IntStream.of(1, 2).forEach(node -> logEnds(node, 100, false, 1, 100));
        assertThat(view().refusal()).get().asString().contains("has a quorum: 2 of 3");
    }
}
