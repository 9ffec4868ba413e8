package io.mirach.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SimulationTest {
    private static final Pattern TRACE = Pattern.compile("trace (\\w{16})");

    @TempDir Path folder;

    @Test
    void aSeedPasses() throws Exception {
        // Seed 1 has tenants, whose keys take time.
        assertThat(tracesIn(simulate(folder, List.of("3")))).hasSize(1);
    }

    @Test
    void everyReplicatedCommandIsListed() {
        assertThat(Stream.concat(Commands.SIMULATED.stream(), Commands.NOT_SIMULATED.stream()))
                .as("let the simulation give a new command, and add it to Commands.SIMULATED")
                .containsExactlyInAnyOrderElementsOf(Commands.all());
    }

    static List<String> tracesIn(String printed) {
        return TRACE.matcher(printed).results().map(found -> found.group(1)).toList();
    }

    /** Returns what a JVM of its own has printed. All seeds must pass. */
    static String simulate(Path folder, List<String> arguments) throws Exception {
        Path output = folder.resolve("output");
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "@"
                                        + Path.of(
                                                Simulation.class
                                                        .getResource("/simulation.options")
                                                        .toURI()),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Simulation.class.getName()));
        command.addAll(arguments);
        Process jvm =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            int exitCode = jvm.waitFor();
            String printed = Files.readString(output);
            System.out.print(printed);
            assertThat(exitCode).withFailMessage(() -> printed).isZero();
            return printed;
        } finally {
            jvm.destroyForcibly();
        }
    }
}
