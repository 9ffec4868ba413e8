package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * Makes an uninitialised node a member of a cluster. Sent by the node that runs {@code cluster
 * init} to each node, itself included; sent again with the same content it changes nothing. Refused
 * with ALREADY_INITIALISED by a node that belongs to another cluster.
 *
 * @param dataDirIds one per data dir of the node, in the order of {@link NodeView#dataDirs}
 * @param metaMembers who forms the meta group; empty strings are not allowed
 * @param level what the cluster requires. Release 0.6.0 and later always send it
 */
public record NodeInitRequest(
        UUID clusterId,
        UUID metaGroupId,
        List<UUID> dataDirIds,
        List<MetaMember> metaMembers,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) OptionalInt level) {
    public NodeInitRequest {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(metaGroupId, "metaGroupId");
        dataDirIds = List.copyOf(dataDirIds);
        metaMembers = List.copyOf(metaMembers);
    }

    public NodeInitRequest(
            UUID clusterId,
            UUID metaGroupId,
            List<UUID> dataDirIds,
            List<MetaMember> metaMembers,
            int level) {
        this(clusterId, metaGroupId, dataDirIds, metaMembers, OptionalInt.of(level));
    }

    /** A member of the meta group. */
    public record MetaMember(String node, UUID dataDir, String raftAddress, String nativeAddress) {
        public MetaMember {
            Objects.requireNonNull(node, "node");
            Objects.requireNonNull(dataDir, "dataDir");
            Objects.requireNonNull(raftAddress, "raftAddress");
            Objects.requireNonNull(nativeAddress, "nativeAddress");
        }
    }
}
