package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.NodeSummary;
import io.mirach.admin.VolumeView;
import io.mirach.command.ExitCode;
import io.mirach.model.NodeDuty;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Commands as processes: what a signal and a reader that goes away do to them. */
class SignalsIT extends CliOnFakeServer {
    private Process start(String... args) throws IOException {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                MirachCli.class.getName()));
        command.addAll(List.of(args));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("MIRACH_ENDPOINT", server.endpoint().toString());
        return builder.start();
    }

    private static int exitCode(Process process) throws InterruptedException {
        assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
        return process.exitValue();
    }

    @Test
    void aWaitingCommandSaysWhatItLeavesAndEndsWithTheSignalsNumber() throws Exception {
        NodeSummary draining =
                new NodeSummary(
                        "node-4",
                        "127.0.0.1:2",
                        server.endpoint().toString(),
                        "",
                        "",
                        Map.of(),
                        NodeSummary.State.UP,
                        100,
                        1,
                        NodeDuty.State.DRAINING,
                        0,
                        1);
        server.on("POST /v1/nodes/node-4/duty", draining)
                .on("GET /v1/nodes", List.of(draining))
                .on("GET /v1/pgs", List.of());
        Process process = start("node", "drain", "node-4");
        try (BufferedReader err = process.errorReader(StandardCharsets.UTF_8)) {
            assertThat(err.readLine()).startsWith("1 replica left");
            // Process.destroy() would close the streams as well.
            process.toHandle().destroy();
            assertThat(exitCode(process)).isEqualTo(ExitCode.TERMINATED.number());
            assertThat(err.lines().toList())
                    .singleElement()
                    .asString()
                    .startsWith("ended before it was done: node node-4 is still draining; ");
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void aWatchEndsOnceItsReaderHasGone() throws Exception {
        server.on("GET /v1/volumes", List.<VolumeView>of());
        Process process = start("volume", "ls", "--watch", "1");
        try {
            try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
                assertThat(out.readLine()).startsWith("NAME");
            }
            assertThat(exitCode(process)).isEqualTo(ExitCode.READER_GONE.number());
            assertThat(process.errorReader(StandardCharsets.UTF_8).lines()).isEmpty();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
