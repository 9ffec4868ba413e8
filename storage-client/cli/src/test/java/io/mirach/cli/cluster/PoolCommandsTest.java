package io.mirach.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.pool.LevellingView;
import io.mirach.admin.pool.PoolView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PoolCommandsTest extends CliOnFakeServer {
    private String sent() {
        return server.received().get(server.received().size() - 1).body().orElseThrow().toString();
    }

    @Test
    void createSendsItsSettingsAndShowsThePool() {
        server.on(
                "POST /v1/pools",
                new PoolView(
                        "fast",
                        "nvme",
                        5,
                        Pool.Domain.ZONE,
                        Optional.empty(),
                        8,
                        true,
                        Optional.of(4),
                        true,
                        Optional.empty(),
                        Optional.of(2L << 30),
                        Optional.of(1L << 30),
                        0));

        assertThat(
                        run(
                                        "pool",
                                        "create",
                                        "fast",
                                        "--class=nvme",
                                        "--replicas=5",
                                        "--failure-domain=zone",
                                        "--placement-groups=auto",
                                        "--stripes=4",
                                        "--max-bytes=none")
                                .out())
                .containsPattern("fast +nvme +5 +zone +- +8 +4 .* 1 GiB +2 GiB");
        assertThat(sent().replace("\"", ""))
                .contains(
                        "replicas:5",
                        "deviceClass:nvme",
                        "domain:ZONE",
                        "placementGroups:0",
                        "stripes:4",
                        "maxBytes:-1");
    }

    @Test
    void badSettingsAreNotSent() {
        for (String option :
                List.of("--replicas=4", "--class=A B", "--placement-groups=0", "--max-bytes=x")) {
            assertThat(run("pool", "create", "fast", option).err()).contains("INVALID_ARGUMENT");
        }
        assertThat(run("pool", "set", "fast", "--stripes=65").err()).contains("from 1 to 64");
        assertThat(run("pool", "set", "fast").err()).contains("nothing to set");
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void levellingIsShownAndPaused() {
        var move = new LevellingView.Moving(7, "a", "/1", "b", "/2", 2L << 30, 1L << 30);
        server.on(
                        "GET /v1/levelling",
                        new LevellingView(
                                Layout.Levelling.ON, List.of(move), 2, 5L << 30, Optional.of(180L)))
                .on(
                        "POST /v1/levelling",
                        new LevellingView(
                                Layout.Levelling.STOPPED,
                                List.of(),
                                3,
                                6L << 30,
                                Optional.empty()));

        assertThat(run("rebalance", "show").out().lines())
                .containsExactly(
                        "rebalancing: 1 moving, 2 waiting; 5 GiB left, done in about 3 min",
                        "  pg7 from a /1 to b /2: 1 GiB of 2 GiB left");
        assertThat(run("rebalance", "pause", "--now").out()).startsWith("rebalancing: paused");
        assertThat(sent()).contains("STOPPED");
    }
}
