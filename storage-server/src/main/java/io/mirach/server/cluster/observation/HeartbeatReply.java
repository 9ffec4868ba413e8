package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterLevel;
import io.mirach.server.probation.Finding;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The meta leader's answer to a heartbeat.
 *
 * @param leader the meta leader's node
 * @param leaderHttpAddress where it serves the admin API
 * @param mapVersion {@link #NO_MAP} while the cluster awaits its migration
 * @param lastSeenMs by node name: milliseconds since its last heartbeat; empty if it is not told
 *     this time
 * @param requiredLevel what nodes must note in their data dirs
 * @param levelInForce empty from a leader of release 0.6.0
 * @param stamp of the reports that the leader has, and that the next heartbeat may leave out
 * @param findings what the leader holds against the node's data dirs
 */
public record HeartbeatReply(
        String leader,
        String leaderHttpAddress,
        long mapVersion,
        Map<String, Long> lastSeenMs,
        int requiredLevel,
        OptionalInt levelInForce,
        Optional<Long> stamp,
        List<Finding> findings) {
    /** Release 0.6.0 also takes it for no confirmation. */
    public static final long NO_MAP = -1;

    public HeartbeatReply {
        Objects.requireNonNull(leader, "leader");
        Objects.requireNonNull(leaderHttpAddress, "leaderHttpAddress");
        lastSeenMs = Map.copyOf(lastSeenMs);
    }

    /**
     * Whether the node may serve by that version. A leader of release 0.6.0 names its map at any
     * level.
     */
    public boolean confirmsMap() {
        // Version 0 is that of a cluster that is being formed.
        return mapVersion == 0 || (mapVersion > 0 && requiredLevel >= ClusterLevel.OLDEST_SERVING);
    }

    /** With the nodes of an earlier reply, if this one tells of none. */
    public HeartbeatReply after(HeartbeatReply earlier) {
        return lastSeenMs.isEmpty()
                ? new HeartbeatReply(
                        leader,
                        leaderHttpAddress,
                        mapVersion,
                        earlier.lastSeenMs,
                        requiredLevel,
                        levelInForce,
                        stamp,
                        findings)
                : this;
    }
}
