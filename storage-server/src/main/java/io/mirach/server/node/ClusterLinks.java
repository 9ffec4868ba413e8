package io.mirach.server.node;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.StorageNode;
import io.mirach.protocol.Frame;
import io.mirach.protocol.cluster.Hello;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.node.forming.NodeSecurity;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * How a node finds and reaches the others. Thread-safe.
 *
 * @param metaGroupId the one that this node follows until it starts again
 * @param leaseConnections for confirming leaders alone
 * @param probeConnections for probes alone
 */
record ClusterLinks(
        UUID clusterId,
        UUID metaGroupId,
        ClusterMap map,
        NodeAddresses addresses,
        NodeConnections connections,
        NodeConnections leaseConnections,
        NodeConnections probeConnections,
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
            NodeSecurity security,
            NodeEnvironment environment) {
        NodeAddresses addresses = new NodeAddresses(map::topology);
        addresses.told(self);
        UUID metaGroupId = map.topology().metaGroupId();
        Supplier<NodeConnections> connect =
                () ->
                        environment.connect(
                                loops,
                                security.credentials(),
                                self.name(),
                                clusterId,
                                generationOf(metaGroupId));
        NodeConnections connections = connect.get();
        ClusterRouting routing =
                new ClusterRouting(
                        addresses::image, connections, loops.next(), RoutingConfig.DEFAULT);
        return new ClusterLinks(
                clusterId,
                metaGroupId,
                map,
                addresses,
                connections,
                connect.get(),
                connect.get(),
                routing,
                security);
    }

    private static Optional<Long> generationOf(UUID metaGroupId) {
        return Optional.of(MetaGeneration.of(metaGroupId))
                .filter(number -> number != MetaGeneration.FIRST);
    }

    /** What this node answers to a greeting. */
    Hello hello(String self) {
        return new Hello(
                Frame.PROTOCOL_VERSION,
                Optional.of(clusterId),
                self,
                Optional.empty(),
                generationOf(metaGroupId));
    }

    /** See {@link NodeConnections#lookUpAhead}. */
    void lookUpAhead() {
        connections.lookUpAhead(addresses.image());
        leaseConnections.lookUpAhead(addresses.image());
        probeConnections.lookUpAhead(addresses.image());
    }

    Optional<String> addressOfDataDir(UUID dataDir) {
        return addresses.image().nodeOfDataDir(dataDir).map(StorageNode::nativeAddress);
    }

    @Override
    public void close() {
        connections.close();
        leaseConnections.close();
        probeConnections.close();
    }
}
