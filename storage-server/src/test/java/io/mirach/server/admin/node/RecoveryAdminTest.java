package io.mirach.server.admin.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.RecoveryView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.cluster.NodeHeartbeat;
import io.mirach.server.cluster.NodeObservations;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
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
    private final NodeObservations seen = new NodeObservations(() -> 1, () -> 3);
    private PlacementGroup group = image.placementGroups().get(new PlacementGroupId(1));

    private void heard(int node, long applied, boolean mixed) {
        UUID dir = MetaFixtures.dir(node);
        LogPosition at = new LogPosition(1, applied);
        Set<UUID> voters =
                IntStream.rangeClosed(1, 5).mapToObj(MetaFixtures::dir).collect(Collectors.toSet());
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
                        0);
        NodeHeartbeat.Backfill copy =
                new NodeHeartbeat.Backfill(
                        dir, GROUP, 0, 0, 0, 0, Optional.of(mixed), Optional.empty());
        seen.heard(
                new NodeHeartbeat(
                        image.nodes().get("node-" + node),
                        List.of(),
                        List.of(NodeHeartbeat.ReplicaReport.of(dir, status)),
                        List.of(copy)));
    }

    private RecoveryView view() {
        return new RecoveryAdmin(null, seen, Clock.systemUTC(), UUID::randomUUID)
                .view(image, group, Optional.empty());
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
                .filteredOn(left -> left.state().contains("unproven"))
                .map(RecoveryView.ReplicaLeft::node)
                .containsExactly("node-1");
        heard(1, 101, false);
        assertThat(view().survivor()).contains("node-1");
    }

    @Test
    void aMajorityCountsOnlyIfOneOfItCanLead() {
        IntStream.rangeClosed(1, 3).forEach(node -> heard(node, 100, true));
        assertThat(view().refusal()).isEmpty();
        heard(3, 100, false);
        assertThat(view().refusal().orElseThrow().detail()).contains("has a majority");
    }
}
