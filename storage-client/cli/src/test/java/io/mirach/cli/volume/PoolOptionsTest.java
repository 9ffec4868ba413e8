package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ProjectView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.model.Project;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PoolOptionsTest extends CliOnFakeServer {
    @Test
    void aPoolIsSentOnlyIfItIsNamed() {
        assertThat(run("volume create db -s 1G --pool fast --curl".split(" ")).out())
                .contains("\"pool\":\"fast\"");
        assertThat(run("volume create db -s 1G --curl".split(" ")).out())
                .contains("db")
                .doesNotContain("pool");
        assertThat(
                        run("project set web --max-bytes-in a=1KiB --max-bytes-in b=none --curl"
                                        .split(" "))
                                .out())
                .contains("\"maxBytesInPools\":{\"a\":1024,\"b\":-1}");
        assertThat(run("project set web --curl".split(" ")).out())
                .contains("web")
                .doesNotContain("Pools");
    }

    @Test
    void mistakesAreRefusedBeforeAnythingIsSent() {
        assertThat(run("volume create db -s 1G --pool Fast".split(" ")).err())
                .contains("a pool name");
        for (String limit : List.of("fast", "Fast=1G", "fast=", "fast=much")) {
            assertThat(run("project", "set", "web", "--max-bytes-in", limit).err())
                    .contains("--max-bytes-in");
        }
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void projectsAreListedWithTheirUseAndLimitsByPool() {
        Project.Quota quota =
                new Project.Quota(
                        -1,
                        -1,
                        -1,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(Map.of("fast", 2L << 30)));
        server.on(
                "GET /v1/projects",
                List.of(
                        new ProjectView(
                                "web",
                                quota,
                                new Project.Use(1L << 30, 1, 0),
                                Optional.empty(),
                                Optional.of(Map.of("fast", 1L << 30)))));
        assertThat(run("project", "ls").out()).containsPattern("web +fast +1 GiB of 2 GiB");
    }
}
