package io.mirach.admin.pool;

import io.mirach.model.Pool;
import java.util.Optional;

/**
 * A pool, with its space as the caller can use it. Bytes count once, however many replicas they
 * have.
 *
 * @param domain what may be lost as a whole
 * @param leadingZone where its groups are led, if they can be
 * @param placementGroups how many it has
 * @param followsDisks whether it gets more groups as disks are added
 * @param stripes how many groups a new volume lies in; empty if that is automatic
 * @param ready whether volumes can be created in it
 * @param maxBytes the quota on the sum of the volumes' sizes: the pool's, or for a tenant that of
 *     its project in this pool
 * @param totalBytes what it could hold if its disks were empty; at most the quotas. Empty for
 *     callers who may not see the free space, as is {@code freeBytes}
 * @param freeBytes what can still be written and then overwritten; 0 while one of its disks refuses
 *     writes, and at most what the volumes' sizes leave of the quotas. Pools of one class share it
 * @param provisionedBytes the sum of the sizes of the caller's volumes in it
 */
public record PoolView(
        String name,
        String deviceClass,
        int replicas,
        Pool.Domain domain,
        Optional<String> leadingZone,
        int placementGroups,
        boolean followsDisks,
        Optional<Integer> stripes,
        boolean ready,
        Optional<Long> maxBytes,
        Optional<Long> totalBytes,
        Optional<Long> freeBytes,
        long provisionedBytes) {}
