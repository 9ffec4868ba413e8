package io.mirach.ops.chaos.cluster;

import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.Pool;
import java.util.Optional;

/** A pool of five replicas in three zones. The default pool has one group beside it. */
public final class ZonedPool {
    public static final int REPLICAS = 5;

    /** Two in each zone, so that any one can be drained. */
    public static final int MIN_NODES = 6;

    public static final String NAME = "zoned";

    private static final int ZONES = 3;

    private ZonedPool() {}

    public static String zoneOf(ClusterNode node) {
        return "zone-" + (1 + (node.number() - 1) % ZONES);
    }

    static void create(Cluster cluster, int groups) throws InterruptedException {
        PoolSettings settings =
                new PoolSettings(
                        Optional.empty(),
                        Optional.of(Pool.Domain.ZONE),
                        Optional.empty(),
                        Optional.of(groups),
                        Optional.empty(),
                        Optional.empty());
        cluster.awaitServing(1);
        new PoolClient(cluster.admin()).create(new CreatePoolRequest(NAME, REPLICAS, settings));
        cluster.awaitServing();
        cluster.awaitWhole();
    }
}
