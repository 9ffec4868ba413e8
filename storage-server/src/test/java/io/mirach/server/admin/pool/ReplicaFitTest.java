package io.mirach.server.admin.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.model.StorageNode;
import io.mirach.server.placement.SimulatedCluster;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplicaFitTest {
    /**
     * @param zones a letter for each node
     */
    private static long fit(int replicas, String zones, long... bytes) {
        Map<StorageNode, Long> nodes = new HashMap<>();
        SimulatedCluster cluster = new SimulatedCluster(1);
        for (int i = 0; i < bytes.length; i++) {
            nodes.put(cluster.add(zones.substring(i, i + 1), "", "default", 1), bytes[i]);
        }
        return ReplicaFit.of(new CreatePoolRequest("p", replicas, PoolSettings.NONE).pool(), nodes);
    }

    @Test
    void aNodeHoldsOneReplicaOfABlockHoweverLargeItIs() {
        assertThat(fit(3, "aaaa", 30, 30, 30, 30)).isEqualTo(40);
        assertThat(fit(3, "aaa", 10, 900, 900)).isEqualTo(10);
        assertThat(fit(3, "aaaa", 900, 10, 10, 10)).isEqualTo(15);
        assertThat(fit(3, "aaa", 0, 30, 30)).isZero();
    }

    @Test
    void nodesThatAreNotHeardDoNotMakeTheClusterFull() {
        assertThat(fit(3, "aa", 30, 40)).isEqualTo(30);
        assertThat(fit(3, "")).isZero();
    }

    @Test
    void aSmallZoneSetsTheLimit() {
        assertThat(fit(3, "aabbc", 90, 90, 90, 90, 10)).isEqualTo(10);
        assertThat(fit(3, "aaab", 90, 90, 90, 10)).isEqualTo(10);
        assertThat(fit(5, "aabbcc", 50, 50, 50, 50, 50, 50)).isEqualTo(60);
        assertThat(fit(5, "aabbccd", 50, 50, 50, 50, 50, 50, 7)).isEqualTo(7);
    }
}
