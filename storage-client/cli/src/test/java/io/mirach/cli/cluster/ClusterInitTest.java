package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterView;
import io.mirach.admin.FakeAdminServer;
import io.mirach.admin.NodeView;
import io.mirach.admin.StatusView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.ClusterLevel;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** {@code mirach cluster init}. */
class ClusterInitTest extends CliOnFakeServer {
    private static NodeView node(String name, boolean initialised) {
        return new NodeView(
                name,
                "1",
                initialised,
                Optional.of(new UUID(7, 7)).filter(id -> initialised),
                "h:1",
                "h:2",
                "",
                "",
                Map.of(),
                List.of(),
                1,
                ClusterLevel.TOLD,
                OptionalInt.empty());
    }

    private static StatusView status(UUID id, int total, int unserved) {
        return new StatusView(
                StatusView.Health.OK,
                List.of(),
                Optional.of(id),
                Optional.empty(),
                1,
                new StatusView.Capacity(0, 0, 0, Optional.empty()),
                List.of(),
                new StatusView.PgCounts(total, total - unserved, 0, unserved, Optional.empty()),
                new StatusView.VolumeCounts(0, 0, 0),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void clusterInitNeedsThreeNodes() throws IOException {
        try (FakeAdminServer second = new FakeAdminServer()) {
            String endpoints =
                    server.endpoint() + "," + second.endpoint() + "," + server.endpoint();
            CliRun run = run("cluster", "init", "--endpoint", endpoints);
            assertThat(run.exitCode()).isEqualTo(4);
            assertThat(run.err()).contains("NOT_ENOUGH_NODES", "names 2");
            assertThat(server.calls()).isEmpty();
            assertThat(second.calls()).isEmpty();
        }
    }

    @Test
    void clusterInitWaitsUntilEveryPlacementGroupIsServed() throws IOException {
        try (FakeAdminServer second = new FakeAdminServer();
                FakeAdminServer third = new FakeAdminServer()) {
            UUID id = UUID.fromString("6f5c0a3e-0000-4000-8000-000000000001");
            server.on(
                            "POST /v1/cluster/init",
                            new ClusterView(
                                    Optional.of(id),
                                    true,
                                    Optional.empty(),
                                    1,
                                    List.of(),
                                    List.of(),
                                    Optional.empty()))
                    .on("GET /v1/status", status(id, 3, 2))
                    .on("GET /v1/status", status(id, 3, 0));
            String endpoints = server.endpoint() + "," + second.endpoint() + "," + third.endpoint();
            CliRun run = run("cluster", "init", "--endpoint", endpoints);
            assertThat(run.err()).contains("waiting for placement groups: 1 of 3 served\n");
            assertThat(run.out())
                    .isEqualTo("cluster " + id + " serves: 0 nodes, 3 placement groups\n");
            assertThat(
                            server.received().stream()
                                    .flatMap(call -> call.body().stream())
                                    .findFirst()
                                    .orElseThrow()
                                    .get("nodes"))
                    .hasSize(3);
        }
    }

    @Test
    void clusterInitDryRunFindsANodeThatBelongsElsewhere() throws IOException {
        try (FakeAdminServer second = new FakeAdminServer();
                FakeAdminServer third = new FakeAdminServer()) {
            server.on("GET /v1/node", node("a", false));
            second.on("GET /v1/node", node("b", true));
            third.on("GET /v1/node", node("c", false));
            CliRun run =
                    run(
                            "cluster",
                            "init",
                            "--dry-run",
                            "--endpoint",
                            server.endpoint() + "," + second.endpoint() + "," + third.endpoint());
            assertThat(run.err()).startsWith("error: ALREADY_INITIALISED: node b at ");
        }
    }
}
