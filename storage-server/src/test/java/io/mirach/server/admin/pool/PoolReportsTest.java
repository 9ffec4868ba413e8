package io.mirach.server.admin.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.access.CapacityView;
import io.mirach.admin.pool.LevellingView;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.ClusterSight.Room;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.SimulatedCluster;
import io.mirach.server.store.space.FreeSpace;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PoolReportsTest {
    private static final long GIB = 1L << 30;
    private static final long DISK = 100 * GIB;

    private final SimulatedCluster cluster = new SimulatedCluster(1);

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
                        MetaFixtures.slots(),
                        0,
                        VolumeOptions.DEFAULT,
                        new VolumeLabels(project, Map.of()),
                        Optional.empty()));
    }

    private static long usable(long disk) {
        return FreeSpace.maxLiveBytes(disk);
    }

    private PoolSpace space() {
        return new PoolSpace(
                cluster.image(),
                cluster.sight().rooms(),
                cluster.bytesOfGroup,
                cluster.sight().up());
    }

    private static Pool pool(Pool.Domain domain, Optional<String> zone, Optional<Long> maxBytes) {
        return new Pool(
                "default",
                "default",
                3,
                domain,
                zone,
                Optional.empty(),
                maxBytes,
                Optional.empty());
    }

    @Test
    void onlyDisksOfTheClassThatStayCount() {
        form(3, Optional.empty());
        cluster.fill(GIB, 0);
        cluster.add("", "", "nvme", DISK);
        cluster.drain(cluster.add("", "", "default", DISK).name());

        assertThat(space().usable(Pool.first("default", Optional.empty()), Optional.empty()))
                .isEqualTo(new CapacityView(usable(DISK), usable(DISK) - 8 * GIB, 0));
    }

    @Test
    void whatADrainingNodeHoldsNeedsSpaceOnTheOthers() {
        form(4, Optional.of(8));
        cluster.fill(GIB, 0);
        cluster.drain(cluster.image().nodes().keySet().iterator().next());
        assertThat(freeBytes(space())).isEqualTo(usable(DISK) - 8 * GIB);
    }

    @Test
    void nothingIsPromisedWhileOneDiskRefusesWrites() {
        form(6, Optional.empty());
        cluster.fill(GIB, 0);
        Map<UUID, Room> rooms = new HashMap<>(cluster.sight().rooms());
        var node = cluster.image().nodes().values().iterator().next();
        rooms.put(node.dataDirs().get(0).id(), new Room(DISK, 0, DISK, true, "full", "default"));
        Set<String> up = new HashSet<>(cluster.sight().up());
        assertThat(freeBytes(new PoolSpace(cluster.image(), rooms, cluster.bytesOfGroup, up)))
                .isZero();
        up.remove(node.name());
        assertThat(freeBytes(new PoolSpace(cluster.image(), rooms, cluster.bytesOfGroup, up)))
                .isPositive();
    }

    private static long freeBytes(PoolSpace space) {
        return space.usable(Pool.first("default", Optional.empty()), Optional.empty()).freeBytes();
    }

    @Test
    void aFixedGroupHoldsNoMoreThanADisk() {
        form(6, Optional.of(1));
        cluster.fill(GIB, 0);

        assertThat(space().usable(Pool.first("default", Optional.of(1)), Optional.empty()))
                .isEqualTo(new CapacityView(usable(DISK), usable(DISK) - GIB, 0));
    }

    @Test
    void theTightestQuotaBoundsATenant() {
        form(3, Optional.empty());
        cluster.log(
                new ReplayOnly.SetProject(
                        "shop",
                        new Project.QuotaChange(
                                Optional.of(30 * GIB),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.of(Map.of("default", 10 * GIB)))));
        volume("own", GIB, "shop");
        volume("other", 15 * GIB, "default");

        assertThat(
                        space().usable(
                                        pool(
                                                Pool.Domain.NODE,
                                                Optional.empty(),
                                                Optional.of(20 * GIB)),
                                        Optional.of("shop")))
                .isEqualTo(new CapacityView(10 * GIB, 4 * GIB, GIB));
    }

    @Test
    void aRefusalSaysWhatIsLacking() {
        List.of("a", "a", "b").forEach(zone -> cluster.add(zone, "", "default", DISK));
        cluster.form(Optional.empty());
        PoolChecks checks = new PoolChecks(cluster.image(), cluster.sight());
        Pool zoned = pool(Pool.Domain.ZONE, Optional.empty(), Optional.empty());

        assertThatThrownBy(() -> checks.require(Optional.empty(), zoned))
                .hasMessageContaining("at most 1 in each zone, and finds 2");
        assertThatThrownBy(
                        () ->
                                checks.require(
                                        Optional.of(zoned),
                                        pool(Pool.Domain.ZONE, Optional.of("c"), Optional.empty())))
                .hasMessageContaining("no node is in zone 'c'");
        assertThatThrownBy(() -> checks.requireAtMost(zoned, 7)).hasMessageContaining("has 8");
        checks.require(
                Optional.of(zoned), pool(Pool.Domain.ZONE, Optional.of("b"), Optional.of(GIB)));
    }

    private LevellingView levelling() {
        return new RebalanceReport(
                        cluster.image(), cluster.sight(), new NodeObservations(() -> 0, () -> 4))
                .of(PlacementDriver.prospect(cluster.image(), cluster.sight()));
    }

    @Test
    void levellingTakesAsLongAsItsBusiestDisk() {
        form(3, Optional.of(4));
        cluster.fill(3 * GIB, 0);
        assertThat(levelling().secondsLeft()).isEmpty();
        String added = cluster.add("", "", "default", DISK).name();
        cluster.step();

        assertThat(levelling().moving())
                .extracting(LevellingView.Moving::toNode)
                .containsExactly(added);
        assertThat(levelling().leftBytes()).isEqualTo(9 * GIB);
        assertThat(levelling().secondsLeft()).hasValue(3L * (16 + 16 + 5));

        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.PAUSED));
        assertThat(levelling().waiting()).isEqualTo(2);
        assertThat(levelling().secondsLeft()).isEmpty();
    }
}
