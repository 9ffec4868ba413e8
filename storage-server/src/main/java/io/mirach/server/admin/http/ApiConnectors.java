package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.client.transport.NodeAddress;
import io.mirach.tls.Authenticator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import jdk.net.ExtendedSocketOptions;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Where the HTTP API listens: one port for plain text and TLS, and the admin socket. */
public final class ApiConnectors {
    private static final Logger LOG = LoggerFactory.getLogger(ApiConnectors.class);
    private static final int BACKLOG = 1024;
    private static final int SILENCE_SECONDS = 30;
    // Longer than the 20 minutes for which Java 17's client keeps an idle connection.
    private static final Duration BETWEEN_REQUESTS = Duration.ofMinutes(21);

    private ApiConnectors() {}

    public static Connector port(
            Server server,
            HttpConfiguration http,
            NodeAddress address,
            Authenticator authenticator) {
        List<ConnectionFactory> protocols = new ArrayList<>();
        HttpConfiguration own = new HttpConfiguration(http);
        // Applies during each request, also on a connection that is kept for longer.
        own.setIdleTimeout(SILENCE_SECONDS * 1000L);
        if (authenticator.keyring().folder().isPresent()) {
            // Callers recognise a node by its key or its role, under any host name.
            own.addCustomizer(new SecureRequestCustomizer(false));
            SslContextFactory.Server tls = new SslContextFactory.Server();
            tls.setSslContext(authenticator.sslContext());
            tls.setIncludeProtocols("TLSv1.3");
            tls.setWantClientAuth(true);
            protocols.add(
                    new DetectorConnectionFactory(
                            new SslConnectionFactory(tls, HttpVersion.HTTP_1_1.asString())));
        }
        protocols.add(new HttpConnectionFactory(own));
        ServerConnector connector =
                new Guarded(server, authenticator, protocols.toArray(ConnectionFactory[]::new));
        connector.setHost(address.host());
        connector.setPort(address.port());
        connector.setAcceptQueueSize(BACKLOG);
        return connector;
    }

    /** Whoever can reach the file may do everything, so it lies in a folder for its owner alone. */
    public static Connector socket(Server server, HttpConfiguration http, Path file) {
        UnixDomainServerConnector connector =
                new UnixDomainServerConnector(server, 1, 1, new HttpConnectionFactory(http));
        connector.setUnixDomainPath(file);
        return connector;
    }

    /**
     * Lets the caller be the one who closes this idle connection to the port. A change that met the
     * node's close would have an unknown outcome.
     */
    static void keepForNextRequest(Context request) {
        Request served = ServletContextRequest.getServletContextRequest(request.req());
        EndPoint end = served.getConnectionMetaData().getConnection().getEndPoint();
        Request.addCompletionListener(
                served, failure -> end.setIdleTimeout(BETWEEN_REQUESTS.toMillis()));
    }

    /** The socket that a request came by. */
    static Object transportOf(Context request) {
        return transportOf(ServletContextRequest.getServletContextRequest(request.req()));
    }

    public static Object transportOf(Request request) {
        Object transport = request.getConnectionMetaData().getConnection().getEndPoint();
        while (transport instanceof EndPoint layer) {
            transport = layer.getTransport();
        }
        return transport;
    }

    /** Who is at the other end of the admin socket; empty for any other socket. */
    static Optional<String> localUser(Object transport) throws IOException {
        return transport instanceof SocketChannel socket
                        && socket.getLocalAddress() instanceof UnixDomainSocketAddress
                ? Optional.of(socket.getOption(ExtendedSocketOptions.SO_PEERCRED).user().getName())
                : Optional.empty();
    }

    static boolean isFromLoopback(Context request) {
        return ServletContextRequest.getServletContextRequest(request.req())
                                .getConnectionMetaData()
                                .getRemoteSocketAddress()
                        instanceof InetSocketAddress remote
                && remote.getAddress().isLoopbackAddress();
    }

    /** Counts each connection to a closed cluster among the {@link Strangers}. */
    private static final class Guarded extends ServerConnector {
        private final Authenticator authenticator;

        Guarded(Server server, Authenticator authenticator, ConnectionFactory[] protocols) {
            super(server, 1, 1, protocols);
            this.authenticator = authenticator;
        }

        @Override
        public void accept(int acceptor) throws IOException {
            ServerSocketChannel listening = (ServerSocketChannel) getTransport();
            if (listening == null || !listening.isOpen()) {
                return;
            }
            SocketChannel socket = listening.accept();
            if (authenticator.isClosed()
                    && !authenticator
                            .strangers()
                            .admit(socket, socket.socket().getInetAddress(), () -> end(socket))) {
                socket.close();
                return;
            }
            socket.configureBlocking(false);
            configure(socket.socket());
            getSelectorManager().accept(socket);
        }

        /** Probes keep firewalls from forgetting an idle connection, and find dead callers. */
        @Override
        protected void configure(Socket socket) {
            super.configure(socket);
            try {
                socket.setKeepAlive(true);
                socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, SILENCE_SECONDS);
            } catch (IOException e) {
                ApiConnectors.LOG.debug("a caller has gone at once", e);
            }
        }

        /** Jetty notices the end of the stream, where it would not notice a close. */
        private static void end(SocketChannel socket) {
            try {
                socket.shutdownInput().shutdownOutput();
            } catch (IOException e) {
                ApiConnectors.LOG.debug("a stranger has gone by itself", e);
            }
        }
    }
}
