package io.mirach.server.placement;

import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * What the meta leader knows of single disks, and of what fits on them.
 *
 * @param out the data dirs that their nodes do not serve
 * @param lost those of them that have failed, or have stayed out for too long
 * @param maxReplicas of placement groups, by node; none from older releases
 * @param leastBytes by Raft group: what a copy had taken when it was given up for lack of space
 * @param liveBytes by Raft group: what it stores, once that is counted
 * @param atLevel4 whether all nodes count that, can hold two replicas of a group, and receive a
 *     copy on each disk
 */
public record DiskSight(
        Set<UUID> out,
        Set<UUID> lost,
        Map<String, Integer> maxReplicas,
        Map<UUID, Long> leastBytes,
        Map<UUID, Long> liveBytes,
        boolean atLevel4) {
    public static final DiskSight NONE =
            new DiskSight(Set.of(), Set.of(), Map.of(), Map.of(), Map.of(), false);

    public DiskSight {
        out = Set.copyOf(out);
        lost = Set.copyOf(lost);
        maxReplicas = Map.copyOf(maxReplicas);
        leastBytes = Map.copyOf(leastBytes);
        liveBytes = Map.copyOf(liveBytes);
    }
}
