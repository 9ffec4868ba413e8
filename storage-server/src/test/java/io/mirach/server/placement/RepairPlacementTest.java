package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.testing.Rounds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Degraded groups are repaired if there is a target, and the meta group survives what pools do. */
class RepairPlacementTest {
    private SimulatedCluster cluster = new SimulatedCluster(1);

    private StorageNode add(String zone, String rack) {
        return cluster.add(zone, rack, Pool.DEFAULT_CLASS, 1L << 40);
    }

    private void form(String... zones) {
        Stream.of(zones).forEach(zone -> add(zone, ""));
        cluster.form(Optional.of(4));
    }

    private void grow(String... zones) {
        for (String zone : zones) {
            add(zone, "");
            cluster.settle();
        }
    }

    private List<StorageNode> nodes(ReplicaSet set) {
        return set.replicas().stream()
                .map(member -> cluster.image().nodes().get(member.node()))
                .toList();
    }

    private void assertEveryGroupIsInZones(String... zones) {
        assertThat(cluster.image().replicaSets())
                .allSatisfy(
                        set ->
                                assertThat(nodes(set))
                                        .extracting(StorageNode::zone)
                                        .containsExactlyInAnyOrder(zones));
    }

    @Test
    void theMetaGroupHasThreeMembersIfOneZoneWouldHoldThreeOfFive() {
        form("a", "a", "a");
        grow("b", "c");
        assertEveryGroupIsInZones("a", "b", "c");
    }

    @Test
    void replicasLeaveNodesThatNameNoZone() {
        form("", "", "");
        grow("a", "b", "c");
        cluster.setPool(Pool.DEFAULT, 3, Pool.Domain.ZONE);
        cluster.settle();
        assertEveryGroupIsInZones("a", "b", "c");
    }

    @Test
    void theMetaGroupKeepsFiveMembersForAPoolOfFive() {
        form("", "", "", "", "");
        cluster.setPool("five", 5, Pool.Domain.NODE);
        cluster.settle();
        cluster.drain("node-1004");
        cluster.settle();
        assertThat(cluster.image().metaReplicas().replicas()).hasSize(5);
    }

    @Test
    void theMoveOfAGroupWithoutQuorumDoesNotOccupyTheOnlyTarget() {
        for (int i = 0; i < 3; i++) {
            cluster.add("", "", Pool.DEFAULT_CLASS, 1L << 40, 1L << 40);
        }
        cluster.form(Optional.of(2));
        StorageNode spare = add("", "");
        List<PlacementGroup> groups = List.copyOf(cluster.image().placementGroups().values());
        ReplicaSet stuck = groups.get(0).replicaSet();
        cluster.log(
                new GroupCommand.MoveReplica(
                        Optional.of(groups.get(0).id()),
                        stuck.version(),
                        new ReplicaMove(
                                stuck.replicas().get(0),
                                new Replica(spare.name(), spare.dataDirs().get(0).id()),
                                ReplicaMove.Reason.AWAY)));
        cluster.down.add(stuck.replicas().get(0).node());
        cluster.failed.add(stuck.replicas().get(1).dataDir());
        assertThat(cluster.planned(GroupStep.MoveReplica.class))
                .anyMatch(step -> step.move().to().node().equals(spare.name()));
    }

    @Test
    void nodesOfRandomClustersDieOneAfterTheOther() {
        long first = Long.getLong("mirach.seed", 900);
        for (long seed = first; seed < first + Rounds.of(150, 10); seed++) {
            try {
                run(seed);
            } catch (AssertionError e) {
                throw new AssertionError(
                        "rerun with -Dmirach.seed=" + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private void run(long seed) {
        Random random = new Random(seed * 7919);
        cluster = new SimulatedCluster(seed);
        int count = 4 + random.nextInt(7);
        for (int i = 1; i <= count; i++) {
            boolean named = random.nextInt(5) > 0;
            add(named ? "z" + random.nextInt(4) : "", named ? "r" + random.nextInt(2) : "");
            if (i == 3) {
                cluster.form(Optional.of(4));
            } else if (i > 3) {
                cluster.settle();
            }
        }
        Pool.Domain domain = List.of(Pool.Domain.values()).get(random.nextInt(3));
        if (cluster.image().nodes().values().stream()
                        .flatMap(node -> domain.of(node).stream())
                        .distinct()
                        .count()
                >= 3) {
            cluster.setPool(Pool.DEFAULT, 3, domain);
        }
        boolean five = count >= 5 && random.nextInt(3) == 0;
        if (five) {
            cluster.setPool("five", 5, Pool.Domain.NODE);
        }
        cluster.settle();
        assertThat(PlacementDriver.prospect(cluster.image(), cluster.sight()).misplaced())
                .isEmpty();
        // Two pools may ask for more than one meta group can give.
        assertThat(MetaRules.unmet(cluster.image()))
                .hasSizeLessThanOrEqualTo(five && domain != Pool.Domain.NODE ? 1 : 0);

        List<String> victims = new ArrayList<>(new TreeSet<>(cluster.image().nodes().keySet()));
        Collections.shuffle(victims, random);
        for (String victim : victims.subList(0, count - 3)) {
            cluster.down.add(victim);
            assertThat(cluster.sight().meta()).as("the meta leader").isPresent();
            cluster.settle();
            cluster.sight()
                    .leaders()
                    .keySet()
                    .forEach(
                            id ->
                                    assertRepairedIfPossible(
                                            cluster.image().placementGroups().get(id)));
        }
    }

    private void assertRepairedIfPossible(PlacementGroup group) {
        Pool pool = Layout.of(cluster.image()).poolOf(group);
        List<Optional<String>> taken =
                nodes(group.replicaSet()).stream()
                        .filter(this::isUp)
                        .map(pool.domain()::of)
                        .toList();
        if (taken.size() < pool.replicas()) {
            assertThat(
                            cluster.image().nodes().values().stream()
                                    .filter(this::isUp)
                                    .map(pool.domain()::of)
                                    .filter(Optional::isPresent))
                    .as("domains that could take a replica of %s", group.id())
                    .isSubsetOf(taken);
        }
    }

    private boolean isUp(StorageNode node) {
        return !cluster.down.contains(node.name());
    }
}
