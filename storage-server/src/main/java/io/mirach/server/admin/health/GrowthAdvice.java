package io.mirach.server.admin.health;

import io.mirach.admin.AdviceView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.pool.LevellingView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.server.admin.pool.PoolSpace;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.Widths;
import io.mirach.server.store.space.FreeSpace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongBinaryOperator;

/** Warns of groups that outgrow their disks, and tells of disks that stay idle. For one use. */
final class GrowthAdvice {
    private static final String ONE_DISK = "each replica must fit on one disk";
    private static final double LARGE_PART = 0.25;
    // More than a replica's usual share of a full disk.
    private static final double GROWING_PART = 0.125;

    private final ClusterImage image;
    private final PoolSpace space;
    private final List<AdviceView.Item> items = new ArrayList<>();

    GrowthAdvice(ClusterImage image, ClusterSight sight) {
        this.image = image;
        this.space = PoolSpace.of(image, sight);
    }

    List<AdviceView.Item> items(Optional<LevellingView> levelling) {
        Map<String, Integer> unused = new TreeMap<>();
        space.rooms().values().forEach(room -> unused.merge(room.deviceClass(), 1, Integer::sum));
        for (Pool pool : new TreeMap<>(Layout.of(image).pools()).values()) {
            unused.remove(pool.deviceClass());
            long[] disks =
                    space.disks(pool).values().stream()
                            .flatMap(List::stream)
                            .mapToLong(ClusterSight.Room::capacityBytes)
                            .sorted()
                            .toArray();
            if (disks.length > 0) {
                List<PlacementGroup> groups = PoolSpace.groups(image, pool);
                judgeSize(pool, groups, disks[disks.length / 2]);
                judgeProvisioned(pool, groups, disks[disks.length - 1]);
                pool.fixedGroups()
                        .ifPresent(
                                fixed ->
                                        judgeNumber(
                                                pool,
                                                Math.max(fixed, groups.size()),
                                                disks.length));
            }
        }
        unused.forEach(
                (name, count) ->
                        add(
                                Health.OK,
                                "no pool uses class " + name + "; idle disks: " + count,
                                "mirach pool create NAME --class " + name,
                                ""));
        levelling
                .filter(view -> view.state() != Layout.Levelling.ON && view.waiting() > 0)
                .ifPresent(
                        view ->
                                add(
                                        Health.OK,
                                        "rebalancing is paused; moves that wait: " + view.waiting(),
                                        "mirach rebalance resume",
                                        "until then some disks fill sooner than others"));
        return items;
    }

    private void judgeSize(Pool pool, List<PlacementGroup> groups, long usualDiskBytes) {
        List<PlacementGroup> large = above(groups, LARGE_PART * usualDiskBytes);
        // Rebalancing leaves these as they are, and splits them once there are other disks.
        boolean isHarmless = pool.fixedGroups().isEmpty() && Widths.haveTheSameDisks(groups);
        if (!large.isEmpty() && !isHarmless) {
            outgrown(
                    pool,
                    "in pool "
                            + pool.name()
                            + ", more than a quarter of a usual disk is taken by "
                            + names(large));
        }
    }

    private void outgrown(Pool pool, String finding) {
        if (pool.fixedGroups().isPresent()) {
            add(
                    Health.WARN,
                    finding,
                    "mirach pool set " + pool.name() + " --placement-groups auto",
                    ONE_DISK + "; volumes then spread into new placement groups");
        } else {
            add(
                    Health.WARN,
                    finding,
                    "mirach rebalance show",
                    ONE_DISK
                            + ". Volumes spread automatically, but each with its clones over at most "
                            + Slot.COUNT
                            + " placement groups: if this lasts, add larger disks, or flatten clones");
        }
    }

    private void judgeProvisioned(Pool pool, List<PlacementGroup> groups, long largestDiskBytes) {
        List<PlacementGroup> growing = above(groups, GROWING_PART * largestDiskBytes);
        if (growing.isEmpty()) {
            return; // What follows looks at every volume.
        }
        // Where slots find new groups, a group must hold only its largest one.
        LongBinaryOperator together = pool.fixedGroups().isEmpty() ? Math::max : Long::sum;
        long[] provisioned =
                new long
                        [1
                                + image.placementGroups().keySet().stream()
                                        .mapToInt(PlacementGroupId::value)
                                        .max()
                                        .orElse(0)];
        for (Volume volume : image.volumes().values()) {
            long slotBytes = volume.sizeBytes() / volume.slots().size();
            volume.slots()
                    .forEach(
                            group ->
                                    provisioned[group.value()] =
                                            together.applyAsLong(
                                                    provisioned[group.value()], slotBytes));
        }
        List<PlacementGroup> endangered =
                growing.stream()
                        .filter(
                                group ->
                                        provisioned[group.id().value()]
                                                > FreeSpace.maxLiveBytes(largestDiskBytes))
                        .toList();
        if (!endangered.isEmpty()) {
            outgrown(
                    pool,
                    "if the volumes of pool "
                            + pool.name()
                            + " fill up, no disk is large enough for "
                            + names(endangered));
        }
    }

    private void judgeNumber(Pool pool, int groups, int disks) {
        if (disks > pool.replicas() && groups * pool.replicas() < 2 * disks) {
            add(
                    Health.OK,
                    "the number of placement groups in pool "
                            + pool.name()
                            + " is fixed at "
                            + groups
                            + ", too few to use its "
                            + disks
                            + " disks",
                    "mirach pool set " + pool.name() + " --placement-groups auto",
                    "volumes then spread over all disks");
        }
    }

    /** The largest first. */
    private List<PlacementGroup> above(List<PlacementGroup> groups, double bytes) {
        return groups.stream()
                .filter(group -> (double) space.bytesOf(group) > bytes)
                .sorted(Comparator.comparingLong(space::bytesOf).reversed())
                .toList();
    }

    private static String names(List<PlacementGroup> groups) {
        return groups.get(0).id()
                + (groups.size() == 1 ? "" : " and " + (groups.size() - 1) + " more");
    }

    private void add(Health severity, String finding, String command, String effect) {
        items.add(new AdviceView.Item(severity, finding, command, effect));
    }
}
