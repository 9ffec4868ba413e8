package io.mirach.ops.chaos.workload.nvme;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Guest;
import java.net.URI;

/**
 * The way from one of the guest's network cards to a gateway.
 *
 * @param machine the gateway's number in the cluster's network
 */
public record HostPath(int card, int machine, Gateway gateway, URI uri) {
    static HostPath create(Cluster cluster, int card) {
        int machine = cluster.nodes().size() + 1 + card;
        String address = cluster.network().nativeAddress(machine);
        URI uri = URI.create((address.startsWith("127.") ? "nvme://" : "nvme+plain://") + address);
        return new HostPath(
                card, machine, cluster.newGateway("gateway-" + (card + 1), machine, uri), uri);
    }

    boolean isPlain() {
        return !uri.getScheme().equals("nvme");
    }

    /** The gateway's, as the guest knows it. */
    String address() {
        return isPlain() ? uri.getHost() : Guest.router(card);
    }

    /** The guest's command that lets its packets take this path. */
    String open() {
        return "ip route replace %s %s dev eth%d"
                .formatted(address(), isPlain() ? "via " + Guest.router(card) : "", card);
    }

    /** The one that loses them all: the gateway does not even learn that a connection ends. */
    String block() {
        return "ip route replace blackhole " + address();
    }

    @Override
    public String toString() {
        return gateway.name();
    }
}
