package io.mirach.server.placement;

import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * What the meta leader knows of single disks, and of what fits on them.
 *
 * @param out the data dirs that their nodes do not serve
 * @param lost those of them that have failed, or have stayed out for too long
 * @param maxReplicas of placement groups, by node
 * @param leastBytes by Raft group: what a copy needs, after one was cancelled for lack of space
 * @param liveBytes by Raft group: what it stores, once that is counted
 * @param stalled the replicas whose backfills have broken off
 * @param isFilling the live bytes change too fast to level replicas or leaders by them
 */
public record DiskSight(
        Set<UUID> out,
        Set<UUID> lost,
        Map<String, Integer> maxReplicas,
        Map<UUID, Long> leastBytes,
        Map<UUID, Long> liveBytes,
        Set<ClusterSight.Held> stalled,
        boolean isFilling) {
    public static final DiskSight NONE =
            new DiskSight(Set.of(), Set.of(), Map.of(), Map.of(), Map.of(), Set.of(), false);

    public DiskSight {
        out = Set.copyOf(out);
        lost = Set.copyOf(lost);
        maxReplicas = Map.copyOf(maxReplicas);
        leastBytes = Map.copyOf(leastBytes);
        liveBytes = Map.copyOf(liveBytes);
        stalled = Set.copyOf(stalled);
    }
}
