package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.protocol.Opcode;
import io.mirach.tls.Authenticator;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which of a client's event loops carries a request to a node. */
@Timeout(60)
class ConnectionsByLoopTest {
    private static final int LOOPS = 3;

    private final EventLoops loops = EventLoops.start("test-io", LOOPS);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private NativeServer server;

    @AfterEach
    void stop() {
        connections.close();
        server.close();
        loops.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"READ", "WRITE", "ZERO"})
    void blocksAreAnsweredOnTheLoopThatAsked(Opcode opcode) throws Exception {
        serve(opcode);
        for (int round = 0; round < 2; round++) {
            for (EventExecutor loop : loops.group()) {
                assertThat(loop.inEventLoop(loop.submit(() -> ask(opcode)).get().get())).isTrue();
            }
        }
        assertThat(server.connectionCount()).isEqualTo(LOOPS);
        connections.close();
        await().until(() -> server.connectionCount() == 0);
    }

    @Test
    void otherRequestsShareOneConnection() throws Exception {
        serve(Opcode.HEARTBEAT);
        for (EventExecutor loop : loops.group()) {
            loop.submit(() -> ask(Opcode.HEARTBEAT)).get().get();
        }
        assertThat(server.connectionCount()).isEqualTo(1);
    }

    @Test
    void blocksOfOtherThreadsShareOneConnection() throws Exception {
        serve(Opcode.READ);
        for (int i = 0; i < LOOPS; i++) {
            ask(Opcode.READ).get();
        }
        assertThat(server.connectionCount()).isEqualTo(1);
    }

    private void serve(Opcode echoed) throws IOException {
        server =
                NativeServer.start(
                        NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0")),
                        loops,
                        Map.of(echoed, (caller, body) -> CompletableFuture.completedFuture(body)),
                        "node-1",
                        Optional::empty,
                        Authenticator.open());
    }

    /** Completes with the thread that got the reply. */
    private CompletableFuture<Thread> ask(Opcode opcode) {
        return connections
                .request(
                        server.address().toString(),
                        opcode,
                        Unpooled.EMPTY_BUFFER,
                        Duration.ofSeconds(30))
                .thenApply(
                        reply -> {
                            reply.release();
                            return Thread.currentThread();
                        });
    }
}
