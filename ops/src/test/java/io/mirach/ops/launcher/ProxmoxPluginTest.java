package io.mirach.ops.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Runs the Proxmox plug-in's tests that need no cluster. {@code ClosedClusterIT} runs the rest. */
@EnabledOnOs(OS.LINUX)
class ProxmoxPluginTest {
    @Test
    void itHeedsAbortsAvoidsSilentNodesAndSparesConnectedHosts() throws Exception {
        passes("requests.t");
    }

    @Test
    void itGivesADiskOneWriterAndFencesOnlyNodesThatAreOffline() throws Exception {
        passes("nodes.t");
    }

    private static void passes(String tests) throws Exception {
        // A minimal Debian has Perl without its standard modules.
        Process probe = new ProcessBuilder("sh", "-c", "perl -MJSON::PP -MTest::More -e 1").start();
        assumeTrue(probe.waitFor() == 0, "Perl with its standard modules is not installed");
        Process perl = new ProcessBuilder("proxmox/t/" + tests).redirectErrorStream(true).start();
        String output = new String(perl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(perl.waitFor()).as(output).isZero();
    }
}
