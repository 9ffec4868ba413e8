package io.mirach.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** It runs beside the tests of clusters, which wait much and leave it a core. */
class SimulationIT {
    private static final int SEEDS = 30;

    @TempDir Path folder;

    @Test
    @Timeout(value = 40, unit = TimeUnit.MINUTES)
    void seedsPassAndGiveTheSameTraceInAnotherJvm() throws Exception {
        List<String> traces = tracesOf("1-" + SEEDS);
        assertThat(traces).hasSize(SEEDS).doesNotHaveDuplicates();
        // Without the seeds before it, as a replay runs it.
        assertThat(tracesOf("3")).containsExactly(traces.get(2));
    }

    private List<String> tracesOf(String seeds) throws Exception {
        return SimulationTest.tracesIn(SimulationTest.simulate(folder, List.of(seeds)));
    }
}
