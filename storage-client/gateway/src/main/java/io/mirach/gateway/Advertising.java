package io.mirach.gateway;

import io.mirach.client.transport.NodeAddress;
import io.mirach.model.NbdUri;
import io.mirach.model.NvmeAddress;
import io.mirach.nbd.NbdAddress;
import io.mirach.protocol.HttpEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The URIs that a gateway tells the cluster, and that {@code mirach attach} prints: each works as
 * it stands. One that listens on all addresses, 0.0.0.0 or [::], names the one that leads to the
 * nodes, unless its configuration says how clients reach it. Stateless; may ask a name server.
 */
final class Advertising {
    private Advertising() {}

    /**
     * @param bound where it listens, with the real ports
     * @param closed whether other hosts need TLS
     */
    static List<String> uris(GatewayConfig config, List<NbdAddress> bound, boolean closed) {
        List<NbdAddress> told = new ArrayList<>();
        for (NbdAddress address : bound) {
            if (!(address instanceof NbdAddress.Tcp listening)) {
                told.add(address);
            } else if (config.advertise().isEmpty()) {
                told.add(reachable(listening, config.endpoints()));
            } else {
                config.advertise().stream()
                        .filter(named -> named.port() == 0)
                        .map(named -> new NbdAddress.Tcp(named.host(), listening.port()))
                        .forEach(told::add);
            }
        }
        config.advertise().stream()
                .filter(named -> named.port() != 0)
                .map(named -> new NbdAddress.Tcp(named.host(), named.port()))
                .forEach(told::add);
        return told.stream()
                .map(
                        address ->
                                closed
                                                && address instanceof NbdAddress.Tcp tcp
                                                && !new NodeAddress(tcp.host(), tcp.port())
                                                        .isLoopback()
                                        ? NbdUri.withTls(address.uri())
                                        : address.uri())
                .distinct()
                .toList();
    }

    /**
     * @param bound with the real port
     */
    static String uri(GatewayConfig config, NvmeAddress bound) {
        NbdAddress.Tcp listening = new NbdAddress.Tcp(bound.ip().getHostAddress(), bound.port());
        return new NvmeAddress(
                        NvmeAddress.ip(reachable(listening, config.endpoints()).host()),
                        bound.port(),
                        bound.plain())
                .toString();
    }

    /**
     * Where others find its metrics, {@code host:port}.
     *
     * @param port that it listens on
     */
    static String http(GatewayConfig config, int port) {
        String host = config.httpAddress().orElseThrow().host();
        NbdAddress.Tcp found = reachable(new NbdAddress.Tcp(host, port), config.endpoints());
        return new NodeAddress(found.host(), found.port()).toString();
    }

    private static NbdAddress.Tcp reachable(NbdAddress.Tcp listening, List<HttpEndpoint> nodes) {
        if (!AdvertisedAddress.isWildcard(listening.host())) {
            return listening;
        }
        // What listens on 0.0.0.0 is not reached by IPv6; what listens on [::] is by both.
        boolean onlyIpv4 = listening.host().indexOf(':') < 0;
        InetAddress address =
                nodes.stream()
                        .flatMap(node -> addressTowards(node).stream())
                        .filter(own -> isReachable(own, onlyIpv4))
                        .findFirst()
                        .or(() -> ownAddress(onlyIpv4))
                        .orElseGet(InetAddress::getLoopbackAddress);
        // Java names the network card of every IPv6 address; only link-local ones need it.
        String host = address.getHostAddress().replaceFirst("%.*", "");
        return new NbdAddress.Tcp(host, listening.port());
    }

    private static boolean isReachable(InetAddress own, boolean onlyIpv4) {
        return !own.isLoopbackAddress()
                && !own.isAnyLocalAddress()
                && !own.isLinkLocalAddress()
                && (own instanceof Inet4Address || !onlyIpv4);
    }

    /** The system's choice for packets there. None is sent: this only looks up the way. */
    private static Optional<InetAddress> addressTowards(HttpEndpoint node) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()));
            return Optional.of(socket.getLocalAddress());
        } catch (IOException | UncheckedIOException | IllegalArgumentException unknown) {
            return Optional.empty();
        }
    }

    /** Where all nodes are on this very host, or none is known: that of its first network card. */
    private static Optional<InetAddress> ownAddress(boolean onlyIpv4) {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(Advertising::isUp)
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(own -> isReachable(own, onlyIpv4))
                    .min(Comparator.comparing(own -> !(own instanceof Inet4Address)));
        } catch (SocketException unknown) {
            return Optional.empty();
        }
    }

    private static boolean isUp(NetworkInterface card) {
        try {
            return card.isUp();
        } catch (SocketException gone) {
            return false;
        }
    }
}
