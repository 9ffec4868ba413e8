package io.mirach.server.node.config;

import io.mirach.client.transport.NodeAddress;
import io.mirach.key.KeyWrapper;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What a node needs in a secured cluster.
 *
 * @param stateDir keeps its key, and has the admin socket; without it the node can only be open
 * @param auditSyslog a syslog daemon on this machine, by TCP
 * @param transit the key service that holds the master keys of encrypted projects
 * @param refuseOtherUsers whether, of this machine, only root and its own user and group connect
 */
public record SecurityConfig(
        Optional<Path> stateDir,
        Optional<NodeAddress> auditSyslog,
        Optional<KeyWrapper> transit,
        boolean refuseOtherUsers) {
    public static final SecurityConfig NONE =
            new SecurityConfig(Optional.empty(), Optional.empty(), Optional.empty(), false);

    // The kernel's limit, less what Java keeps for itself.
    private static final int MAX_SOCKET_BYTES = 106;

    public SecurityConfig {
        if (stateDir.map(SecurityConfig::socketIn)
                .filter(
                        socket ->
                                socket.toString().getBytes(StandardCharsets.UTF_8).length
                                        > MAX_SOCKET_BYTES)
                .isPresent()) {
            throw new IllegalArgumentException(
                    "state-dir: too long for the path of a unix socket in it");
        }
        if (auditSyslog.filter(daemon -> !daemon.isLoopback()).isPresent()) {
            throw new IllegalArgumentException(
                    "audit-syslog: it gets plain text, so it must be a loopback address");
        }
    }

    private static Path socketIn(Path stateDir) {
        return stateDir.resolve("admin.sock");
    }

    public Optional<Path> adminSocket() {
        return stateDir.map(SecurityConfig::socketIn);
    }
}
