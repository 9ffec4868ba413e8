package io.mirach.nbd;

import java.time.Duration;
import java.util.Objects;

/**
 * What an NBD server allows its clients.
 *
 * @param maxConnections one more ends the oldest unfinished handshake; without any, it is closed
 * @param maxOptions options of one handshake
 * @param maxOptionBytes longer option data is read and refused with NBD_REP_ERR_TOO_BIG
 * @param handshakeTimeout longest time between two whole options
 * @param maxInFlightRequests of one connection, counted until the reply is in the socket; further
 *     ones are not read
 * @param maxInFlightBytes payload of one connection's requests and replies, at least 32 MiB
 * @param memoryBytes payload over all connections. Half of it is lent without waiting, to each
 *     connection the less the less is left, so that small requests never wait for other
 *     connections; the other half is a pool that large ones queue for
 * @param stallTimeout a connection that moves no byte for so long is closed if it holds memory
 *     which others wait for, or if its client leaves replies unread and has ended or must prove
 *     that it is there
 * @param peerTimeout a TCP connection is closed when the client's host has been silent for so long,
 *     though it was asked
 */
public record NbdLimits(
        int maxConnections,
        int maxOptions,
        int maxOptionBytes,
        Duration handshakeTimeout,
        int maxInFlightRequests,
        long maxInFlightBytes,
        long memoryBytes,
        Duration stallTimeout,
        Duration peerTimeout) {
    public static final NbdLimits DEFAULT =
            new NbdLimits(
                    4000,
                    4096,
                    64 << 10,
                    Duration.ofSeconds(30),
                    1024,
                    64L << 20,
                    256L << 20,
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(45));

    public NbdLimits {
        Objects.requireNonNull(handshakeTimeout, "handshakeTimeout");
        Objects.requireNonNull(stallTimeout, "stallTimeout");
        Objects.requireNonNull(peerTimeout, "peerTimeout");
        check(maxConnections >= 1, "limits.connections must be at least 1");
        check(maxOptions >= 1, "maxOptions must be at least 1");
        check(maxOptionBytes >= 8 << 10, "maxOptionBytes must be at least 8 KiB");
        check(maxInFlightRequests >= 1, "limits.requests-in-flight must be at least 1");
        check(
                maxInFlightBytes >= NbdProtocol.MAX_PAYLOAD_BYTES,
                "limits.bytes-in-flight must be at least 32 MiB");
        check(
                memoryBytes / 2 >= 2L * NbdProtocol.MAX_PAYLOAD_BYTES,
                "limits.memory must be at least 128 MiB");
        check(handshakeTimeout.toMillis() > 0, "limits.handshake-timeout must be positive");
        check(stallTimeout.toMillis() > 0, "limits.stall-timeout must be positive");
        check(
                peerTimeout.toSeconds() >= 5 && peerTimeout.toHours() <= 24,
                "limits.peer-timeout must be from 5 seconds to a day");
    }

    private static void check(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }

    /** What is lent without waiting. */
    long lentBytes() {
        return memoryBytes / 2;
    }

    /** What connections queue for when that does not suffice. */
    long pooledBytes() {
        return memoryBytes - lentBytes();
    }

    /**
     * Half the pool at most, so that one stalled client leaves room for every request of others.
     */
    public long maxPooledBytesPerConnection() {
        return Math.min(maxInFlightBytes, pooledBytes() / 2);
    }
}
