package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.Attachment;
import io.mirach.model.VolumeLabels;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Callers without credentials of this cluster, who must keep nobody else out. */
record Strangers(ClosedCluster cluster) {
    void leaveHandshakesHalfOpen(String volume) throws Exception {
        Credentials key = cluster.gateway("late", VolumeLabels.DEFAULT_PROJECT);
        NodeConfig node = cluster.nodes.config(0);
        List<Socket> strangers = new ArrayList<>();
        try {
            for (NodeAddress port :
                    List.of(node.nativeAddress(), node.httpAddress(), node.raftAddress())) {
                for (int i = 0; i < 100; i++) {
                    Socket socket =
                            new Socket(
                                    port.host(),
                                    port.port(),
                                    InetAddress.getByName("127.0.1." + (1 + i % 2)),
                                    0);
                    strangers.add(socket);
                    socket.getOutputStream().write(new byte[] {0x16, 3, 1, 2});
                }
            }
            write(
                    done(cluster.client("late", key).attach(volume, Attachment.Mode.READ_WRITE)),
                    0,
                    1);
            assertThat(cluster.nodes.admin(0).volume(volume).name()).isEqualTo(volume);
            for (Socket socket : strangers) {
                // Well before the 30 s after which Jetty ends idle connections by itself.
                socket.setSoTimeout(25_000);
                assertThat(socket.getInputStream().readAllBytes().length)
                        .as("an alert at most")
                        .isLessThan(32);
            }
        } finally {
            for (Socket socket : strangers) {
                socket.close();
            }
        }
    }

    void bringTokensOfAnotherCluster() throws IOException {
        byte[] request =
                ("GET /v1/volumes HTTP/1.0\r\nAuthorization: Bearer mirach_999999_"
                                + "0".repeat(64)
                                + "\r\n\r\n")
                        .getBytes(StandardCharsets.US_ASCII);
        List<Socket> foreign = new ArrayList<>();
        try {
            for (String node : cluster.nodes.httpAddresses()) {
                for (int i = 0; i < 40; i++) {
                    Socket caller =
                            new Socket(
                                    "127.0.0.1",
                                    URI.create("//" + node).getPort(),
                                    InetAddress.getByName("127.0.0.3"),
                                    0);
                    foreign.add(caller);
                    caller.getOutputStream().write(request);
                }
            }
            cluster.logIn();
            assertThat(cluster.admin().projects()).isNotEmpty();
        } finally {
            for (Socket caller : foreign) {
                caller.close();
            }
        }
    }
}
