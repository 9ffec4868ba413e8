package io.mirach.server.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.NodeView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Replica;
import io.mirach.server.metadata.NodeCommand.NewGroup;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class NodeCapacityTest {
    @Test
    void theScarcerMemoryDecides() {
        assertThat(NodeCapacity.maxReplicas(256 << 20, 256 << 20)).isEqualTo(32);
        assertThat(NodeCapacity.maxReplicas(1568 << 20, 256 << 20)).isEqualTo(64);
        assertThat(NodeCapacity.maxReplicas(1568 << 20, 784 << 20)).isEqualTo(196);
    }

    @Test
    void loopsFollowCoresAndDirs() {
        assertThat(NodeCapacity.eventLoops(2, 12)).isEqualTo(2);
        assertThat(NodeCapacity.eventLoops(16, 12)).isEqualTo(8);
        assertThat(NodeCapacity.eventLoops(128, 1)).isEqualTo(4);
        assertThat(NodeCapacity.eventLoops(128, 12)).isEqualTo(16);
    }

    @Test
    void noNodeIsPlannedMoreReplicasThanItReports() {
        UUID id = UUID.randomUUID();
        List<NewGroup> groups =
                Collections.nCopies(
                        3,
                        new NewGroup(id, List.of(new Replica("a", id), new Replica("b", id)), id));
        NodeView silent =
                new NodeView(
                        "a",
                        "test",
                        false,
                        Optional.empty(),
                        "h:1",
                        "h:2",
                        "",
                        "",
                        Map.of(),
                        List.of(),
                        1,
                        ClusterLevel.TOLD,
                        OptionalInt.empty());

        NodeCapacity.requireFit(groups, List.of(silent, silent.withMaxReplicas(3)));
        assertThatThrownBy(
                        () -> NodeCapacity.requireFit(groups, List.of(silent.withMaxReplicas(2))))
                .hasMessageContaining("node 'a' would get 3 replicas, and has memory for 2");
    }
}
