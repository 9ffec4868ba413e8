package io.mirach.ops.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Runs the Proxmox plug-in's tests that need no cluster. {@code ClosedClusterIT} runs the rest. */
@EnabledOnOs(OS.LINUX)
class ProxmoxPluginTest {
    @Test
    void itHeedsAbortsAvoidsSilentNodesAndSparesConnectedHosts() throws Exception {
        Process perl = new ProcessBuilder("proxmox/t/requests.t").redirectErrorStream(true).start();
        String output = new String(perl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(perl.waitFor()).as(output).isZero();
    }
}
