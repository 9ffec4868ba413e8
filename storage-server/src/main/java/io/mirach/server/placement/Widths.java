package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.Slot;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * In how many of a pool's groups a volume should lie: its width. A Raft entry costs the same
 * whatever it holds, so a busy volume is fastest in one group. Immutable.
 */
@NullMarked
public final class Widths {
    private static final int MEMBERS_PER_GROUP = 8;
    // How many full stripes of new volumes a median disk holds.
    private static final int STRIPES_PER_DISK = 16;

    private final ClusterImage image;
    private final Pool pool;
    private final int level;
    private final int widest;
    private final boolean sharesAllDisks;
    private final Set<UUID> disks;

    /** The pool must exist. */
    public Widths(MetaState state, String pool) {
        this.image = state.image().orElseThrow();
        this.pool = Layout.of(image).pool(pool).orElseThrow();
        this.level = state.level().inForce();
        List<PlacementGroup> groups =
                image.placementGroups().values().stream()
                        .filter(group -> group.poolName().equals(pool))
                        .filter(group -> !state.moves().retirement().groups().contains(group.id()))
                        .toList();
        this.widest = Math.max(1, Math.min(Slot.COUNT, groups.size()));
        this.sharesAllDisks = haveTheSameDisks(groups);
        this.disks =
                groups.stream().flatMap(group -> disks(group).stream()).collect(Collectors.toSet());
    }

    private static Set<UUID> disks(PlacementGroup group) {
        return group.replicaSet().replicas().stream()
                .map(Replica::dataDir)
                .collect(Collectors.toSet());
    }

    /** Then it does not matter for space which of them holds a slot. */
    public static boolean haveTheSameDisks(List<PlacementGroup> groups) {
        return groups.stream().map(Widths::disks).distinct().count() <= 1;
    }

    /** The most slots that one group has in a family that counts as evenly spread. */
    static int mostSlots(int width) {
        return (int) Math.ceil(Slot.COUNT * 4.0 / 3 / width);
    }

    /**
     * Of a volume that is new in the pool.
     *
     * @param stripes its own setting
     * @param rooms by data dir
     */
    public int ofNew(
            long sizeBytes, int stripes, Function<UUID, Optional<ClusterSight.Room>> rooms) {
        return Math.min(
                widest,
                stripes != Stripes.AUTO
                        ? stripes
                        : pool.stripes().orElseGet(() -> bySize(sizeBytes, rooms)));
    }

    private int bySize(long sizeBytes, Function<UUID, Optional<ClusterSight.Room>> rooms) {
        // Nothing would widen an image for its clones yet.
        if (level < Stripes.LEVEL) {
            return Slot.COUNT;
        }
        if (sharesAllDisks) {
            return 1;
        }
        long[] capacities =
                disks.stream()
                        .flatMap(disk -> rooms.apply(disk).stream())
                        .mapToLong(ClusterSight.Room::capacityBytes)
                        .sorted()
                        .toArray();
        // A new meta leader has heard of no disk. Wide is slower, but fills none.
        return capacities.length == 0
                ? Slot.COUNT
                : (int)
                        Math.ceil(
                                (double) sizeBytes
                                        * STRIPES_PER_DISK
                                        / capacities[capacities.length / 2]);
    }

    /** What a family is widened to: for its members' stripes, or for their number. */
    int needed(Volume root) {
        List<Volume> members = members(root);
        // A clone's owner must not move another project's image.
        int stripes =
                members.stream()
                        .filter(member -> member.project().equals(root.project()))
                        .mapToInt(Volume::stripes)
                        .max()
                        .orElse(Stripes.AUTO);
        return Math.max(Math.min(widest, stripes), forMembers(members.size()));
    }

    /** So that the guests of one image do not all use the same disks. */
    int forClones(Volume root) {
        return forMembers(members(root).size());
    }

    private int forMembers(int count) {
        int wanted = (count + MEMBERS_PER_GROUP - 1) / MEMBERS_PER_GROUP;
        int apart = Math.min(widest, disks.size() / pool.replicas());
        // Until the raise, a leader of 0.6.0 could undo the moves.
        return level < Stripes.LEVEL ? 1 : Math.max(1, Math.min(wanted, apart));
    }

    /** What rebalancing leaves a family. The pool's number counts, though it widens nothing. */
    int kept(Volume root) {
        int ofPool = root.stripes() == Stripes.AUTO ? pool.stripes().orElse(1) : 1;
        return Math.max(needed(root), Math.min(widest, ofPool));
    }

    private List<Volume> members(Volume root) {
        return SlotMoves.family(image, root.id()).stream().filter(Volume::exists).toList();
    }
}
