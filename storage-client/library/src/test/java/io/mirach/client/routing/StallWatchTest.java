package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.ClusterMessagesTest;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class StallWatchTest {
    private static final ClusterImage ONE = ClusterMessagesTest.image(1);
    private static final PlacementGroupId GROUP = ONE.placementGroups().keySet().iterator().next();
    private static final StorageNode NODE = ONE.nodes().get("node-1");
    private static final String OTHER = "other:1";

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService timer = Scheduler.timer("test");

    private final Map<String, Complaint> complaints = new ConcurrentHashMap<>();
    private final AtomicInteger probes = new AtomicInteger();
    private volatile ErrorCode answer = ErrorCode.UNREACHABLE;
    private final StallWatch watch =
            new StallWatch(() -> List.of(NODE.nativeAddress(), OTHER), this::request, timer);

    private CompletableFuture<ByteBuf> request(
            String address, Opcode opcode, ByteBuf body, Duration timeout) {
        if (opcode == Opcode.COMPLAIN) {
            complaints.put(address, JsonBody.decode(body, Complaint.class));
            return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
        }
        body.release();
        probes.incrementAndGet();
        return CompletableFuture.failedFuture(new MirachException(answer, ""));
    }

    private Optional<Stalls> look(int waitedSeconds) {
        return watch.look("gw", Map.of(GROUP, Duration.ofSeconds(waitedSeconds)));
    }

    @Test
    void requestsAreStuckAfterFifteenSeconds() {
        assertThat(look(14)).isEmpty();
        assertThat(look(15))
                .contains(new Stalls(List.of(new Stalls.Stuck(GROUP, 15_000)), List.of()));
    }

    @Test
    void anotherNodeHearsOfOneThatIsOutOfReachUntilThatAnswers() {
        List<String> node = List.of(NODE.nativeAddress());
        look(0);
        watch.doubt(NODE.nativeAddress());
        assertThat(look(0)).as("after one failure").isEmpty();

        await().until(() -> !complaints.isEmpty());
        assertThat(complaints).containsExactly(Map.entry(OTHER, new Complaint("gw", node)));
        assertThat(look(0)).contains(new Stalls(List.of(), node));

        // So it is busy, and not out of reach.
        answer = ErrorCode.TIMEOUT;
        await().until(() -> look(0).isEmpty());
    }

    @Test
    void aClientThatIsNoGatewayProbesNobody() {
        watch.doubt(NODE.nativeAddress());
        assertThat(probes).hasValue(0);
    }
}
