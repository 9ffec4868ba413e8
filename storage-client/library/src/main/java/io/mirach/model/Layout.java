package io.mirach.model;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What administrators have said about where replicas lie.
 *
 * @param pools by name; the default pool is among them
 */
public record Layout(Map<String, Pool> pools, Levelling levelling) {
    /**
     * Of a cluster that was formed below level 4. Its map does not say whether its number of groups
     * was chosen, so that stays.
     */
    private static final Layout INHERITED = of(Pool.first(Pool.DEFAULT_CLASS, Optional.of(1)));

    /** Whether replicas move for a better spread. Repairs and drains go on in any case. */
    public enum Levelling {
        ON,
        /** No move begins. */
        PAUSED,
        /** And those under way are given up. */
        STOPPED
    }

    public Layout {
        pools = ClusterImage.shared(pools);
        Objects.requireNonNull(levelling, "levelling");
    }

    public static Layout of(Pool first) {
        return new Layout(Map.of(first.name(), first), Levelling.ON);
    }

    public static Layout of(ClusterImage image) {
        return image.layout().orElse(INHERITED);
    }

    public Optional<Pool> pool(String name) {
        return Optional.ofNullable(pools.get(name));
    }

    public Pool poolOf(PlacementGroup group) {
        return pool(group.poolName()).orElseThrow();
    }

    public Layout with(Pool pool) {
        return new Layout(ClusterImage.shared(pools).plus(pool.name(), pool), levelling);
    }

    public Layout with(Levelling next) {
        return new Layout(pools, next);
    }
}
