package io.mirach.client.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlowRequest;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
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
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class StallWatchTest {
    private static final ClusterImage IMAGE = LeaderRouterTest.image();
    private static final PlacementGroupId GROUP =
            IMAGE.placementGroups().keySet().iterator().next();
    private static final StorageNode NODE = IMAGE.nodes().get("former");
    private static final String OTHER = IMAGE.nodes().get("leader").nativeAddress();

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService timer = Scheduler.timer("test");

    private final Map<String, Complaint> complaints = new ConcurrentHashMap<>();
    private final AtomicInteger probes = new AtomicInteger();
    private volatile ErrorCode answer = ErrorCode.UNREACHABLE;
    private final StallWatch watch = new StallWatch(() -> IMAGE, this::request, timer);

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
                .contains(
                        new Stalls(List.of(new Stalls.Stuck(GROUP, 15_000)), List.of(), List.of()));
    }

    @Test
    void anotherNodeHearsOfOneThatIsOutOfReachUntilThatAnswers() {
        List<String> node = List.of(NODE.nativeAddress());
        look(0);
        watch.doubt(NODE.nativeAddress());
        assertThat(look(0)).as("after one failure").isEmpty();

        await().until(() -> !complaints.isEmpty());
        assertThat(complaints).containsExactly(Map.entry(OTHER, new Complaint("gw", node)));
        assertThat(look(0)).contains(new Stalls(List.of(), node, List.of()));

        // So it is busy, and not out of reach.
        answer = ErrorCode.TIMEOUT;
        await().until(() -> look(0).isEmpty());
    }

    @Test
    void aClientThatIsNoGatewayProbesNobody() {
        watch.doubt(NODE.nativeAddress());
        assertThat(probes).hasValue(0);
    }

    @Test
    void aSilentConnectionIsComplainedOfAtOnce() {
        look(0);
        watch.silent(NODE.nativeAddress());

        assertThat(complaints)
                .containsExactly(
                        Map.entry(OTHER, new Complaint("gw", List.of(NODE.nativeAddress()))));
    }

    private static SlowRequest slow(int volume, long tookMs) {
        return new SlowRequest(
                volume, "write", 4096, Scheduler.wallTimeMs(), tookMs, 0, List.of(), 0);
    }

    @Test
    void aDeepQueueCountsOnceAndHidesNoQuietVolume() {
        look(0);
        SlowRequest longest = slow(1, 9_000);
        SlowRequest quiet = slow(2, 1_100);
        watch.slow("busy", longest);
        IntStream.range(0, 100).forEach(i -> watch.slow("busy", slow(1, 2_000)));
        watch.slow("quiet", quiet);

        await().until(() -> look(0).isPresent());
        assertThat(look(0).orElseThrow().slow()).containsExactly(longest.among(100), quiet);
    }

    @Test
    void onlyTheLongestOfManyVolumesAreTold() {
        look(0);
        IntStream.rangeClosed(1, 100).forEach(i -> watch.slow("vm", slow(i, 1_000 + i)));

        await().until(() -> look(0).isPresent());
        assertThat(look(0).orElseThrow().slow())
                .hasSize(SlowRequests.VOLUMES_A_SECOND)
                .allMatch(each -> each.tookMs() > 1_090);
    }
}
