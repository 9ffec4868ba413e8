package io.mirach.nvme;

import io.mirach.model.HostOrder;
import java.time.Duration;

/**
 * What the target allows its hosts.
 *
 * @param maxConnections one more ends the oldest that is no queue yet; without any, it is closed
 * @param handshakeTimeout until a connection is a queue
 * @param stallTimeout for the rest of a PDU, for data that was asked for, and for taking replies
 * @param peerTimeout see {@link io.mirach.serving.TcpListeners#configure}
 * @param maxPooledBytes of the shared memory, for one connection
 * @param requireAuthentication whether to refuse the hosts of orders without secrets
 * @param authenticateDiscovery whether discovery hides an order until its secret is proven
 */
public record NvmeLimits(
        int maxConnections,
        Duration handshakeTimeout,
        Duration stallTimeout,
        Duration peerTimeout,
        long maxPooledBytes,
        boolean requireAuthentication,
        boolean authenticateDiscovery) {
    boolean allow(HostOrder order) {
        return !requireAuthentication || order.secretsVersion().isPresent();
    }
}
