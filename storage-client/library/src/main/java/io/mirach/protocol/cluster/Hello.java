package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;
import java.util.UUID;

/**
 * First on a connection, both ways. A node that belongs to another cluster refuses with
 * WRONG_CLUSTER.
 *
 * @param clusterId empty when the sender does not know it yet
 * @param from the sender, for logs
 * @param token of a user; machines are known by their keys
 * @param metaGeneration of a node whose meta group was recovered: which one it follows
 */
public record Hello(
        int protocolVersion,
        Optional<UUID> clusterId,
        String from,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> token,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> metaGeneration) {

    /** For logs: the token stays out. */
    @Override
    public String toString() {
        return "Hello[" + protocolVersion + ", " + clusterId + ", " + from + "]";
    }
}
