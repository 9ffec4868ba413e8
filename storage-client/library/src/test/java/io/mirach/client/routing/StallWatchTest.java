package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ClusterMessagesTest;
import io.mirach.protocol.cluster.Stalls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StallWatchTest {
    private static final ClusterImage IMAGE = ClusterMessagesTest.image(1);
    private static final PlacementGroupId GROUP =
            IMAGE.placementGroups().keySet().iterator().next();

    private CompletableFuture<?> answer = failed(ErrorCode.UNREACHABLE);
    private final StallWatch watch = new StallWatch(address -> answer);

    private static CompletableFuture<?> failed(ErrorCode code) {
        return CompletableFuture.failedFuture(new MirachException(code, ""));
    }

    private Optional<Stalls> look(int waitedSeconds) {
        return watch.look(IMAGE, Map.of(GROUP, Duration.ofSeconds(waitedSeconds)));
    }

    @Test
    void aNodeBehindStuckRequestsIsToldOfUntilItAnswers() {
        List<String> node = List.of(IMAGE.nodes().get("node-1").nativeAddress());
        assertThat(look(14)).isEmpty();
        assertThat(look(15)).contains(new Stalls(List.of(new Stalls.Stuck(GROUP, 15_000)), node));
        assertThat(look(0)).contains(new Stalls(List.of(), node));

        answer = CompletableFuture.completedFuture(null);
        look(0);
        assertThat(look(0)).isEmpty();
    }

    @Test
    void aBusyNodeIsNotOutOfReach() {
        answer = failed(ErrorCode.TIMEOUT);
        assertThat(look(60).orElseThrow().unreachable()).isEmpty();
    }
}
