package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.client.transport.NodeAddress;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeDraft;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.SecurityConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An open cluster as {@code mirach dev} runs it, and another user of its machine. */
class NeighboursIT {
    private static final int STRANGER = 65_533;

    @TempDir Path folder;

    /** What the node answers, and "ended" if it has hung up in time. */
    private static String ask(int uid, NodeAddress address, String request, int seconds)
            throws Exception {
        Process client =
                new ProcessBuilder(
                                "setpriv",
                                "--reuid=" + uid,
                                "--regid=" + uid,
                                "--clear-groups",
                                "bash",
                                "-c",
                                "exec 3<>/dev/tcp/$0/$1 && printf \"$2\" >&3 && timeout $3 cat <&3 && echo ended",
                                address.host(),
                                String.valueOf(address.port()),
                                request,
                                String.valueOf(seconds))
                        .redirectErrorStream(true)
                        .start();
        return new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void anotherUserIsRefusedAtEveryPort() throws Exception {
        assumeTrue(Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0), "needs root");
        var security =
                new SecurityConfig(Optional.empty(), Optional.empty(), Optional.empty(), true);
        try (InProcessCluster cluster =
                new InProcessCluster(
                        folder,
                        3,
                        1,
                        config -> NodeDraft.edited(config, draft -> draft.security = security))) {
            cluster.startAll();
            assertThat(cluster.init().initialised()).isTrue();
            NodeConfig node = cluster.config(0);

            String get = "GET /v1/cluster HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n";
            assertThat(ask(0, node.httpAddress(), get, 30)).contains("node-1");
            assertThat(ask(STRANGER, node.httpAddress(), get, 30))
                    .contains("FORBIDDEN")
                    .doesNotContain("node-1");
            for (NodeAddress port : List.of(node.nativeAddress(), node.raftAddress())) {
                assertThat(ask(0, port, "", 1)).doesNotContain("ended");
                assertThat(ask(STRANGER, port, "", 4)).isEqualTo("ended\n");
            }
        }
    }
}
