package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.access.SecurityView;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.LevellingView;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.SimulatedCluster;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlacementHealthTest {
    private static final long GIB = 1L << 30;
    private static final long DISK = 100 * GIB;

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private SecurityView.State security = SecurityView.State.OPEN;

    private void form(int nodes, Optional<Integer> groups) {
        for (int i = 0; i < nodes; i++) {
            cluster.add("", "", "default", DISK);
        }
        cluster.form(groups);
    }

    private void volume(String name, long bytes, String project) {
        cluster.log(
                new VolumeCommand.CreateVolume(
                        name,
                        bytes,
                        Volume.DEFAULT_EXTENT_BYTES,
                        IntStream.range(0, Slot.COUNT)
                                .mapToObj(slot -> new PlacementGroupId(1 + slot % 3))
                                .toList(),
                        0,
                        VolumeOptions.DEFAULT,
                        new VolumeLabels(project, Map.of()),
                        Optional.empty()));
    }

    private String health() {
        return new PlacementHealth(
                        cluster.image(),
                        cluster.sight(),
                        PlacementDriver.prospect(cluster.image(), cluster.sight()),
                        security)
                .reasons().stream()
                        .map(
                                reason ->
                                        reason.code()
                                                + ": "
                                                + reason.detail()
                                                + " -> "
                                                + reason.remedy())
                        .collect(Collectors.joining("\n"));
    }

    private String advice(Layout.Levelling state) {
        return new GrowthAdvice(cluster.image(), cluster.sight())
                        .items(
                                Optional.of(
                                        new LevellingView(
                                                state, List.of(), 1, 1, Optional.empty())))
                        .stream()
                        .map(item -> item.finding() + " -> " + item.command())
                        .collect(Collectors.joining("\n"));
    }

    @Test
    void drainOfOneOfThreeNodesIsStuck() {
        form(3, Optional.of(3));
        cluster.drain("node-1002");
        assertThat(health())
                .hasLineCount(1)
                .contains(
                        "is stuck",
                        "of the metadata group and of 3 placement groups: no other disk",
                        "mirach node add",
                        "node-1002 --cancel");

        security = SecurityView.State.CLOSED;
        assertThat(health()).contains("mirach node invite NAME").doesNotContain("node add");
    }

    @Test
    void drainOfOneOfFiveIsNotStuckSinceTheMetaGroupShrinks() {
        form(5, Optional.of(3));
        cluster.drain("node-1002");
        assertThat(health()).hasLineCount(1).contains("is being emptied");
    }

    @Test
    void aRepairWithoutAPlaceSaysWhy() {
        form(3, Optional.of(3));
        cluster.fill(GIB, 0);
        cluster.add("", "", "default", GIB);
        assertThat(health()).isEmpty();
        cluster.down.add("node-1002");
        assertThat(health()).contains("REPAIR_STUCK: replicas of 3 placement groups", "85 %");
    }

    @Test
    void misplacedReplicasAndPoolsWithoutGroupsAreTold() {
        form(3, Optional.of(3));
        cluster.log(
                new LayoutCommand.SetPool(
                        Layout.of(cluster.image()).pool("default"),
                        Pool.first("nvme", Optional.of(3))));
        cluster.log(
                new LayoutCommand.SetPool(
                        Optional.empty(),
                        new CreatePoolRequest("five", 5, PoolSettings.NONE).pool()));
        assertThat(health())
                .contains(
                        "REPLICA_MISPLACED", "not of class nvme", "POOL_WITHOUT_GROUPS: pool five");
    }

    @Test
    void groupsThatOutgrowTheirDisksAreToldEarly() {
        form(3, Optional.of(3));
        cluster.fill(13 * GIB, 0);
        volume("fits", 2 * DISK, "default");
        assertThat(advice(Layout.Levelling.ON)).isEmpty();
        volume("too-much", DISK, "default");
        assertThat(advice(Layout.Levelling.ON))
                .contains("no disk is large enough")
                .doesNotContain("a quarter");
        cluster.fill(26 * GIB, 0);
        assertThat(advice(Layout.Levelling.ON)).contains("a quarter", "--placement-groups auto");
    }

    @Test
    void whereSlotsMoveOnlyASlotCanOutgrowADisk() {
        form(3, Optional.empty());
        cluster.fill(13 * GIB, 0);
        volume("spreads", 32 * DISK, "default");
        assertThat(advice(Layout.Levelling.ON)).isEmpty();
        volume("too-much", 64 * DISK, "default");
        assertThat(advice(Layout.Levelling.ON)).contains("no disk is large enough");
    }

    @Test
    void aLargeGroupMattersOnlyOnceThereAreOtherDisks() {
        form(3, Optional.empty());
        cluster.bytesOfGroup.put(
                cluster.image().placementGroups().get(new PlacementGroupId(1)).raftGroupId(),
                30 * GIB);
        assertThat(advice(Layout.Levelling.ON)).isEmpty();

        cluster.add("", "", "default", DISK);
        cluster.settle();
        assertThat(advice(Layout.Levelling.ON)).contains("a quarter");
    }

    @Test
    void whatLeavesDisksIdleIsTold() {
        form(9, Optional.of(3));
        cluster.add("", "", "nvme", DISK);
        assertThat(advice(Layout.Levelling.PAUSED))
                .contains("--placement-groups auto", "--class nvme", "rebalance resume");
    }

    @Test
    void aMetaGroupThatCannotSurviveWhatAllPoolsDoIsReported() {
        List.of("a", "a", "a", "b", "c").forEach(zone -> cluster.add(zone, "", "default", DISK));
        cluster.form(Optional.of(1));
        cluster.setPool("five", 5, Pool.Domain.NODE);
        assertThat(health()).contains("META_GROUP_AT_RISK: pool five", "two nodes");
        cluster.settle();
        assertThat(health()).isEmpty();

        cluster.setPool("default", 3, Pool.Domain.ZONE);
        cluster.settle();
        assertThat(health()).contains("META_GROUP_AT_RISK: pool default", "a zone");

        cluster.add("b", "", "default", DISK);
        cluster.settle();
        assertThat(health()).isEmpty();
    }
}
