package io.mirach.server.admin.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Pool;
import io.mirach.server.metadata.MetaFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ExposureTest {
    private final ClusterImage onLoopback =
            MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();

    private static NodeView node(String http, String blocks, String raft) {
        var dir = new DataDirView(Optional.empty(), "/disk", raft + ":3", 1, 1, Pool.DEFAULT_CLASS);
        return new NodeView(
                "new",
                "",
                false,
                Optional.empty(),
                blocks + ":2",
                http + ":1",
                "",
                "",
                Map.of(),
                List.of(dir),
                0,
                OptionalInt.empty(),
                OptionalInt.empty());
    }

    @Test
    void anOpenClusterOnLoopbackTakesNoNodeWithAnyPortBeyondIt() {
        Exposure.requireNoneAdded(onLoopback, node("localhost", "127.0.0.2", "[::1]"));
        for (NodeView exposed :
                List.of(
                        node("192.0.2.1", "localhost", "localhost"),
                        node("localhost", "192.0.2.1", "localhost"),
                        node("localhost", "localhost", "192.0.2.1"))) {
            assertThatThrownBy(() -> Exposure.requireNoneAdded(onLoopback, exposed))
                    .hasMessageContaining("listens at 192.0.2.1");
        }
    }
}
