package io.mirach.gateway;

import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.MirachException;

/**
 * Under which name or address clients reach a gateway over TCP.
 *
 * @param host without the brackets of IPv6
 * @param port 0 for those that the gateway listens on
 */
record AdvertisedAddress(String host, int port) {
    private static final String SCHEME = "tcp://";

    AdvertisedAddress {
        if (!host.matches("[A-Za-z0-9._-]+|[0-9A-Fa-f:.]+(%[A-Za-z0-9._-]+)?")) {
            throw new IllegalArgumentException("not a host: '" + host + "'");
        }
        if (isWildcard(host)) {
            throw new IllegalArgumentException(
                    "clients reach nobody at " + host + ": name this host, or its address");
        }
    }

    /** Reads {@code HOST}, {@code HOST:PORT} or {@code tcp://HOST:PORT}. */
    static AdvertisedAddress parse(String text) {
        String address = text.startsWith(SCHEME) ? text.substring(SCHEME.length()) : text;
        boolean hasPort = address.matches("\\[.*]:.*|[^:]*:[^:]*");
        if (!hasPort) {
            return new AdvertisedAddress(
                    address.matches("\\[.*]")
                            ? address.substring(1, address.length() - 1)
                            : address,
                    0);
        }
        try {
            NodeAddress whole = NodeAddress.parse(address);
            if (whole.port() == 0) {
                throw new IllegalArgumentException("not a port: 0");
            }
            return new AdvertisedAddress(whole.host(), whole.port());
        } catch (MirachException malformed) {
            throw new IllegalArgumentException(malformed.getMessage(), malformed);
        }
    }

    /** Whether it means every address of this host: to listen on, not to connect to. */
    static boolean isWildcard(String host) {
        return host.matches("0\\.0\\.0\\.0|0|\\*|[0:]*::[0:]*|0+(:0+){7}");
    }
}
