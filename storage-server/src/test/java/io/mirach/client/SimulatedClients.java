package io.mirach.client;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.trust.Caller;
import io.mirach.server.simulation.world.Network;
import io.mirach.server.simulation.world.SimulatedThread;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Starts real clients on a simulated network. */
public final class SimulatedClients {
    private SimulatedClients() {}

    /**
     * @param map what the nodes would tell a client by HTTP
     */
    public static CompletableFuture<MirachClient> connect(
            Caller caller, Network network, SimulatedThread loop, Supplier<ClusterImage> map) {
        String name =
                caller.role().isUser()
                        ? Caller.holder(caller.name(), caller.digest())
                        : caller.address();
        ClientNetwork simulated =
                new ClientNetwork() {
                    @Override
                    ClusterBootstrap.Found firstContact(MirachClientConfig config) {
                        return new ClusterBootstrap.Found(
                                map.get().clusterId(), map.get().metaAddresses());
                    }

                    @Override
                    NodeConnections connect(
                            MirachClientConfig config,
                            EventLoops loops,
                            Supplier<Optional<UUID>> clusterId) {
                        return network.connect(loop, caller, Optional.empty());
                    }
                };
        MirachClientConfig config =
                MirachClientConfig.of(List.of("127.0.0.1:1"), name, name, "secret of " + name);
        return new ClusterClient(config, EventLoops.of(loop), false, simulated).start();
    }
}
