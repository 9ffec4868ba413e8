package io.mirach.client;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** How a client reaches the nodes. The simulation overrides both ways. */
class ClientNetwork {
    static final ClientNetwork REAL = new ClientNetwork();

    /** Asks the endpoints by HTTP where the nodes are. Blocks. */
    ClusterBootstrap.Found firstContact(MirachClientConfig config) {
        return ClusterBootstrap.ask(config.endpoints(), config.transport().credentials());
    }

    NodeConnections connect(
            MirachClientConfig config, EventLoops loops, Supplier<Optional<UUID>> clusterId) {
        return new NodeConnections(loops, config.transport(), config.gateway(), clusterId);
    }
}
