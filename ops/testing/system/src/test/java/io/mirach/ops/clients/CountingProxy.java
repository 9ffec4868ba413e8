package io.mirach.ops.clients;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Passes HTTP on to a port of loopback, and notes each request. It can play a server that is away.
 */
final class CountingProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *([0-9]+)");

    record Request(String line, int bodyBytes) {}

    final List<Request> requests = new CopyOnWriteArrayList<>();
    volatile boolean away;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads =
            Executors.newCachedThreadPool(new DefaultThreadFactory("proxy", true));

    CountingProxy(int serverPort) throws IOException {
        threads.submit(
                () -> {
                    while (true) {
                        Socket client = listener.accept();
                        threads.execute(() -> serve(client, serverPort));
                    }
                });
    }

    int port() {
        return listener.getLocalPort();
    }

    private void serve(Socket client, int serverPort) {
        try (client;
                Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
            threads.submit(
                    () -> {
                        try (client) {
                            return server.getInputStream().transferTo(client.getOutputStream());
                        }
                    });
            DataInputStream in =
                    new DataInputStream(new BufferedInputStream(client.getInputStream()));
            for (String head = head(in); !away; head = head(in)) {
                Matcher length = LENGTH.matcher(head);
                int bodyBytes = length.find() ? Integer.parseInt(length.group(1)) : 0;
                requests.add(new Request(head.substring(0, head.indexOf('\r')), bodyBytes));
                server.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
                server.getOutputStream().write(in.readNBytes(bodyBytes));
            }
        } catch (IOException ended) {
            // One side has closed the connection.
        }
    }

    private static String head(DataInputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            head.append((char) in.readUnsignedByte());
        }
        return head.toString();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
