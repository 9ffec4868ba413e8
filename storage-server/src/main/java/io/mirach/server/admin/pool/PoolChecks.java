package io.mirach.server.admin.pool;

import io.mirach.model.ClusterImage;
import io.mirach.model.Pool;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.PlacementDriver;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Refuses settings of a pool that the cluster cannot meet. Pure. */
record PoolChecks(ClusterImage image, ClusterSight sight) {
    /** Only what changes is judged, so that a quota can be set while a zone is down. */
    void require(Optional<Pool> before, Pool pool) {
        if (!pool.leadingZone().equals(before.flatMap(Pool::leadingZone))) {
            pool.leadingZone().ifPresent(this::requireZone);
        }
        boolean liesAsBefore =
                before.filter(
                                old ->
                                        old.deviceClass().equals(pool.deviceClass())
                                                && old.domain() == pool.domain())
                        .isPresent();
        if (!liesAsBefore && !PlacementDriver.canPlace(image, sight, pool)) {
            throw lack(pool);
        }
    }

    /** Fails if a pool has more groups than so many. */
    void requireAtMost(Pool pool, int groups) {
        int present = PoolSpace.groups(image, pool).size();
        if (groups < present) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "pool "
                                    + pool.name()
                                    + " has "
                                    + present
                                    + " placement groups, and only autoscaling removes any")
                    .withRemedy("give at least " + present + ", or 'auto'");
        }
    }

    private void requireZone(String zone) {
        if (image.nodes().values().stream().noneMatch(node -> node.zone().equals(zone))) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "no node is in zone '" + zone + "'")
                    .withRemedy("name a zone of 'mirach node ls'");
        }
    }

    private MirachException lack(Pool pool) {
        Map<String, Integer> nodes = new HashMap<>();
        PoolSpace.of(image, sight).disks(pool).keySet().stream()
                .filter(node -> node.duty().takesReplicas(sight.nowMs()))
                .forEach(
                        node -> nodes.merge(pool.domain().of(node).orElseThrow(), 1, Integer::sum));
        int places =
                nodes.values().stream()
                        .mapToInt(count -> Math.min(count, pool.mostPerDomain()))
                        .sum();
        String needs =
                "pool %s needs %s nodes with a disk of class %s"
                        .formatted(pool.name(), pool.replicas(), pool.deviceClass());
        if (places >= pool.replicas()) {
            return new MirachException(
                            ErrorCode.NO_SPACE,
                            needs
                                    + ", and too few are below 85 % and have memory for more replicas")
                    .withRemedy("add disks, nodes or memory; see 'mirach disk ls'");
        }
        boolean plain = pool.domain() == Pool.Domain.NODE;
        String domain = pool.domain().name().toLowerCase(Locale.ROOT);
        return new MirachException(
                        ErrorCode.NOT_ENOUGH_NODES,
                        needs
                                + (plain
                                        ? ""
                                        : ", at most "
                                                + pool.mostPerDomain()
                                                + " in each "
                                                + domain)
                                + ", and finds "
                                + places
                                + " in service")
                .withRemedy(
                        "add or start nodes, or set their 'device-class'"
                                + (plain ? "" : " and '" + domain + "'")
                                + "; see 'mirach disk ls' and 'mirach node ls'");
    }
}
