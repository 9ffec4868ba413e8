package io.mirach.server.cluster.observation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.TestRecords;
import io.mirach.server.metadata.MetaFixtures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NewsOfNodesTest {
    private final AtomicLong nowMs = new AtomicLong(1_000_000);

    private List<Integer> secondsAtWhichOneIsTold(int nodes) {
        NodeObservations observations =
                new NodeObservations(() -> nowMs.get() * 1_000_000, () -> nodes);
        NewsOfNodes news = new NewsOfNodes(observations, nowMs::get);
        Set<String> names =
                IntStream.rangeClosed(1, nodes)
                        .mapToObj(i -> "node-" + i)
                        .collect(Collectors.toSet());
        List<Integer> told = new ArrayList<>();
        for (int second = 1; second <= 140; second++) {
            nowMs.addAndGet(1000);
            observations.heard(
                    TestRecords.heartbeat(MetaFixtures.node(1), List.of(), List.of(), List.of()));
            if (news.lastSeenMs("node-2", names).equals(Map.of("node-1", 0L))) {
                told.add(second);
            }
        }
        return told;
    }

    @Test
    void inASmallClusterEachReplyTells() {
        assertThat(secondsAtWhichOneIsTold(5)).hasSize(140);
    }

    @Test
    void inALargeOneFewDoOnceTheLeaderHasHeardAll() {
        assertThat(secondsAtWhichOneIsTold(300)).containsExactly(1, 2, 3, 4, 5, 6, 7, 66, 125);
    }
}
