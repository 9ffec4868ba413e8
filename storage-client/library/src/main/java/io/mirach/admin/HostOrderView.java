package io.mirach.admin;

import io.mirach.model.Attachment;
import io.mirach.model.PathState;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The order that a volume is offered to one host over NVMe/TCP.
 *
 * @param host its NQN
 * @param subsystem the NQN that the host connects to
 * @param namespace the host gets /dev/disk/by-id/nvme-uuid.NAMESPACE
 * @param addresses from which the host may connect in plain text
 * @param paths in the order in which they were asked for
 * @param authenticated whether the host must prove a secret
 */
public record HostOrderView(
        String volume,
        String host,
        Attachment.Mode mode,
        String subsystem,
        UUID namespace,
        List<String> addresses,
        List<PathView> paths,
        Boolean authenticated) {
    /**
     * One gateway of the order.
     *
     * @param gatewayHost the name of the machine that it runs on
     * @param nvmeUris where the host may connect; nvme:// works only on that machine
     * @param holds whether it has the host's attachment
     * @param state as of its last announcement; empty if it is down, or has yet to tell
     * @param connected whether the host had a controller there then
     */
    public record PathView(
            String gateway,
            String gatewayHost,
            List<String> nvmeUris,
            boolean holds,
            Optional<PathState> state,
            boolean connected) {
        public PathView {
            Objects.requireNonNull(gateway, "gateway");
            nvmeUris = List.copyOf(nvmeUris);
        }
    }

    public HostOrderView {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(host, "host");
        addresses = List.copyOf(addresses);
        paths = List.copyOf(paths);
        authenticated = Objects.requireNonNullElse(authenticated, false);
    }
}
