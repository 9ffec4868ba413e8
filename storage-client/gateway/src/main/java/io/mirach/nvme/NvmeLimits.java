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
 * @param withoutSecret who may connect to an order that has no secrets
 * @param authenticateDiscovery whether discovery hides an order until its secret is proven
 */
public record NvmeLimits(
        int maxConnections,
        Duration handshakeTimeout,
        Duration stallTimeout,
        Duration peerTimeout,
        long maxPooledBytes,
        WithoutSecret withoutSecret,
        boolean authenticateDiscovery) {
    /** Names and addresses prove nothing: every user of a host has them. */
    public enum WithoutSecret {
        NOBODY,
        /** The kernel, root and the gateway's user, on the gateway's host. */
        LOCAL_ROOT,
        ANYBODY
    }

    /**
     * @param trusted whether the peer is root, or the gateway's user, on this host
     */
    boolean allow(HostOrder order, boolean trusted) {
        return order.secretsVersion().isPresent()
                || withoutSecret == WithoutSecret.ANYBODY
                || (withoutSecret == WithoutSecret.LOCAL_ROOT && trusted);
    }
}
