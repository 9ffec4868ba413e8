package io.mirach.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupModelTest {
    private static final int SEEDS = Integer.getInteger("mirach.backupSeeds", 16);

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void restoresAndPromotionsGiveWhatWasAskedFor(@TempDir Path folder) throws Exception {
        // Seed 0 has the fixed failovers. A JVM costs as much as several seeds, so all share one.
        String printed = SimulationTest.simulate(folder, List.of("--backups", "0-" + SEEDS, "1"));

        List<String> traces = SimulationTest.tracesIn(printed);
        assertThat(traces).as("a seed repeats its run").hasSize(SEEDS + 2).endsWith(traces.get(1));
        assertThat(printed.substring(printed.indexOf("steps that succeeded")))
                .as("each kind of step succeeds repeatedly")
                .contains(
                        "promote lossless=",
                        "fail back=",
                        "retire key version=",
                        "revert=",
                        "continue after trash=",
                        "restore second of group=",
                        "expire deleted=")
                .doesNotContainPattern("=[01]\\b");
    }
}
