package io.mirach.server.cluster.observation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.TestRecords;
import io.mirach.server.metadata.MetaFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReportedReplicasTest {
    private final ReportedReplicas reported = new ReportedReplicas(7);

    private NodeHeartbeat beat(String why) {
        return reported.shorten(
                TestRecords.heartbeat(
                        MetaFixtures.node(1),
                        List.of(),
                        List.of(
                                NodeHeartbeat.ReplicaReport.lost(
                                        MetaFixtures.dir(1), MetaFixtures.META_GROUP, why)),
                        List.of()));
    }

    private static HeartbeatReply reply(Optional<Long> stamp) {
        return new HeartbeatReply(
                "node-2", "", 1, Map.of(), 6, OptionalInt.of(6), stamp, List.of());
    }

    @Test
    void replicasAreLeftOutWhileTheyAreAsTheLeaderKnowsThem() {
        NodeHeartbeat first = beat("a");
        reported.answered(first, reply(Optional.of(first.stamp())));
        NodeHeartbeat second = beat("a");

        assertThat(second.replicas()).isEmpty();
        assertThat(second.completedBy(Optional.of(first)).orElseThrow().replicas())
                .isEqualTo(first.replicas());
        assertThat(beat("b").replicas()).hasSize(1);
        assertThat(second.completedBy(Optional.of(beat("b")))).isEmpty();
    }

    @Test
    void aLeaderThatConfirmsNoStampIsToldAll() {
        NodeHeartbeat first = beat("a");
        reported.answered(first, reply(Optional.of(first.stamp())));

        assertThat(beat("a").completedBy(Optional.empty())).isEmpty();
        assertThat(reported.answered(beat("a"), reply(Optional.empty()))).isFalse();
        assertThat(reported.answered(beat("a"), reply(Optional.empty()))).isTrue();
        assertThat(beat("a").replicas()).hasSize(1);
    }

    @Test
    void inALargeClusterMostHeartbeatsWithoutNewsAreSpared() {
        NodeHeartbeat first = beat("a");
        assertThat(reported.spare(first, 300)).isFalse();
        reported.answered(first, reply(Optional.of(first.stamp())));
        assertThat(reported.spare(beat("a"), 50)).isFalse();
        reported.answered(first, reply(Optional.of(first.stamp())));

        assertThat(Stream.generate(() -> reported.spare(beat("a"), 300)).limit(6))
                .as("from the fifth on, until one is answered")
                .containsExactly(true, true, true, true, false, false);
        reported.answered(first, reply(Optional.of(first.stamp())));
        assertThat(reported.spare(beat("a"), 300)).isTrue();
        assertThat(reported.spare(beat("b"), 300)).isFalse();
    }
}
