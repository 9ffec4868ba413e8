package io.mirach.server.cluster.observation;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Tells nodes who else is up. They only log and show that, and the table grows with the cluster: so
 * in a large one each node is told less often. Thread-safe.
 */
public final class NewsOfNodes {
    private static final int TOLD_PER_SECOND = 5;

    private final NodeObservations observations;
    private final LongSupplier clockMs;

    // Guarded by this.
    private final Map<String, Long> toldAtMs = new HashMap<>();

    public NewsOfNodes(NodeObservations observations, LongSupplier clockMs) {
        this.observations = observations;
        this.clockMs = clockMs;
    }

    /** Milliseconds since each node was heard; empty if {@code node} is not told this time. */
    public synchronized Map<String, Long> lastSeenMs(String node, Set<String> nodes) {
        long nowMs = clockMs.getAsLong();
        // Less the second until the next heartbeat.
        long everyMs = (nodes.size() / TOLD_PER_SECOND - 1) * 1000L;
        if (Math.abs(nowMs - toldAtMs.getOrDefault(node, 0L)) < everyMs) {
            return Map.of();
        }
        Map<String, Long> seen = new HashMap<>();
        nodes.forEach(other -> observations.lastSeenMs(other).ifPresent(ms -> seen.put(other, ms)));
        // Else a node would take those for down that a new leader has not heard yet.
        if (nodes.contains(node) && observations.hasListenedEnough()) {
            toldAtMs.put(node, nowMs);
        }
        return seen;
    }
}
