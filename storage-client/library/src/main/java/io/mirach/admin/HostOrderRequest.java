package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.HasDefault;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.NvmeAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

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
 * @param secret the DH-HMAC-CHAP secret that the host must prove. If left out, an existing order
 *     keeps its secrets
 * @param controllerSecret the secret that gateways prove to the host; may be left out
 */
public record HostOrderRequest(
        String host,
        @HasDefault List<String> gateways,
        @HasDefault Attachment.Mode mode,
        @HasDefault List<String> addresses,
        Boolean force,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> secret,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> controllerSecret) {
    public HostOrderRequest {
        HostOrder.checkHost(Objects.requireNonNull(host, "host"));
        gateways = gateways == null ? List.of() : List.copyOf(gateways);
        mode = Objects.requireNonNullElse(mode, Attachment.Mode.READ_WRITE);
        addresses = addresses == null ? List.of() : List.copyOf(addresses);
        force = Objects.requireNonNullElse(force, false);
        if (secret.isPresent()) {
            HostSecrets.parse(secret.get(), controllerSecret);
        } else if (controllerSecret.isPresent()) {
            throw new IllegalArgumentException("controllerSecret also needs secret");
        }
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

    /** Without secrets. */
    public HostOrderRequest(
            String host,
            List<String> gateways,
            Attachment.Mode mode,
            List<String> addresses,
            Boolean force) {
        this(host, gateways, mode, addresses, force, Optional.empty(), Optional.empty());
    }

    public HostOrderRequest with(HostSecrets secrets) {
        return new HostOrderRequest(
                host,
                gateways,
                mode,
                addresses,
                force,
                Optional.of(secrets.host().text()),
                secrets.controller().map(ChapSecret::text));
    }

    /** For logs: the secrets stay out. */
    @Override
    public String toString() {
        return "HostOrderRequest" + List.of(host, gateways, mode, addresses, force);
    }
}
