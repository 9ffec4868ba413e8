package io.mirach.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.server.metadata.MetaFixtures;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MetaMembershipTest {
    private final ClusterImage map = MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();
    private long seconds;
    private final MetaMembership member =
            new MetaMembership("node-1", () -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void aMemberMayAlwaysBeSlightlyBehind() {
        for (seconds = 0; seconds < 20; seconds++) {
            assertThat(member.isCurrent(map.at(seconds), seconds + 2)).isTrue();
        }
    }

    @Test
    void aReplicaThatGetsNoEntriesDoesNotCountThoughItsMapNamesIt() {
        assertThat(member.isCurrent(map.at(7), 8)).isTrue();
        seconds = 5;
        assertThat(member.isCurrent(map.at(7), 9)).isFalse();
        assertThat(member.isCurrent(map.at(9), 9)).isTrue();
    }

    @Test
    void aReplicaThatTheMapDoesNotNameDoesNotCount() {
        assertThat(new MetaMembership("node-4", () -> 0).isCurrent(map, map.version())).isFalse();
    }
}
