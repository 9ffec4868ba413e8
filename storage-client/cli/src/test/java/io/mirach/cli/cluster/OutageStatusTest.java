package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.OutageView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.NodeDuty;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OutageStatusTest extends CliOnFakeServer {
    private void loseQuorum(Optional<OutageView> outage) {
        var dead =
                new NodeSummary(
                        "node-2",
                        "b:1",
                        "b:2",
                        "",
                        "",
                        Map.of(),
                        NodeSummary.State.DOWN,
                        21_000,
                        1,
                        NodeDuty.State.IN_SERVICE,
                        0,
                        1);
        server.refuse("GET /v1/status", "NOT_READY", "no quorum", "start it")
                .refuse("GET /v1/nodes", "NOT_READY", "no quorum", "start it")
                .on(
                        "GET /v1/cluster",
                        new ClusterView(
                                Optional.empty(),
                                true,
                                Optional.empty(),
                                7,
                                List.of("node-2"),
                                List.of(dead),
                                outage));
    }

    @Test
    void commandsShowTheNodesAndKeepTheirExitCodes() {
        loseQuorum(Optional.of(new OutageView(20_000, "no quorum", "start it")));
        Map.of("status", 4, "node ls", 4, "cluster show", 0)
                .forEach(
                        (command, exitCode) -> {
                            for (String format : List.of("table", "json")) {
                                CliRun run = run((command + " -o " + format).split(" "));
                                assertThat(run.exitCode()).as(run.err()).isEqualTo(exitCode);
                                assertThat(run.out()).contains("node-2", "DOWN");
                                assertThat(run.out() + run.err()).contains("no quorum", "start it");
                            }
                        });
        assertThat(run("status").out()).contains("ERROR", "20 s old");
        assertThat(run("status", "-o", "json").out())
                .contains("ERROR", "20000")
                .doesNotContain("pgs");
    }

    @Test
    void theStaleNodesOfAnOlderReleaseAreNotShown() {
        loseQuorum(Optional.empty());
        assertThat(run("status").out()).isEmpty();
        assertThat(run("node", "ls").out()).isEmpty();
    }
}
