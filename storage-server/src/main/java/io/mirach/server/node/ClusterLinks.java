package io.mirach.server.node;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.ClusterMap;
import io.mirach.server.cluster.NodeAddresses;
import java.util.Optional;
import java.util.UUID;

/**
 * How a node finds and reaches the others. Thread-safe.
 *
 * @param leaseConnections for read leases alone
 */
record ClusterLinks(
        UUID clusterId,
        ClusterMap map,
        NodeAddresses addresses,
        NodeConnections connections,
        NodeConnections leaseConnections,
        ClusterRouting routing,
        NodeSecurity security)
        implements AutoCloseable {
    /**
     * @param loops must outlive the links
     */
    static ClusterLinks open(
            UUID clusterId,
            StorageNode self,
            ClusterMap map,
            EventLoops loops,
            NodeSecurity security) {
        NodeAddresses addresses = new NodeAddresses(map::topology);
        addresses.told(self);
        NodeConnections connections = connect(clusterId, self, loops, security);
        ClusterRouting routing =
                new ClusterRouting(
                        addresses::image, connections, loops.next(), RoutingConfig.DEFAULT);
        return new ClusterLinks(
                clusterId,
                map,
                addresses,
                connections,
                connect(clusterId, self, loops, security),
                routing,
                security);
    }

    private static NodeConnections connect(
            UUID clusterId, StorageNode self, EventLoops loops, NodeSecurity security) {
        return new NodeConnections(
                loops,
                TransportConfig.DEFAULT.with(security.credentials()),
                self.name(),
                () -> Optional.of(clusterId));
    }

    /** See {@link NodeConnections#lookUpAhead}. */
    void lookUpAhead() {
        connections.lookUpAhead(addresses.image());
        leaseConnections.lookUpAhead(addresses.image());
    }

    Optional<String> addressOfDataDir(UUID dataDir) {
        return addresses.image().nodeOfDataDir(dataDir).map(StorageNode::nativeAddress);
    }

    @Override
    public void close() {
        connections.close();
        leaseConnections.close();
    }
}
