package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.NodeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each of three zones has a node with a plain disk, and two with a fast one. */
class PoolPlacementTest {
    private static final long TIB = 1L << 40;
    private static final Pool FAST = pool("fast", "nvme", 5, Pool.Domain.ZONE, "b");

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final List<String> fastNodes = new ArrayList<>();

    private static Pool pool(
            String name, String deviceClass, int replicas, Pool.Domain domain, String leads) {
        return new Pool(
                name,
                deviceClass,
                replicas,
                domain,
                Optional.ofNullable(leads),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    @BeforeEach
    void form() {
        Stream.of("a", "b", "c").forEach(zone -> cluster.add(zone, "", Pool.DEFAULT_CLASS, TIB));
        cluster.form(Optional.empty());
        Stream.of("a", "a", "b", "b", "c", "c")
                .forEach(zone -> fastNodes.add(cluster.add(zone, "", "nvme", TIB).name()));
        cluster.log(new LayoutCommand.SetPool(Optional.empty(), FAST));
        cluster.settle();
        cluster.fill(TIB / 20, 0.3);
        cluster.settle();
    }

    private List<PlacementGroup> groupsOf(String pool) {
        return cluster.image().placementGroups().values().stream()
                .filter(group -> group.poolName().equals(pool))
                .toList();
    }

    private List<String> nodesOf(String pool) {
        return groupsOf(pool).stream()
                .flatMap(group -> group.replicaSet().replicas().stream())
                .map(Replica::node)
                .toList();
    }

    private String zoneOf(UUID dir) {
        return cluster.image().nodeOfDataDir(dir).orElseThrow().zone();
    }

    private void assertAnyZoneMayBeLost() {
        for (PlacementGroup group : groupsOf("fast")) {
            assertThat(group.replicaSet().replicas())
                    .extracting(Replica::node)
                    .doesNotHaveDuplicates();
            assertThat(
                            group.replicaSet().replicas().stream()
                                    .collect(
                                            Collectors.groupingBy(
                                                    replica -> zoneOf(replica.dataDir()),
                                                    Collectors.counting()))
                                    .values())
                    .containsExactlyInAnyOrder(1L, 2L, 2L);
        }
    }

    private Prospect prospect() {
        return PlacementDriver.prospect(cluster.image(), cluster.sight());
    }

    @Test
    void groupsLieOnTheirClassAndAreLedInTheirZone() {
        assertThat(nodesOf("fast")).hasSize(45).hasSameElementsAs(fastNodes);
        assertThat(nodesOf(Pool.DEFAULT)).hasSize(24).doesNotContainAnyElementsOf(fastNodes);
        assertThat(groupsOf("fast"))
                .extracting(group -> zoneOf(group.preferredLeader()))
                .containsOnly("b");
        assertThat(Survival.needed(cluster.image(), cluster.sight(), StorageNode::zone)).isEmpty();

        cluster.log(
                new LayoutCommand.SetPool(
                        Optional.of(FAST), pool("fast", "nvme", 5, Pool.Domain.ZONE, "c")));
        cluster.settle();
        assertThat(groupsOf("fast"))
                .extracting(group -> zoneOf(group.preferredLeader()))
                .containsOnly("c");
    }

    @Test
    void aGroupStaysDegradedRatherThanCrowdIntoOneZone() {
        cluster.add("a", "", "nvme", 10 * TIB);
        cluster.settle();
        assertAnyZoneMayBeLost();

        cluster.down.addAll(fastNodes.subList(4, 6));
        cluster.settle();
        assertAnyZoneMayBeLost();
        assertThat(prospect().stuck())
                .hasSameSizeAs(groupsOf("fast"))
                .allMatch(each -> each.why().contains("must survive the loss of a zone"));

        cluster.add("d", "", "nvme", 10 * TIB);
        cluster.settle();
        assertThat(nodesOf("fast")).doesNotContainAnyElementsOf(cluster.down);
    }

    @Test
    void aPoolNeedsEnoughDomainsOfItsClass() {
        assertThat(
                        Stream.of(
                                        pool("p", "nvme", 3, Pool.Domain.ZONE, null),
                                        pool("p", "nvme", 3, Pool.Domain.RACK, null),
                                        pool("p", "hdd", 3, Pool.Domain.NODE, null),
                                        pool("p", Pool.DEFAULT_CLASS, 5, Pool.Domain.NODE, null))
                                .map(
                                        pool ->
                                                PlacementDriver.canPlace(
                                                        cluster.image(), cluster.sight(), pool)))
                .containsExactly(true, false, false, false);
    }

    @Test
    void aSecondPoolOfAClassGetsSomeGroupsAndNewDisksGiveMoreToTheLargest() {
        cluster.log(
                new LayoutCommand.SetPool(
                        Optional.empty(), pool("second", "nvme", 3, Pool.Domain.NODE, null)));
        cluster.settle();
        assertThat(groupsOf("second")).hasSize(4);

        Stream.of("a", "b", "c").forEach(zone -> cluster.add(zone, "", "nvme", TIB, TIB));
        cluster.settle();
        assertThat(groupsOf("second")).hasSize(8);
        assertThat(groupsOf("fast")).hasSize(14);
    }

    @Test
    void aPoolFollowsItsNewClass() {
        cluster.log(
                new LayoutCommand.SetPool(
                        Layout.of(cluster.image()).pool(Pool.DEFAULT),
                        Pool.first("nvme", Optional.empty())));
        assertThat(prospect().misplaced()).hasSize(24);

        cluster.settle();
        assertThat(prospect().misplaced()).isEmpty();
        assertThat(nodesOf(Pool.DEFAULT)).isSubsetOf(fastNodes);
    }

    @Test
    void groupsThatWerePlannedByAnOlderMapAreRefused() {
        PlacementGroup like = groupsOf("fast").get(0);
        MetaCommand more =
                new LayoutCommand.AddGroups(
                        FAST,
                        cluster.image().placementGroups().size(),
                        List.of(
                                new NodeCommand.NewGroup(
                                        new UUID(1, 1),
                                        like.replicaSet().replicas(),
                                        like.preferredLeader())));
        cluster.log(more);

        assertThatThrownBy(() -> cluster.log(more)).hasMessageContaining("changed meanwhile");
    }

    @Test
    void theMetaGroupGivesNoZoneItsMajorityByGrowing() {
        SimulatedCluster small = new SimulatedCluster(1);
        Stream.of("a", "b", "c").forEach(zone -> small.add(zone, "", Pool.DEFAULT_CLASS, TIB));
        small.form(Optional.empty());
        List<Integer> sizes = new ArrayList<>();
        for (String zone : List.of("a", "a", "b")) {
            small.add(zone, "", Pool.DEFAULT_CLASS, TIB);
            small.settle();
            sizes.add(small.image().metaReplicas().replicas().size());
        }
        assertThat(sizes).containsExactly(3, 3, 5);
    }
}
