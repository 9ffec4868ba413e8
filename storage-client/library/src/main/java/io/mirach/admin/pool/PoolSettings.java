package io.mirach.admin.pool;

import com.fasterxml.jackson.annotation.JsonInclude;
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
 * @param stripes how many placement groups a new volume lies in, from 1 to 64; 0 for automatic
 */
public record PoolSettings(
        Optional<String> deviceClass,
        Optional<Pool.Domain> domain,
        Optional<String> leadingZone,
        Optional<Integer> placementGroups,
        Optional<Long> maxBytes,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Integer> stripes) {
    public static final PoolSettings NONE =
            new PoolSettings(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());

    public PoolSettings withStripes(int count) {
        return new PoolSettings(
                deviceClass, domain, leadingZone, placementGroups, maxBytes, Optional.of(count));
    }

    /** Fails with IllegalArgumentException if that makes no pool. */
    public Pool applyTo(Pool old) {
        return new Pool(
                old.name(),
                deviceClass.orElse(old.deviceClass()),
                old.replicas(),
                domain.orElse(old.domain()),
                leadingZone.or(old::leadingZone).filter(zone -> !zone.isEmpty()),
                placementGroups.or(old::fixedGroups).filter(count -> count != 0),
                maxBytes.or(old::maxBytes).filter(max -> max != Project.Quota.UNLIMITED),
                stripes.or(old::stripes));
    }
}
