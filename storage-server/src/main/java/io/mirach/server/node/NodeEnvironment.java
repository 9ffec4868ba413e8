package io.mirach.server.node;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ratis.RatisHost;
import io.mirach.server.alert.Courier;
import io.mirach.server.alert.NetworkCourier;
import io.mirach.server.keys.KeyService;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.transport.NativeServer;
import io.mirach.server.transport.NativeServerConfig;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * What a {@link ClusterMember} runs on: event loops, sockets and Raft. The simulation overrides
 * them.
 */
class NodeEnvironment {
    private final RaftHost.FailureListener failureListener;

    /**
     * @param failureListener is told when the node cannot go on
     */
    NodeEnvironment(RaftHost.FailureListener failureListener) {
        this.failureListener = failureListener;
    }

    final RaftHost.FailureListener failureListener() {
        return failureListener;
    }

    RaftHost.Factory raft() {
        return RatisHost::start;
    }

    KeyService keyService(SecurityConfig config) {
        return new KeyService(config.transit(), new SecureRandom());
    }

    Courier courier() {
        return new NetworkCourier();
    }

    EventLoops startLoops(LoopConfig config) {
        return EventLoops.start("mirach-io", config);
    }

    NodeConnections connect(
            EventLoops loops,
            Credentials credentials,
            String self,
            UUID clusterId,
            Optional<Long> metaGeneration) {
        return new NodeConnections(
                loops,
                TransportConfig.DEFAULT.with(credentials),
                self,
                () -> Optional.of(clusterId),
                metaGeneration);
    }

    /** Serves the native protocol until the result is run. */
    Runnable listen(
            NodeAddress address,
            EventLoops loops,
            Map<Opcode, RequestHandler> handlers,
            Supplier<Hello> hello,
            Authenticator authenticator)
            throws IOException {
        return NativeServer.start(
                        NativeServerConfig.at(address), loops, handlers, hello, authenticator)
                ::close;
    }
}
