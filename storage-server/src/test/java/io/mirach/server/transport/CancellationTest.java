package io.mirach.server.transport;

import static io.mirach.server.transport.ClientDataPathTest.assertFails;
import static io.mirach.server.transport.ClientDataPathTest.random;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.LeaderRouter;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What becomes of a dead requester's writes, by where they wait. */
class CancellationTest extends ClientOnFakeCluster {
    private final Requester requester = new Requester();
    private final AtomicInteger refusals = new AtomicInteger();

    private void answerWritesWith(ErrorCode code) {
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode != Opcode.WRITE && opcode != Opcode.ZERO) {
                        return real.handle(Caller.anyone(""), body);
                    }
                    body.release();
                    refusals.incrementAndGet();
                    return CompletableFuture.failedFuture(
                            new MirachException(code, "made to fail"));
                };
    }

    private CompletableFuture<Void> write() {
        return volume.forRequester(requester).write(0, random(new Random(1), 4096));
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_LEADER", "BACK_PRESSURED"})
    void whatNoNodeHasAcceptedIsDroppedAndOthersContinue(ErrorCode code) throws Exception {
        answerWritesWith(code);
        VolumeIo own = volume.forRequester(requester);
        List<CompletableFuture<Void>> dead =
                List.of(write(), own.discard(0, 4096), own.writeZeroes(0, 8192, true));
        List<CompletableFuture<Void>> living = writeBlocks(2);
        await().until(() -> refusals.get() > 5);
        requester.cancel();
        await().until(dead.get(0)::isDone);
        cluster.fault = FakeCluster.NONE;
        join(living);
        await().until(() -> dead.stream().allMatch(CompletableFuture::isCompletedExceptionally));
        assertThat(cluster.blocks.effects()).isEqualTo(2);
        assertBlocks(2);
    }

    @Test
    void aWriteThatWaitsForItsConnectionIsDropped() {
        answerWritesWith(ErrorCode.NOT_LEADER);
        RoutedRequest write =
                new RoutedRequest() {
                    private volatile Optional<MirachException> left = Optional.empty();

                    @Override
                    public Opcode opcode() {
                        return Opcode.WRITE;
                    }

                    @Override
                    public ByteBuf encode() {
                        left = Optional.of(new MirachException(ErrorCode.NOT_ATTACHED, "left"));
                        return random(new Random(1), 4096);
                    }

                    @Override
                    public Optional<MirachException> abandoned() {
                        return left;
                    }
                };
        try (NodeConnections fresh =
                new NodeConnections(
                        cluster.loops, TransportConfig.DEFAULT, "test", Optional::empty)) {
            LeaderRouter router =
                    new ClusterRouting(
                                    cluster::image,
                                    fresh,
                                    cluster.loops.next(),
                                    RoutingConfig.DEFAULT)
                            .meta();
            // On the connection's own loop, so that HELLO cannot be answered first.
            assertFails(
                    CompletableFuture.completedFuture(write)
                            .thenComposeAsync(
                                    it -> router.call(it, LeaderRouter.FOREVER),
                                    cluster.loops.next()),
                    ErrorCode.NOT_ATTACHED);
        }
        assertThat(refusals).hasValue(0);
    }

    @Test
    void aWriteThatFoundNoNodeIsDropped() {
        for (int node = 0; node < 3; node++) {
            cluster.kill(node);
        }
        // A read finds out first that the connections are gone.
        Requester reader = new Requester();
        CompletableFuture<?> read = volume.forRequester(reader).read(0, 1);
        reader.cancel();
        await().until(read::isCompletedExceptionally);
        CompletableFuture<Void> write = write();
        requester.cancel();
        await().until(write::isCompletedExceptionally);
    }

    @Test
    void aWriteWithAnUnknownOutcomeEndsOnlyWithAnAnswer() throws Exception {
        answerWritesWith(ErrorCode.UNKNOWN_OUTCOME);
        CompletableFuture<Void> write = write();
        await().until(() -> refusals.get() > 0);
        requester.cancel();
        int before = refusals.get();
        await().until(() -> refusals.get() > before + 2);
        cluster.fault = FakeCluster.NONE;
        join(List.of(write));
    }
}
