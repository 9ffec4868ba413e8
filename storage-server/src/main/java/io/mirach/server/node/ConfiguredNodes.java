package io.mirach.server.node;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the nodes that the configuration names where they are, while no meta leader is found: if all
 * nodes have new addresses, the map that each has kept leads to none of them. Confined to its
 * thread, on which it blocks.
 */
final class ConfiguredNodes {
    private static final Logger LOG = LoggerFactory.getLogger(ConfiguredNodes.class);
    private static final Duration PAUSE = Duration.ofSeconds(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final List<HttpEndpoint> endpoints;
    private final Credentials credentials;
    private final UUID clusterId;
    private final NodeAddresses addresses;
    private final BooleanSupplier alone;
    private final Runnable found;

    /**
     * @param alone whether no meta leader answers
     * @param found called when nodes have said where they are
     */
    ConfiguredNodes(
            List<HttpEndpoint> endpoints,
            Credentials credentials,
            UUID clusterId,
            NodeAddresses addresses,
            BooleanSupplier alone,
            Runnable found) {
        this.endpoints = endpoints;
        this.credentials = credentials;
        this.clusterId = clusterId;
        this.addresses = addresses;
        this.alone = alone;
        this.found = found;
    }

    /** Ends with the thread. */
    void start(ScheduledExecutorService thread) {
        if (!endpoints.isEmpty()) {
            thread.scheduleWithFixedDelay(this::look, 0, PAUSE.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void look() {
        if (!alone.getAsBoolean()) {
            return;
        }
        for (HttpEndpoint endpoint : endpoints) {
            try {
                NodeView node =
                        new AdminClient(List.of(endpoint), credentials, TIMEOUT, TIMEOUT).node();
                if (node.clusterId().equals(Optional.of(clusterId))) {
                    addresses.told(node.asNode(Scheduler::randomId));
                }
            } catch (MirachException notThere) {
                LOG.debug("{} does not say where it is", endpoint, notThere);
            } catch (RuntimeException e) {
                // A task that throws is not run again.
                LOG.warn("{} cannot be asked where it is: {}", endpoint, e.toString());
            }
        }
        found.run();
    }
}
