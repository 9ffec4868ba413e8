package io.mirach.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class SimulationTest {
    private static final Pattern TRACE = Pattern.compile("trace (\\w{16})");

    @TempDir Path folder;

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void aFewSeedsPassAndGiveTheSameTraceInAnotherJvm() throws Exception {
        boolean quick = System.getProperty("mirach.seed") != null;
        // Seed 1 has tenants, whose keys take time.
        List<String> traces = tracesOf(quick ? "3" : "1-3");
        assertThat(traces).hasSize(quick ? 1 : 3).doesNotHaveDuplicates();
        if (!quick) {
            // Without the seeds before it, as a replay runs it.
            assertThat(tracesOf("3")).containsExactly(traces.get(2));
        }
    }

    @Test
    void everyReplicatedCommandIsListed() {
        assertThat(Stream.concat(Commands.SIMULATED.stream(), Commands.NOT_SIMULATED.stream()))
                .as("let the simulation give a new command, and add it to Commands.SIMULATED")
                .containsExactlyInAnyOrderElementsOf(Commands.all());
    }

    private List<String> tracesOf(String seeds) throws Exception {
        Path output = folder.resolve("output");
        Process jvm =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "@"
                                        + Path.of(
                                                Simulation.class
                                                        .getResource("/simulation.options")
                                                        .toURI()),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Simulation.class.getName(),
                                seeds)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            int exitCode = jvm.waitFor();
            String printed = Files.readString(output);
            System.out.print(printed);
            assertThat(exitCode).withFailMessage(() -> printed).isZero();
            return TRACE.matcher(printed).results().map(found -> found.group(1)).toList();
        } finally {
            jvm.destroyForcibly();
        }
    }
}
