package io.mirach.admin.pool;

import io.mirach.model.Pool;
import io.mirach.model.Project;
import java.util.Optional;

/**
 * What to set of a pool. What is left out stays, or has its default in a new pool.
 *
 * @param deviceClass "default" in a new pool
 * @param domain NODE in a new pool
 * @param leadingZone an empty text for none
 * @param placementGroups a fixed number; 0 lets it follow the disks
 * @param maxBytes bounds the sum of its volumes' sizes; -1 for no limit
 */
public record PoolSettings(
        Optional<String> deviceClass,
        Optional<Pool.Domain> domain,
        Optional<String> leadingZone,
        Optional<Integer> placementGroups,
        Optional<Long> maxBytes) {
    public static final PoolSettings NONE =
            new PoolSettings(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    /** Fails with IllegalArgumentException if that makes no pool. */
    public Pool applyTo(Pool old) {
        return new Pool(
                old.name(),
                deviceClass.orElse(old.deviceClass()),
                old.replicas(),
                domain.orElse(old.domain()),
                leadingZone.or(old::leadingZone).filter(zone -> !zone.isEmpty()),
                placementGroups.or(old::fixedGroups).filter(count -> count != 0),
                maxBytes.or(old::maxBytes).filter(max -> max != Project.Quota.UNLIMITED));
    }
}
