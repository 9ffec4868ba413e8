package io.mirach.server.metadata.move;

import io.mirach.model.ClusterImage;
import io.mirach.model.GroupRecovery;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * Placement groups and pools that go.
 *
 * @param groups they take no more slots, and leave the map once they are empty
 * @param pools they leave with their last group
 * @param removed the Raft groups of those that have left, whose replicas are deleted wherever they
 *     turn up
 */
public record Retirement(
        SortedSet<PlacementGroupId> groups,
        SortedSet<String> pools,
        SortedMap<UUID, PlacementGroupId> removed) {
    public static final Retirement NONE =
            new Retirement(new TreeSet<>(), new TreeSet<>(), new TreeMap<>());

    public Retirement {
        groups = TreePSet.from(groups);
        pools = TreePSet.from(pools);
        removed = TreePMap.from(removed);
    }

    public Retirement with(Collection<PlacementGroupId> more, Collection<String> morePools) {
        return new Retirement(
                TreePSet.from(groups).plusAll(more),
                TreePSet.from(pools).plusAll(morePools),
                removed);
    }

    public Retirement without(PlacementGroup group) {
        TreePMap<UUID, PlacementGroupId> all =
                TreePMap.from(removed).plus(group.raftGroupId(), group.id());
        for (UUID earlier : group.recovery().map(GroupRecovery::replaced).orElse(List.of())) {
            all = all.plus(earlier, group.id());
        }
        return new Retirement(TreePSet.from(groups).minus(group.id()), pools, all);
    }

    public Retirement withoutPool(String pool) {
        return new Retirement(groups, TreePSet.from(pools).minus(pool), removed);
    }

    /** The highest number that a group has, or had. */
    public int lastGroup(ClusterImage image) {
        return Stream.concat(image.placementGroups().keySet().stream(), removed.values().stream())
                .mapToInt(PlacementGroupId::value)
                .max()
                .orElse(0);
    }
}
