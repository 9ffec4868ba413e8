package io.mirach.admin;

import io.mirach.protocol.HttpEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** A port that refuses connections. It is held, so that no other test's server can take it. */
public final class DeadEndpoint implements AutoCloseable {
    private final Socket socket = new Socket();

    public DeadEndpoint() throws IOException {
        socket.bind(new InetSocketAddress("127.0.0.1", 0));
    }

    public HttpEndpoint endpoint() {
        return new HttpEndpoint("127.0.0.1", socket.getLocalPort());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
