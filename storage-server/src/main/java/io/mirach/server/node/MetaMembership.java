package io.mirach.server.node;

import io.mirach.model.ClusterImage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Whether this node's replica of the meta group still supplies its map. A replica that was removed
 * from the group is not told so, and its last map names it as a member. Only heartbeats show that
 * the map has moved on. Confined to the map thread.
 */
final class MetaMembership {
    // Far longer than a member takes to apply an entry.
    private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final String node;
    private final LongSupplier nanoTime;
    private long awaitedVersion;
    private long awaitedSinceNanos;

    MetaMembership(String node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
    }

    /**
     * @param leaderVersion of the map, in the last reply to a heartbeat
     */
    boolean isCurrent(ClusterImage topology, long leaderVersion) {
        long nowNanos = nanoTime.getAsLong();
        if (topology.version() >= awaitedVersion) {
            awaitedVersion = leaderVersion;
            awaitedSinceNanos = nowNanos;
        }
        return nowNanos - awaitedSinceNanos < MAX_LAG_NANOS
                && topology.metaReplicas().holders().stream()
                        .anyMatch(replica -> replica.node().equals(node));
    }
}
