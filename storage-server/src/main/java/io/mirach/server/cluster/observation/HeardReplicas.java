package io.mirach.server.cluster.observation;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** What each node last said of its replicas, by Raft group. Guarded by its owner. */
final class HeardReplicas {
    /** A report, and who has made it. */
    record Heard(String node, NodeHeartbeat.ReplicaReport report) {}

    private final Map<String, List<NodeHeartbeat.ReplicaReport>> byNode = new HashMap<>();
    private final Map<UUID, List<Heard>> byGroup = new HashMap<>();

    private long changes;

    /** Grows whenever a node says something new. */
    long changes() {
        return changes;
    }

    void clear() {
        byNode.clear();
        byGroup.clear();
    }

    void heard(String node, List<NodeHeartbeat.ReplicaReport> reports) {
        List<NodeHeartbeat.ReplicaReport> before =
                Objects.requireNonNullElse(byNode.put(node, reports), List.of());
        if (before.equals(reports)) {
            return;
        }
        changes++;
        for (NodeHeartbeat.ReplicaReport old : before) {
            requireNonNull(byGroup.get(old.status().groupId()))
                    .removeIf(heard -> heard.node().equals(node));
        }
        for (NodeHeartbeat.ReplicaReport report : reports) {
            byGroup.computeIfAbsent(report.status().groupId(), group -> new ArrayList<>())
                    .add(new Heard(node, report));
        }
    }

    List<Heard> of(UUID raftGroupId) {
        return byGroup.getOrDefault(raftGroupId, List.of());
    }
}
