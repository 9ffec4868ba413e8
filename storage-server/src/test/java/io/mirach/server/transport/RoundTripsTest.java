package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.protocol.Opcode;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RoundTripsTest {
    @Test
    void theNetworkIsTimedWhileTheNodeStillWorksOnARequest() throws Exception {
        RequestHandler neverAnswers =
                (caller, body) -> {
                    body.release();
                    return new CompletableFuture<>();
                };
        try (EventLoops loops = EventLoops.start("test-io", 1);
                NativeServer server =
                        NativeServer.start(
                                NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0")),
                                loops,
                                Map.of(Opcode.ZERO, neverAnswers),
                                "node-1",
                                Optional::empty,
                                Authenticator.open());
                NodeConnections connections =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "test", Optional::empty)) {
            CompletableFuture<String> timed = new CompletableFuture<>();
            connections.timeRoundTrips((node, nanos) -> timed.complete(node));
            CompletableFuture<ByteBuf> reply =
                    connections.request(
                            server.address().toString(),
                            Opcode.ZERO,
                            Unpooled.EMPTY_BUFFER,
                            Duration.ofHours(1));
            assertThat(timed.get(30, TimeUnit.SECONDS)).isEqualTo("node-1");
            assertThat(reply).isNotDone();
        }
    }
}
