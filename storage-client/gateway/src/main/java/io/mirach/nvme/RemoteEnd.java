package io.mirach.nvme;

import io.mirach.model.HostOrder;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * The other end of a connection.
 *
 * @param plain whether it came to an address for other hosts; else only root may connect
 * @param proven the version of its order's secrets with which it has authenticated
 */
record RemoteEnd(
        InetSocketAddress remote, InetSocketAddress local, boolean plain, Optional<Long> proven) {

    boolean isAdmittedBy(HostOrder order) {
        return hasAddressIn(order) && proven.equals(order.secretsVersion());
    }

    boolean hasAddressIn(HostOrder order) {
        // Java appends the network card to an IPv6 address.
        String address = remote.getAddress().getHostAddress().replaceFirst("%.*", "");
        return !plain || order.addresses().contains(address);
    }

    @Override
    public String toString() {
        return remote.getAddress().getHostAddress() + " port " + remote.getPort();
    }
}
