package io.mirach.cli.host;

import io.mirach.admin.AdminClient;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.config.HostName;
import io.mirach.model.NvmeAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** A gateway, and the address by which this host reaches it. */
record GatewayChoice(String gateway, NvmeAddress address) {
    /**
     * @param names none for the gateway on this host, else the only one that serves NVMe/TCP
     */
    static List<GatewayChoice> of(AdminClient client, List<String> names) {
        List<GatewayView> all = client.gateways();
        List<GatewayView> serving = all.stream().filter(g -> !g.nvmeUris().isEmpty()).toList();

        return names.isEmpty()
                ? List.of(of(only(serving)))
                : names.stream().map(name -> of(named(all, name))).toList();
    }

    /**
     * Adds a path to each remote gateway from every further address of the order that has a route
     * to it.
     */
    static List<GatewayChoice> inNetworksOf(HostOrderView order, List<GatewayChoice> chosen) {
        List<GatewayChoice> all = new ArrayList<>(chosen);
        for (GatewayChoice first : chosen) {
            if (first.address.plain()) {
                Set<String> unused = new HashSet<>(order.addresses());
                first.ownAddress().ifPresent(unused::remove);
                for (GatewayChoice other : first.alternativesIn(order)) {
                    if (other.ownAddress().filter(unused::remove).isPresent()) {
                        all.add(other);
                    }
                }
            }
        }
        return all;
    }

    private List<GatewayChoice> alternativesIn(HostOrderView order) {
        return order.paths().stream()
                .filter(path -> path.gateway().equals(gateway))
                .flatMap(path -> path.nvmeUris().stream())
                .map(uri -> new GatewayChoice(gateway, NvmeAddress.parse(uri)))
                .toList();
    }

    private static GatewayView named(List<GatewayView> all, String name) {
        return all.stream()
                .filter(gateway -> gateway.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_GATEWAY,
                                        "there is no gateway '" + name + "'"));
    }

    private static GatewayView only(List<GatewayView> serving) {
        if (serving.isEmpty()) {
            throw new MirachException(ErrorCode.NO_SUCH_GATEWAY, "no gateway serves NVMe/TCP")
                    .withRemedy(
                            "run one on this host, with nvme://127.0.0.1:4420 under 'listen'; see"
                                    + " docs/nvme.md");
        }
        List<GatewayView> best =
                preferring(
                        preferring(serving, GatewayChoice::isHere),
                        gateway -> gateway.state() == GatewayView.State.UP);
        if (best.size() > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, best.size() + " gateways serve NVMe/TCP")
                    .withRemedy(
                            "choose one or two with --gateway NAME; 'mirach gateway ls' has them");
        }
        return best.get(0);
    }

    private static List<GatewayView> preferring(
            List<GatewayView> gateways, Predicate<GatewayView> better) {
        return gateways.stream().anyMatch(better)
                ? gateways.stream().filter(better).toList()
                : gateways;
    }

    private static boolean isHere(GatewayView gateway) {
        return HostName.find().equals(Optional.of(gateway.host()));
    }

    private static GatewayChoice of(GatewayView gateway) {
        boolean here = isHere(gateway);
        Optional<GatewayChoice> best =
                gateway.nvmeUris().stream()
                        .map(uri -> new GatewayChoice(gateway.name(), NvmeAddress.parse(uri)))
                        .filter(choice -> here || choice.address().plain())
                        .min(
                                Comparator.comparing((GatewayChoice c) -> c.address().plain())
                                        .thenComparing(c -> c.ownAddress().isEmpty()));
        if (best.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "gateway %s on host %s serves no NVMe/TCP to this host"
                                    .formatted(gateway.name(), gateway.host()))
                    .withRemedy(
                            "add "
                                    + (here ? "nvme://127.0.0.1:4420" : "nvme+plain://IP:4420")
                                    + " under 'listen' in its configuration; see docs/nvme.md");
        }
        return best.get();
    }

    /**
     * Where the gateway sees this host come from; empty on loopback, or if no route leads there.
     */
    Optional<String> ownAddress() {
        if (!address.plain()) {
            return Optional.empty();
        }
        // No packet is sent: this only looks up the way.
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(address.ip(), address.port()));
            return Optional.of(socket.getLocalAddress().getHostAddress().replaceFirst("%.*", ""));
        } catch (IOException | UncheckedIOException noRoute) {
            return Optional.empty();
        }
    }
}
