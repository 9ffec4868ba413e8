package io.mirach.server.node;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.OlderDirs;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A stopped node's part in a migration; the meta leader's is in {@code Upgrade}. Blocks. */
@NullMarked
public final class NodeMigration {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final NodeConfig config;
    private final Consumer<String> tell;

    private NodeMigration(NodeConfig config, Consumer<String> tell) {
        this.config = config;
        this.tell = tell;
    }

    /**
     * Fails with CONFLICT while the node runs, or another one answers with an older release.
     *
     * @param tell gets lines for the user
     */
    public static void run(NodeConfig config, Consumer<String> tell) {
        try {
            OlderDirs.mark(config, new NodeMigration(config, tell)::requireNoOlderRelease, tell);
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "node '" + config.name() + "' cannot be migrated: " + e,
                            e)
                    .withRemedy("check the disk, and repeat this as root or as the node's user");
        }
    }

    /** Such a node may still serve, and the mark would take this one away from it for good. */
    private void requireNoOlderRelease(UUID clusterId, List<StorageNode> others) {
        Credentials credentials =
                Credentials.ofMachine(
                        config.security().stateDir().map(Keyring::open).orElse(Keyring.NONE));
        for (StorageNode node : others) {
            if (ask(node, credentials)
                    .filter(view -> view.clusterId().equals(Optional.of(clusterId)))
                    .filter(view -> view.level().orElse(0) < ClusterLevel.NEWEST)
                    .isPresent()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "node '%s' at %s still runs an older release; nothing was changed"
                                        .formatted(node.name(), node.httpAddress()))
                        .withRemedy("stop all nodes and gateways first; see docs/upgrade.md");
            }
        }
    }

    private Optional<NodeView> ask(StorageNode node, Credentials credentials) {
        List<HttpEndpoint> endpoint = List.of(HttpEndpoint.parse(node.httpAddress()));
        try {
            return Optional.of(new AdminClient(endpoint, credentials, TIMEOUT, TIMEOUT).node());
        } catch (MirachException e) {
            // No refusal: a node that was away for long may be trusted no more.
            if (e.code() != ErrorCode.UNREACHABLE) {
                tell.accept(
                        "node " + node.name() + " does not tell its release: " + e.getMessage());
            }
            return Optional.empty();
        }
    }
}
