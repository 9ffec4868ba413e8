package io.mirach.server.alert;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Pem;
import io.mirach.tls.TrustStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one attempt. It goes to an address that was checked, and ends at a deadline,
 * whatever the server does. Confined to one thread.
 */
final class Dialer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Dialer.class);
    private static final int CONNECT_MS = 10_000;
    // Protocol libraries gather a line of any length, and the heap is a storage node's.
    private static final int MAX_READ_BYTES = 256 << 10;

    /** The system's resolver and sockets. Tests replace them. */
    interface Network {
        default List<InetAddress> resolve(String host) throws UnknownHostException {
            return List.of(InetAddress.getAllByName(host));
        }

        default void connect(Socket socket, InetSocketAddress to) throws IOException {
            socket.connect(to, CONNECT_MS);
        }
    }

    /** A failure whose message may be shown: it names neither host nor URL. */
    static final class Refusal extends IOException {
        private static final long serialVersionUID = 1;

        Refusal(String why) {
            super(why);
        }
    }

    private final Network network;
    private final Optional<String> caPem;
    private final long endNanos;
    private Optional<Socket> socket = Optional.empty();

    Dialer(Network network, Optional<String> caPem, Duration limit) {
        this.network = network;
        this.caPem = caPem;
        this.endNanos = Scheduler.nanoTime() + limit.toNanos();
    }

    boolean isLate() {
        return Scheduler.nanoTime() - endNanos >= 0;
    }

    /**
     * @param plain whether no TLS will follow
     */
    Socket connect(String host, int port, boolean plain) throws IOException {
        List<InetAddress> addresses = new ArrayList<>();
        for (InetAddress found : network.resolve(host)) {
            // This unwraps IPv4 in IPv6. The name is the one that a certificate must have.
            InetAddress address = InetAddress.getByAddress(host, found.getAddress());
            check(address, plain);
            addresses.add(address);
        }
        IOException failure = new UnknownHostException();
        for (InetAddress address : addresses) {
            if (isLate()) {
                break;
            }
            Socket next = new BoundedSocket();
            socket = Optional.of(next);
            // Timeouts of reads would not end a server that answers a byte at a time.
            Scheduler.delayed(endNanos - Scheduler.nanoTime(), TimeUnit.NANOSECONDS)
                    .execute(() -> close(next));
            try {
                network.connect(next, new InetSocketAddress(address, port));
                return next;
            } catch (IOException e) {
                close(next);
                failure = e;
            }
        }
        throw failure;
    }

    /** Clouds hand out a machine's credentials at link-local addresses. */
    private static void check(InetAddress address, boolean plain) throws Refusal {
        if (address.isLinkLocalAddress()
                || address.isAnyLocalAddress()
                || address.isMulticastAddress()) {
            throw new Refusal("the host has a link-local, wildcard or multicast address");
        }
        if (plain && !address.isLoopbackAddress()) {
            throw new Refusal("the host is not on loopback, so it needs TLS");
        }
    }

    /** Verifies the certificate and the host's name. */
    Socket secure(Socket connected, String host) throws IOException {
        SSLSocket secure =
                (SSLSocket) tls().createSocket(connected, host, connected.getPort(), true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secure.setSSLParameters(parameters);
        secure.startHandshake();
        return secure;
    }

    /** Trusts the target's CA in addition to the system's. */
    SSLSocketFactory tls() throws IOException {
        try {
            TrustManagerFactory system =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            system.init((KeyStore) null);
            X509TrustManager trust = (X509TrustManager) system.getTrustManagers()[0];
            if (caPem.isPresent()) {
                List<X509Certificate> all = new ArrayList<>(Pem.certificates(caPem.get()));
                all.addAll(List.of(trust.getAcceptedIssuers()));
                trust = TrustStore.of(all);
            }
            return TrustStore.context(trust).getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new Refusal("this node cannot load its trusted certificates: " + e);
        }
    }

    @Override
    public void close() {
        socket.ifPresent(Dialer::close);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("a socket did not close", e);
        }
    }

    private static final class BoundedSocket extends Socket {
        private int readBytes;

        BoundedSocket() {
            super(Proxy.NO_PROXY);
        }

        @Override
        public InputStream getInputStream() throws IOException {
            InputStream in = super.getInputStream();
            return new InputStream() {
                @Override
                public int read() throws IOException {
                    count(1);
                    return in.read();
                }

                @Override
                public int read(byte[] bytes, int offset, int length) throws IOException {
                    return count(in.read(bytes, offset, length));
                }
            };
        }

        private int count(int bytes) throws Refusal {
            readBytes += bytes;
            if (readBytes > MAX_READ_BYTES) {
                throw new Refusal("the server's answer is too long");
            }
            return bytes;
        }
    }
}
