package io.mirach.protocol.cluster;

import java.util.List;
import java.util.Objects;

/**
 * Asks the meta leader for a new certificate for the key of the connection. Answered with the chain
 * in PEM, as a JSON string.
 *
 * @param publicKey in PEM
 * @param hosts where a node is reached. A gateway's are those that it was invited with: else it
 *     could pose as a node to programs that check host names alone.
 */
public record Certify(String publicKey, List<String> hosts) {
    public Certify {
        Objects.requireNonNull(publicKey, "publicKey");
        hosts = List.copyOf(hosts);
    }
}
