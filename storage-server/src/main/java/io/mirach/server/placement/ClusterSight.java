package io.mirach.server.placement;

import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.server.probation.Ranks;
import io.mirach.server.store.space.FreeSpace;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * What the meta leader sees of the cluster when it plans.
 *
 * @param leaders of the groups that have one
 * @param meta the leader of the meta group, if it has one
 * @param up the nodes that are heard
 * @param away those that have not been heard for so long that they are to be replaced
 * @param arrived those that are to join, and are heard with the data dirs that they were given
 * @param held what the nodes that are heard say they hold
 * @param rooms by data dir, of the nodes that are heard
 * @param ranks which data dirs should not lead
 * @param nowMs wall clock
 */
public record ClusterSight(
        Map<PlacementGroupId, LeaderView> leaders,
        Optional<LeaderView> meta,
        Set<String> up,
        Set<String> away,
        Set<String> arrived,
        List<Held> held,
        Map<UUID, Room> rooms,
        Ranks ranks,
        DiskSight disks,
        long nowMs) {
    public ClusterSight {
        leaders = Map.copyOf(leaders);
        up = Set.copyOf(up);
        away = Set.copyOf(away);
        arrived = Set.copyOf(arrived);
        held = List.copyOf(held);
        rooms = Map.copyOf(rooms);
    }

    /** A replica in a data dir. */
    public record Held(UUID dataDir, UUID raftGroupId) {}

    /**
     * The room in a data dir.
     *
     * @param usedBytes taken by Mirach's own files
     * @param availableBytes free on its file system
     * @param capacityBytes of its file system without reserved blocks, which {@code df} leaves out
     *     of its percentage too
     * @param low whether it is so little that writes are refused
     * @param fileSystem equal for data dirs that share their space
     */
    public record Room(
            long usedBytes,
            long availableBytes,
            long capacityBytes,
            boolean low,
            String fileSystem,
            String deviceClass) {

        /** The part of it that new data may be planned for, if its groups store so much. */
        public double free(long liveBytes) {
            double taken = (double) (capacityBytes - availableBytes - usedBytes + liveBytes);
            return low
                    ? 0
                    : FreeSpace.MAX_LIVE_PERCENT / 100.0 - taken / Math.max(1, capacityBytes);
        }
    }

    /** Whether a group's members are those of the map, up, current and sound, and none changes. */
    public boolean isWhole(PlacementGroup group) {
        return GroupInSight.isWhole(group.replicaSet(), leaderOf(group), Proofs.of(group));
    }

    Optional<LeaderView> leaderOf(PlacementGroup group) {
        return Optional.ofNullable(leaders.get(group.id()));
    }
}
