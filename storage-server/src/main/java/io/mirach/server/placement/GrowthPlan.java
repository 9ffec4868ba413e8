package io.mirach.server.placement;

import io.mirach.model.Layout;
import io.mirach.model.Pool;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/** Makes the number of placement groups follow the data dirs. Pure. */
final class GrowthPlan {
    /** Of all pools of a class together. */
    static final int REPLICAS_PER_DIR = 8;

    // Of each pool, even if older pools have taken all.
    private static final int LEAST_PER_DIR = 2;
    private static final int GROUPS_AT_ONCE = 32;

    private record Size(Pool pool, int groups, long bytes) {
        double meanBytes() {
            return (double) Math.max(bytes, Load.EMPTY_BYTES) / Math.max(1, groups);
        }
    }

    private GrowthPlan() {}

    static Optional<Step> next(Load load) {
        long beingCreated =
                load.groups.stream()
                        .filter(group -> group.seen.isNew())
                        .filter(
                                group ->
                                        group.replicas.stream()
                                                .allMatch(replica -> load.dir(replica).isPresent()))
                        .count();
        if (beingCreated >= GROUPS_AT_ONCE) {
            return Optional.empty();
        }
        Map<String, Size> sizes = new TreeMap<>();
        Layout.of(load.image)
                .pools()
                .forEach((name, pool) -> sizes.put(name, new Size(pool, 0, 0)));
        for (Load.Weighed group : load.groups) {
            if (!group.seen.isMeta()) {
                sizes.compute(
                        group.seen.pool().name(),
                        (name, size) ->
                                new Size(
                                        size.pool(),
                                        size.groups() + 1,
                                        size.bytes() + (group.counted ? group.bytes : 0)));
            }
        }
        List<Size> largestFirst =
                sizes.values().stream()
                        .sorted(Comparator.comparingDouble(Size::meanBytes).reversed())
                        .toList();
        return add(load, largestFirst, size -> needed(load, size) - size.groups())
                .or(() -> add(load, largestFirst, size -> spare(load, size.pool(), largestFirst)));
    }

    /** The least number for the pool of these groups. */
    static int needed(Load load, List<Load.Weighed> groups) {
        return needed(
                load,
                new Size(
                        groups.get(0).seen.pool(),
                        groups.size(),
                        groups.stream().mapToLong(group -> group.bytes).sum()));
    }

    /** So that it reaches all dirs, and its mean replica fills at most its share of one. */
    private static int needed(Load load, Size size) {
        Pool pool = size.pool();
        List<Load.Dir> dirs = load.dirsOf(pool);
        double filled =
                size.bytes()
                        * (double) pool.replicas()
                        / Math.max(1, dirs.stream().mapToDouble(Load.Dir::capacity).sum());
        double perDir = Math.max(LEAST_PER_DIR, REPLICAS_PER_DIR * Math.min(1, filled));
        return pool.fixedGroups().orElse((int) (perDir * dirs.size() / pool.replicas()));
    }

    /** How many more groups of a pool the dirs of its class should have. */
    private static int spare(Load load, Pool pool, List<Size> all) {
        int replicas =
                all.stream()
                        .filter(size -> size.pool().deviceClass().equals(pool.deviceClass()))
                        .mapToInt(size -> size.groups() * size.pool().replicas())
                        .sum();
        return pool.fixedGroups().isPresent()
                ? 0
                : (REPLICAS_PER_DIR * load.dirsOf(pool).size() - replicas) / pool.replicas();
    }

    private static Optional<Step> add(Load load, List<Size> pools, ToIntFunction<Size> missing) {
        for (Size size : pools) {
            int count = Math.max(0, Math.min(GROUPS_AT_ONCE, missing.applyAsInt(size)));
            List<ReplicaPlacement.Choice> choices =
                    new ReplicaPlacement(load).place(size.pool(), count);
            if (!choices.isEmpty()) {
                return Optional.of(
                        new GroupStep.AddGroups(
                                size.pool(), load.image.placementGroups().size(), choices));
            }
        }
        return Optional.empty();
    }
}
