package io.mirach.admin;

import io.mirach.model.Attachment;
import io.mirach.model.HasDefault;
import io.mirach.model.HostOrder;
import io.mirach.model.NvmeAddress;
import java.util.List;
import java.util.Objects;

/**
 * Orders gateways to offer a volume to one host over NVMe/TCP. A repetition keeps the subsystem,
 * also with other gateways or addresses.
 *
 * @param host its NQN, as in /etc/nvme/hostnqn
 * @param gateways one or two, by name; the first serves until it fails. May be left out if there is
 *     only one
 * @param mode READ_WRITE if left out
 * @param addresses the host's IP addresses; needed for a gateway on another host
 * @param force take the volume from whoever is in the way, at once; may be left out
 */
public record HostOrderRequest(
        String host,
        @HasDefault List<String> gateways,
        @HasDefault Attachment.Mode mode,
        @HasDefault List<String> addresses,
        Boolean force) {
    public HostOrderRequest {
        HostOrder.checkHost(Objects.requireNonNull(host, "host"));
        gateways = gateways == null ? List.of() : List.copyOf(gateways);
        mode = Objects.requireNonNullElse(mode, Attachment.Mode.READ_WRITE);
        addresses = addresses == null ? List.of() : List.copyOf(addresses);
        force = Objects.requireNonNullElse(force, false);
        if (gateways.size() > HostOrder.MAX_PATHS
                || gateways.stream().distinct().count() < gateways.size()) {
            throw new IllegalArgumentException("name one gateway, or two different ones");
        }
        if (addresses.size() > HostOrder.MAX_ADDRESSES) {
            throw new IllegalArgumentException(
                    "a host has at most " + HostOrder.MAX_ADDRESSES + " addresses");
        }
        addresses =
                addresses.stream()
                        .map(address -> NvmeAddress.ip(address).getHostAddress())
                        .distinct()
                        .toList();
    }
}
