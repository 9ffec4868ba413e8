package io.mirach.server.probation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.server.placement.SimulatedCluster;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProbersTest {
    @ParameterizedTest
    @ValueSource(ints = {3, 4, 20})
    void eachDiskHasTwoOrThreeProbersAndEachOfThemPeersToCompare(int nodes) {
        SimulatedCluster cluster = new SimulatedCluster(1);
        for (int node = 0; node < nodes; node++) {
            cluster.add("", "", "default", 1L << 40, 1L << 40);
        }
        cluster.form(Optional.empty());
        ClusterImage image = cluster.image();

        assertThat(
                        image.nodes().keySet().stream()
                                .flatMap(node -> Probers.targetsOf(node, image).stream())
                                .collect(
                                        Collectors.groupingBy(
                                                Probers.Target::dataDir, Collectors.counting())))
                .hasSize(2 * nodes)
                .allSatisfy((dir, probers) -> assertThat(probers).isBetween(2L, 3L));
        for (String node : image.nodes().keySet()) {
            assertThat(Probers.targetsOf(node, image).stream().map(Probers.Target::node).distinct())
                    .hasSizeGreaterThan(1)
                    .doesNotContain(node);
        }
    }

    @Test
    void withFewGroupsNoProberIsLeftWithOneNode() {
        for (int nodes = 4; nodes <= 9; nodes++) {
            for (int groups = 1; groups <= 6; groups++) {
                SimulatedCluster cluster = new SimulatedCluster(1);
                for (int node = 0; node < nodes; node++) {
                    cluster.add("", "", "default", 1L << 40);
                }
                cluster.form(Optional.of(groups));
                ClusterImage image = cluster.image();

                for (String node : image.nodes().keySet()) {
                    assertThat(Probers.targetsOf(node, image))
                            .extracting(Probers.Target::node)
                            .as("%s of %d nodes, with %d groups", node, nodes, groups)
                            .doesNotContain(node)
                            .matches(targets -> targets.stream().distinct().count() != 1);
                }
            }
        }
    }
}
