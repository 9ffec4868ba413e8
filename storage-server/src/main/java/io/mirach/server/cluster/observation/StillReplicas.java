package io.mirach.server.cluster.observation;

import io.mirach.raft.ReplicaStatus;
import io.mirach.server.placement.ClusterSight;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Replicas that apply nothing although their group has committed more. Thread-safe. */
public final class StillReplicas {
    private static final long STILL_NANOS = TimeUnit.SECONDS.toNanos(20);

    private record Behind(long applied, long sinceNanos, long lastNanos) {}

    private final Map<UUID, Long> committed = new HashMap<>();
    private final Map<ClusterSight.Held, Behind> behind = new HashMap<>();

    synchronized void clear() {
        committed.clear();
        behind.clear();
    }

    /**
     * @param wasUp false if the node has just come back: its time away does not count
     */
    synchronized void heard(NodeHeartbeat.ReplicaReport report, boolean wasUp, long nowNanos) {
        ReplicaStatus status = report.status();
        if (status.role() == ReplicaStatus.Role.LEADER) {
            committed.put(status.groupId(), status.commitIndex());
        }
        ClusterSight.Held held = new ClusterSight.Held(report.dataDir(), status.groupId());
        long applied = status.applied().index();
        Behind before = behind.remove(held);
        if (applied < committed.getOrDefault(status.groupId(), -1L)) {
            long sinceNanos =
                    wasUp && before != null && before.applied == applied
                            ? before.sinceNanos
                            : nowNanos;
            behind.put(held, new Behind(applied, sinceNanos, nowNanos));
        }
    }

    public synchronized boolean contains(UUID dataDir, UUID raftGroupId) {
        Behind known = behind.get(new ClusterSight.Held(dataDir, raftGroupId));
        return known != null && known.lastNanos - known.sinceNanos >= STILL_NANOS;
    }
}
