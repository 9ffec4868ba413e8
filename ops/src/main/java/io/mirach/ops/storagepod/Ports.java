package io.mirach.ops.storagepod;

import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The sidecar's listeners. They last as long as the process. */
final class Ports {
    private static final Logger LOG = LoggerFactory.getLogger(Ports.class);
    private static final int MAX_CONNECTIONS = 64;
    private static final int PROBE_TIMEOUT_MS = 1000;

    private interface Handler {
        void serve(Socket client) throws IOException;
    }

    private Ports() {}

    static void answerProbes(int port, BooleanSupplier ready) throws IOException {
        listen(
                new ServerSocket(port),
                client -> {
                    client.setSoTimeout(PROBE_TIMEOUT_MS);
                    if (client.getInputStream().read(new byte[4096]) > 0) {
                        String status = ready.getAsBoolean() ? "200 OK" : "503 Service Unavailable";
                        client.getOutputStream()
                                .write(
                                        ("HTTP/1.0 " + status + "\r\nContent-Length: 0\r\n\r\n")
                                                .getBytes(StandardCharsets.US_ASCII));
                    }
                });
    }

    /** {@code kubectl port-forward} connects to loopback, where a node does not listen. */
    static void relayLoopback(int port, Supplier<HttpEndpoint> target) throws IOException {
        listen(
                new ServerSocket(port, 0, InetAddress.getLoopbackAddress()),
                client -> {
                    HttpEndpoint address = target.get();
                    // From loopback, the node accepts a login without TLS. The tunnel is encrypted.
                    try (Socket node =
                            new Socket(
                                    address.host(),
                                    address.port(),
                                    InetAddress.getLoopbackAddress(),
                                    0)) {
                        Scheduler.start(
                                "relay",
                                () ->
                                        serve(
                                                node,
                                                same ->
                                                        client.getInputStream()
                                                                .transferTo(
                                                                        node.getOutputStream())));
                        node.getInputStream().transferTo(client.getOutputStream());
                    }
                });
    }

    private static void listen(ServerSocket server, Handler handler) {
        Semaphore free = new Semaphore(MAX_CONNECTIONS);
        Scheduler.start(
                "port-" + server.getLocalPort(),
                () -> {
                    try (server) {
                        while (true) {
                            free.acquireUninterruptibly();
                            Socket client = server.accept();
                            Scheduler.start(
                                    "connection",
                                    () -> {
                                        serve(client, handler);
                                        free.release();
                                    });
                        }
                    } catch (IOException e) {
                        LOG.error("Port {} has closed", server.getLocalPort(), e);
                    }
                });
    }

    private static void serve(Socket socket, Handler handler) {
        try (socket) {
            socket.setTcpNoDelay(true);
            handler.serve(socket);
        } catch (IOException | MirachException e) {
            LOG.debug("A connection has ended", e);
        }
    }
}
