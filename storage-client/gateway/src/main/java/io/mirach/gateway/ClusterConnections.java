package io.mirach.gateway;

import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.transport.EventLoops;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Connects a gateway to its cluster over the native protocol. */
final class ClusterConnections {
    private ClusterConnections() {}

    /** A {@link ClusterConnector}. */
    static CompletableFuture<MirachClient> connect(
            GatewayConfig config,
            String host,
            String ownerSecret,
            Credentials credentials,
            EventLoops loops) {
        return MirachClients.connect(
                MirachClientConfig.of(
                                config.endpoints().stream().map(HttpEndpoint::toString).toList(),
                                config.name(),
                                host,
                                ownerSecret)
                        // Soon enough to say what is waited for.
                        .withConnectTimeout(Duration.ofSeconds(3))
                        .withRequestTimeout(config.ioTimeout())
                        .with(credentials),
                loops);
    }
}
