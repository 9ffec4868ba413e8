package io.mirach.server.transport;

import static io.mirach.server.TestRecords.bareImage;
import static io.mirach.server.TestRecords.replicaSetOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.StorageNode;
import io.mirach.protocol.Opcode;
import io.mirach.tls.Authenticator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host name that still leads to the address which another node has taken. */
@Timeout(60)
@Tag("slow")
class MisdirectedConnectionTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAConnectionToAnotherNodeIsClosed(boolean mapComesFirst) throws Exception {
        try (EventLoops loops = EventLoops.start("test-io", 1);
                NativeServer right = serve(loops, "node-1");
                NativeServer wrong = serve(loops, "node-3");
                NodeConnections connections =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "test", Optional::empty)) {
            UUID id = new UUID(1, 1);
            ClusterImage map =
                    bareImage(
                            1,
                            id,
                            id,
                            replicaSetOf(1, List.of()),
                            Map.of(
                                    "node-1",
                                    node("node-1", right),
                                    "node-2",
                                    node("node-2", wrong)),
                            Map.of(),
                            Map.of(),
                            Map.of(),
                            Map.of());
            if (mapComesFirst) {
                connections.lookUpAhead(map);
            }
            poll(connections, right);
            await().until(() -> right.connectionCount() == 1);
            CompletableFuture<?> misdirected = poll(connections, wrong);
            connections.lookUpAhead(map);

            assertThatThrownBy(misdirected::get)
                    .hasMessageContaining("leads to another node, node-3");
            assertThat(right.connectionCount()).isEqualTo(1);
        }
    }

    private static NativeServer serve(EventLoops loops, String name) throws IOException {
        return NativeServer.start(
                NativeServerConfig.at(NodeAddress.parse("localhost:0")),
                loops,
                Map.of(
                        Opcode.HEARTBEAT,
                        (caller, body) -> {
                            body.release();
                            return new CompletableFuture<>();
                        }),
                name,
                Optional::empty,
                Authenticator.open());
    }

    private static CompletableFuture<?> poll(NodeConnections connections, NativeServer server) {
        return connections.request(
                address(server), Opcode.HEARTBEAT, Unpooled.EMPTY_BUFFER, Duration.ofSeconds(20));
    }

    private static String address(NativeServer server) {
        return "localhost:" + server.address().port();
    }

    private static StorageNode node(String name, NativeServer server) {
        return new StorageNode(
                name, List.of(), address(server), "", "", "", Map.of(), NodeDuty.FULL);
    }
}
