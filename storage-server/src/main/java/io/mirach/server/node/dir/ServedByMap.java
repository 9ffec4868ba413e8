package io.mirach.server.node.dir;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Which placement groups a node may serve, and as which Raft groups. A group that lost its majority
 * for good goes on as another Raft group; members of the former one that come back must not serve
 * it beside that. So after a start nothing is served by the map that this node kept: first the meta
 * leader says which map there is by now.
 *
 * <p>Guarded by its owner.
 */
final class ServedByMap {
    private static final long UNKNOWN = -1;

    private Map<PlacementGroupId, PlacementGroup> groups = Map.of();
    private long version = UNKNOWN;
    // What the meta leader said first.
    private long current = UNKNOWN;

    /** Returns whether other groups may be served now. */
    boolean learned(ClusterImage image) {
        boolean news = awaitsMap() || !image.placementGroups().equals(groups);
        groups = image.placementGroups();
        version = image.version();
        return news;
    }

    boolean awaitsMap() {
        return current == UNKNOWN || version < current;
    }

    /**
     * The meta leader said so after this process started.
     *
     * @return whether that was news
     */
    boolean confirmed(long mapVersion) {
        if (current != UNKNOWN) {
            return false;
        }
        current = mapVersion;
        return true;
    }

    /** What may be served: nothing while the map here may be from before a recovery. */
    Collection<PlacementGroup> groups() {
        return awaitsMap()
                ? List.of()
                : groups.values().stream()
                        .filter(group -> group.state() != PlacementGroup.State.RECOVERING)
                        .toList();
    }

    /**
     * Whether a replica of that Raft group may still be created here with nothing in it. Not once
     * the map says that the group is there, or was replaced: an order that comes so late would make
     * an empty group beside the one that holds the data. A map that does not know the Raft group
     * yet is behind the order.
     */
    boolean mayBeCreated(PlacementGroupId id, UUID raftGroupId) {
        return Stream.ofNullable(groups.get(id))
                .noneMatch(
                        group ->
                                group.raftGroupId().equals(raftGroupId)
                                        ? group.state() == PlacementGroup.State.ACTIVE
                                        : group.recovery().stream()
                                                .anyMatch(r -> r.replaced().contains(raftGroupId)));
    }

    Proofs proofs(UUID raftGroupId) {
        return groups.values().stream()
                .filter(group -> group.raftGroupId().equals(raftGroupId))
                .findFirst()
                .map(Proofs::of)
                .orElse(Proofs.NONE);
    }

    /** Whether the newest map here names another Raft group for it, or none that is served. */
    boolean isReplaced(PlacementGroupId id, UUID raftGroupId) {
        return Stream.ofNullable(groups.get(id))
                .anyMatch(
                        group ->
                                group.state() == PlacementGroup.State.RECOVERING
                                        || !group.raftGroupId().equals(raftGroupId));
    }
}
