package io.mirach.ops.setup;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the address at which other machines reach this one. */
final class OwnAddress {
    private OwnAddress() {}

    /** The address that routes to one of the nodes, or else this machine's only one. */
    static String find(List<HttpEndpoint> nodes) throws SocketException {
        Optional<InetAddress> routed =
                nodes.stream().flatMap(node -> towards(node).stream()).findFirst();
        if (routed.isPresent()) {
            return text(routed.get());
        }
        List<InetAddress> all = new ArrayList<>();
        for (NetworkInterface card : NetworkInterface.networkInterfaces().toList()) {
            if (card.isUp()) {
                card.inetAddresses().forEach(all::add);
            }
        }
        return only(all);
    }

    /**
     * It does not guess: the default route often leads to a public network, not to the storage
     * network.
     */
    static String only(List<InetAddress> all) {
        List<InetAddress> usable =
                all.stream()
                        .filter(own -> !own.isLoopbackAddress() && !own.isLinkLocalAddress())
                        .toList();
        List<InetAddress> ipv4 = usable.stream().filter(Inet4Address.class::isInstance).toList();
        List<String> found =
                (ipv4.isEmpty() ? usable : ipv4)
                        .stream().map(OwnAddress::text).distinct().sorted().toList();
        if (found.size() != 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            found.isEmpty()
                                    ? "this machine has no network address"
                                    : "this machine has several addresses: "
                                            + String.join(", ", found))
                    .withRemedy("name its address on the storage network with --address");
        }
        return found.get(0);
    }

    /** Debian lists the host's own name in /etc/hosts with a loopback address. */
    static void requireReachable(String host) {
        InetAddress address = new InetSocketAddress(host, 0).getAddress();
        if (address != null && (address.isLoopbackAddress() || address.isAnyLocalAddress())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "other machines cannot reach this one at "
                                    + host
                                    + (host.equals(text(address))
                                            ? ""
                                            : ", which is " + text(address) + " here"))
                    .withRemedy("name its address on the storage network with --address");
        }
    }

    /** Looks up the route, and sends no packet. */
    private static Optional<InetAddress> towards(HttpEndpoint node) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(node.host(), node.port()));
            return Optional.of(socket.getLocalAddress());
        } catch (IOException | UncheckedIOException noRoute) {
            return Optional.empty();
        }
    }

    private static String text(InetAddress address) {
        return NetUtil.toAddressString(address);
    }
}
