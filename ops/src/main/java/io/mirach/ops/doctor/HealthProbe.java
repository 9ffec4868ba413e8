package io.mirach.ops.doctor;

import io.mirach.client.transport.NodeAddress;
import io.mirach.server.admin.http.LinkMtu;
import java.io.EOFException;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * What a node's {@code /healthz} tells about its clock and the network. That route needs neither
 * TLS nor a credential, so it works before a machine has joined, and with a wrong clock.
 *
 * @param aheadMs by how much the node's clock is certainly ahead of ours; negative if it is behind
 * @param ownMtu of the interface with this end's address; 0 if unknown
 * @param peerMtu the same for the node
 */
record HealthProbe(long aheadMs, int ownMtu, int peerMtu) {
    // Long enough for a lost SYN to be sent twice more.
    private static final int CONNECT_TIMEOUT_MS = 4000;
    private static final int ANSWER_TIMEOUT_MS = 15_000;
    private static final int PACKET_TIMEOUT_MS = 2000;
    private static final int MAX_ANSWER_BYTES = 8192;
    // IP and TCP, with the timestamp option.
    private static final int IPV4_HEADER_BYTES = 52;
    private static final int IPV6_HEADER_BYTES = 72;
    private static final int JUMBO_BYTES = 9216;
    private static final Pattern ANSWER =
            Pattern.compile("(?si)HTTP/1\\.[01] 200.*\nDate: ([^\r]*).*\r\n\r\nok\n");
    private static final Pattern MTU = Pattern.compile("(?im)^" + LinkMtu.HEADER + ": (\\d{1,6})$");

    static Socket connect(NodeAddress address) throws IOException {
        Socket socket = new Socket(Proxy.NO_PROXY);
        try {
            socket.connect(address.resolve(), CONNECT_TIMEOUT_MS);
            return socket;
        } catch (IOException failure) {
            socket.close();
            throw failure;
        }
    }

    static boolean answers(NodeAddress http) {
        try {
            ask(http);
            return true;
        } catch (IOException silent) {
            return false;
        }
    }

    static HealthProbe ask(NodeAddress http) throws IOException {
        try (Socket socket = connect(http)) {
            socket.setSoTimeout(ANSWER_TIMEOUT_MS);
            long sentMs = System.currentTimeMillis();
            socket.getOutputStream().write(request(http, 0));
            String text =
                    new String(
                            socket.getInputStream().readNBytes(MAX_ANSWER_BYTES),
                            StandardCharsets.ISO_8859_1);
            long receivedMs = System.currentTimeMillis();
            Matcher answer = ANSWER.matcher(text);
            if (!answer.matches()) {
                throw new ProtocolException("unexpected answer");
            }
            long dateMs =
                    DateTimeFormatter.RFC_1123_DATE_TIME
                            .parse(answer.group(1), Instant::from)
                            .toEpochMilli();
            Matcher mtu = MTU.matcher(text);
            return new HealthProbe(
                    aheadMs(sentMs, dateMs, receivedMs),
                    LinkMtu.of(socket.getLocalAddress()),
                    mtu.find() ? Integer.parseInt(mtu.group(1)) : 0);
        } catch (DateTimeParseException malformed) {
            throw new IOException("unexpected date", malformed);
        }
    }

    /** The date is rounded down to a second. A slow answer must not look like a wrong clock. */
    static long aheadMs(long sentMs, long dateMs, long receivedMs) {
        return dateMs > receivedMs ? dateMs - receivedMs : Math.min(0, dateMs + 1000 - sentMs);
    }

    /** TCP sends packets up to the smaller MTU of the two ends. */
    int packetBytes() {
        return IntStream.of(ownMtu, peerMtu).filter(mtu -> mtu > 0).reduce(JUMBO_BYTES, Math::min);
    }

    /**
     * Sends a request that fills one packet. It counts as lost only if a later, small request
     * overtakes it; otherwise the node may just be slow. Unlike ping, this needs no ICMP.
     */
    boolean losesFullPackets(NodeAddress http) throws IOException {
        try (Socket socket = connect(http)) {
            int headerBytes =
                    socket.getInetAddress() instanceof Inet6Address
                            ? IPV6_HEADER_BYTES
                            : IPV4_HEADER_BYTES;
            socket.setSoTimeout(PACKET_TIMEOUT_MS);
            socket.getOutputStream()
                    .write(
                            request(
                                    http,
                                    Math.max(
                                            0,
                                            packetBytes()
                                                    - headerBytes
                                                    - request(http, 0).length)));
            if (isAnswered(socket)) {
                return false;
            }
            ask(http);
            return !isAnswered(socket);
        }
    }

    private static boolean isAnswered(Socket socket) throws IOException {
        try {
            if (socket.getInputStream().read() < 0) {
                throw new EOFException("the node closed the connection");
            }
            return true;
        } catch (SocketTimeoutException silent) {
            return false;
        }
    }

    private static byte[] request(NodeAddress http, int paddingBytes) {
        return String.format(
                        Locale.ROOT,
                        "GET /healthz HTTP/1.0\r\nHost: %s\r\n%s: ?\r\nContent-Length: %04d\r\n\r\n%s",
                        http,
                        LinkMtu.HEADER,
                        paddingBytes,
                        " ".repeat(paddingBytes))
                .getBytes(StandardCharsets.ISO_8859_1);
    }
}
