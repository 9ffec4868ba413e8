package io.mirach.server.placement;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mirach.model.DataDir;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.LayoutCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Clusters grow and shrink, and come to rest with level disks and leaders. */
class RebalanceModelTest {
    private static final long GIB = 1L << 30;

    private SimulatedCluster cluster = new SimulatedCluster(1);

    static List<Long> seeds() {
        return Seeds.upTo(10);
    }

    private List<StorageNode> add(int nodes, long... gib) {
        return Stream.generate(
                        () ->
                                cluster.add(
                                        "",
                                        "",
                                        Pool.DEFAULT_CLASS,
                                        LongStream.of(gib).map(size -> size * GIB).toArray()))
                .limit(nodes)
                .toList();
    }

    private List<StorageNode> form(int nodes, long... gib) {
        List<StorageNode> first = add(nodes, gib);
        cluster.form(Optional.empty());
        cluster.fill(60 * GIB, 0.2);
        cluster.settle();
        cluster.movedBytes = 0;
        return first;
    }

    @Test
    void nothingIsLevelledWhileTheClusterFillsQuickly() {
        form(3, 100);
        add(1, 100);
        cluster.isFilling = true;
        cluster.settle();
        assertThat(cluster.movedBytes).isZero();
        cluster.isFilling = false;
        cluster.settle();
        assertThat(cluster.movedBytes).isPositive();
    }

    private void assertLevel(List<StorageNode> nodes) {
        Map<UUID, Long> held = cluster.bytesOfDirs();
        List<UUID> dirs =
                nodes.stream().flatMap(node -> node.dataDirs().stream()).map(DataDir::id).toList();
        double fill =
                held.values().stream().mapToDouble(bytes -> bytes).sum()
                        / dirs.stream().mapToDouble(cluster::capacity).sum();
        dirs.forEach(
                dir -> assertShare("held by " + dir, held.get(dir), fill * cluster.capacity(dir)));
        for (StorageNode node : nodes) {
            long led =
                    cluster.image().placementGroups().values().stream()
                            .filter(group -> node.dataDir(group.preferredLeader()).isPresent())
                            .mapToLong(group -> cluster.bytesOfGroup.get(group.raftGroupId()))
                            .sum();
            assertShare(
                    "led by " + node.name(),
                    led,
                    node.dataDirs().stream().mapToLong(dir -> held.get(dir.id())).sum() / 3.0);
        }
    }

    private void assertShare(String what, long bytes, double share) {
        assertThat((double) bytes)
                .as(what)
                .isCloseTo(
                        share,
                        within(
                                Math.max(
                                        share / 5,
                                        (double) Collections.max(cluster.bytesOfGroup.values()))));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void threeNodesGrowToNineAndShrinkToFiveWithDisksOfTwoSizes(long seed) {
        cluster = new SimulatedCluster(seed);
        List<StorageNode> nodes = new ArrayList<>(form(3, 1000, 2000));
        assertThat(cluster.image().placementGroups()).hasSize(16);
        assertLevel(nodes);

        nodes.addAll(add(3, 1000));
        cluster.step();
        nodes.addAll(add(3, 1000, 2000));
        cluster.settle();
        assertThat(cluster.image().placementGroups()).hasSize(40);
        assertThat(cluster.image().metaReplicas().replicas()).hasSize(5);
        assertThat(cluster.mostMovesAtOnce).isGreaterThan(2);
        assertLevel(nodes);

        Collections.shuffle(nodes, new Random(seed));
        nodes.subList(5, 9).forEach(node -> cluster.drain(node.name()));
        cluster.settle();
        assertThat(cluster.image().replicasByNode()).hasSize(5);
        assertLevel(nodes.subList(0, 5));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void eachOfSixNodesLeadsOneOfEightFullGroups(long seed) {
        cluster = new SimulatedCluster(seed);
        form(3, 1000);
        cluster.fill(GIB, 0);
        add(3, 1000);
        cluster.settle();

        assertThat(cluster.bytesOfDirs().values()).containsOnly(4 * GIB);
        assertThat(cluster.movedBytes).isEqualTo(12 * GIB);
        assertThat(
                        IntStream.rangeClosed(1, 8)
                                .mapToObj(
                                        id ->
                                                cluster.image()
                                                        .placementGroups()
                                                        .get(new PlacementGroupId(id))
                                                        .preferredLeader())
                                .distinct())
                .hasSize(6);
    }

    @Test
    void aNewNodeMovesLittleMoreThanItGetsAndALostDiskGoesToManyOthers() {
        form(12, 1000, 1000, 1000);
        StorageNode added = add(1, 1000, 1000, 1000).get(0);
        cluster.settle();
        long got =
                added.dataDirs().stream()
                        .mapToLong(dir -> cluster.bytesOfDirs().get(dir.id()))
                        .sum();
        assertThat(cluster.movedBytes).isBetween(1000 * GIB, got * 13 / 10);

        UUID lost = added.dataDirs().get(0).id();
        cluster.failed.add(lost);
        assertThat(cluster.planned(GroupStep.MoveReplica.class))
                .filteredOn(step -> step.move().from().dataDir().equals(lost))
                .extracting(step -> step.move().to())
                .doesNotHaveDuplicates()
                .hasSize(
                        (int)
                                cluster.image()
                                        .replicaSets()
                                        .filter(set -> set.ofDataDir(lost).isPresent())
                                        .count());
    }

    @Test
    void aNumberOfGroupsThatWasGivenStaysAndSmallDisksGetFewOfThem() {
        StorageNode first = add(3, 100, 1000).get(0);
        cluster.form(Optional.of(11));
        cluster.fill(GIB, 0);
        assertThat(first.dataDirs())
                .extracting(dir -> cluster.bytesOfDirs().get(dir.id()))
                .containsExactly(GIB, 10 * GIB);

        add(3, 1000);
        cluster.settle();
        assertThat(cluster.image().placementGroups()).hasSize(11);
    }

    @Test
    void aPauseBeginsNoMoveAndAStopEndsThemButRepairsGoOn() {
        StorageNode first = form(3, 1000).get(0);
        add(1, 1000);
        cluster.step();
        assertThat(cluster.moves()).isPositive();
        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.PAUSED));
        assertThat(cluster.planned(GroupStep.CancelMove.class)).isEmpty();
        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.STOPPED));
        cluster.step();
        assertThat(cluster.moves()).isZero();

        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.PAUSED));
        assertThat(cluster.planned(GroupStep.MoveReplica.class)).isEmpty();
        assertThat(PlacementDriver.prospect(cluster.image(), cluster.sight()).levelling())
                .hasSizeGreaterThan(4);
        cluster.down.add(first.name());
        cluster.settle();
        assertThat(cluster.image().replicasOn(first.name())).isZero();
    }

    @Test
    void nothingMovesByBytesThatAreNotCountedYet() {
        form(4, 1000);
        cluster.bytesOfGroup.remove(
                cluster.image().placementGroups().get(new PlacementGroupId(1)).raftGroupId());
        cluster.bytesOfGroup.replaceAll(
                (group, bytes) -> group.getLeastSignificantBits() % 4 == 0 ? bytes : 0);

        assertThat(cluster.planned(Step.class)).isEmpty();
    }

    @Test
    void theMetaGroupShrinksAgainSoThatNodesCanLeave() {
        List<StorageNode> nodes = form(5, 2000);
        nodes.subList(0, 2).forEach(node -> cluster.drain(node.name()));
        cluster.settle();

        assertThat(cluster.image().replicasByNode()).hasSize(3);
    }

    @Test
    void smallVolumesBeginInAllGroupsAndLargeOnesGoWhereTheSpaceIs() {
        form(3, 1000);
        assertThat(
                        LongStream.range(0, 8)
                                .mapToObj(
                                        turn ->
                                                SimulatedCluster.wideSlots(
                                                                cluster.image(),
                                                                turn,
                                                                group ->
                                                                        new SlotAssignment.Seen(
                                                                                0, 0, 0.5))
                                                        .get(0)))
                .doesNotHaveDuplicates();

        // The first lies on a full disk, and the last four are empty.
        List<PlacementGroupId> slots =
                SimulatedCluster.wideSlots(
                        cluster.image(),
                        0,
                        group ->
                                new SlotAssignment.Seen(
                                        0,
                                        group.id().value() > 4 ? 0 : GIB,
                                        group.id().value() == 1 ? 0 : 0.5));
        assertThat(slots)
                .hasSize(64)
                .doesNotContain(new PlacementGroupId(1))
                .filteredOn(id -> id.value() > 4)
                .hasSizeBetween(56, 61);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void twoLargeGroupsDoNotLeaveAllSmallOnesToOneNode(long seed) {
        cluster = new SimulatedCluster(seed);
        add(3, 1000);
        cluster.form(Optional.empty());
        cluster.fill(GIB, 0);
        cluster.image().placementGroups().values().stream()
                .limit(2)
                .forEach(group -> cluster.bytesOfGroup.put(group.raftGroupId(), 9 * GIB));
        cluster.settle();

        assertThat(
                        cluster.image().placementGroups().values().stream()
                                .collect(groupingBy(PlacementGroup::preferredLeader, counting()))
                                .values())
                .containsExactlyInAnyOrder(2L, 2L, 4L);
    }
}
