package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SlotAssignmentTest {
    private static final long GIB = 1L << 30;
    private static final String NEAR = "node-1004";

    private final NarrowCluster nine = new NarrowCluster(9);

    private VolumeId create(long sizeBytes, int width) {
        return nine.create(sizeBytes, 0, nine.slotsFor(sizeBytes, width, Optional.empty()));
    }

    private PlacementGroup near(Function<PlacementGroup, SlotAssignment.Seen> seen) {
        var wish = new SlotAssignment.Wish(Pool.DEFAULT, GIB, 1, false, Optional.of(NEAR));
        return nine.group(
                SlotAssignment.forNewVolume(nine.cluster.image(), wish, 0, Map.of(), seen).get(0));
    }

    private String leaderOf(PlacementGroup group) {
        return nine.cluster.image().nodeOfDataDir(group.preferredLeader()).orElseThrow().name();
    }

    @Test
    void stripesGetEqualSharesOnDistinctDisks() {
        assertThat(nine.slotsByGroup(create(GIB, 5)).values())
                .containsExactlyInAnyOrder(13, 13, 13, 13, 12);
        assertThat(nine.slotsByDisk(nine.volume(create(GIB, 2)).slots())).hasSize(6);
    }

    @Test
    void thinVolumesAvoidTheGroupOfALargeOne() {
        PlacementGroupId large = nine.volume(create(500 * GIB, 1)).slots().get(0);
        for (int i = 0; i < 2 * 23; i++) {
            create(10 * GIB, 1);
        }
        VolumeTable volumes = nine.cluster.image().volumes();
        assertThat(nine.cluster.image().placementGroups().keySet())
                .hasSize(24)
                .allMatch(
                        group ->
                                volumes.provisionedBytesIn(group)
                                        == (group.equals(large) ? 500 : 20) * GIB);
    }

    @Test
    void provisionedBytesFollowTheVolume() {
        VolumeId id = create(2 * GIB, 2);
        PlacementGroupId group = nine.volume(id).slots().get(0);
        VolumeTable volumes = nine.cluster.image().volumes();

        assertThat(volumes.provisionedBytesIn(group)).isEqualTo(GIB);
        assertThat(
                        volumes.with(nine.volume(id).resizing(8 * GIB, false).resized())
                                .provisionedBytesIn(group))
                .isEqualTo(4 * GIB);
        assertThat(volumes.without(id).provisionedBytesIn(group)).isZero();
    }

    @Test
    void nearPrefersTheNodesLeadersThenItsReplicasWhileTheyHaveSpace() {
        assertThat(
                        leaderOf(
                                near(
                                        group ->
                                                new SlotAssignment.Seen(
                                                        0,
                                                        leaderOf(group).equals(NEAR) ? GIB : 0,
                                                        0.5))))
                .isEqualTo(NEAR);

        PlacementGroup second =
                near(
                        group ->
                                new SlotAssignment.Seen(
                                        0, 0, leaderOf(group).equals(NEAR) ? 0.05 : 0.5));
        assertThat(leaderOf(second)).isNotEqualTo(NEAR);
        assertThat(second.replicaSet().replicas()).extracting(Replica::node).contains(NEAR);

        PlacementGroup far =
                near(
                        group ->
                                new SlotAssignment.Seen(
                                        0,
                                        0,
                                        group.replicaSet().replicas().stream()
                                                        .anyMatch(
                                                                replica ->
                                                                        replica.node().equals(NEAR))
                                                ? 0.05
                                                : 0.5));
        assertThat(far.replicaSet().replicas()).extracting(Replica::node).doesNotContain(NEAR);
    }

    @Test
    void aNarrowVolumeAvoidsAGroupThatIsElecting() {
        assertThat(
                        leaderOf(
                                near(
                                        group ->
                                                new SlotAssignment.Seen(
                                                        leaderOf(group).equals(NEAR) ? 10_000 : 0,
                                                        0,
                                                        0.5))))
                .isNotEqualTo(NEAR);
    }
}
