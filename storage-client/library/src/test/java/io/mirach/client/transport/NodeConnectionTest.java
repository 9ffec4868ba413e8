package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.Opcode;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NodeConnectionTest {
    @Test
    void aReadEndsOnTimeThoughTheNodeNeverGreets() throws Exception {
        try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                EventLoops loops = EventLoops.start("test", 1);
                NodeConnections connections =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "test", Optional::empty)) {
            ErrorCode outcome =
                    connections
                            .request(
                                    "127.0.0.1:" + frozen.getLocalPort(),
                                    Opcode.READ,
                                    Unpooled.EMPTY_BUFFER,
                                    Duration.ofMillis(150))
                            .handle((reply, failure) -> FutureFailure.named(failure).code())
                            .join();

            // UNREACHABLE would come only after the time to connect.
            assertThat(outcome).isEqualTo(ErrorCode.TIMEOUT);
        }
    }
}
