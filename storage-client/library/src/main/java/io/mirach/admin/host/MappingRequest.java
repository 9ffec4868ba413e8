package io.mirach.admin.host;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.mirach.admin.HostOrderRequest;
import io.mirach.model.Attachment;
import io.mirach.model.HasDefault;
import java.util.List;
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
 * @param migrate map exclusively, but beside the one host that has the volume. This host's first
 *     write fences that one. May be left out
 */
@JsonTypeName("HostOrderRequest") // Generated clients know it by this name.
public record MappingRequest(
        String host,
        @HasDefault List<String> gateways,
        @HasDefault Attachment.Mode mode,
        @HasDefault List<String> addresses,
        Boolean force,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> secret,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> controllerSecret,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> migrate) {
    public MappingRequest {
        HostOrderRequest checked =
                new HostOrderRequest(
                        host, gateways, mode, addresses, force, secret, controllerSecret);
        gateways = checked.gateways();
        mode = checked.mode();
        addresses = checked.addresses();
        force = checked.force();
        if (migrate.orElse(false) && (force || mode != Attachment.Mode.READ_WRITE)) {
            throw new IllegalArgumentException("migrate needs the mode READ_WRITE, and no force");
        }
    }

    public static MappingRequest of(HostOrderRequest order, boolean migrate) {
        return new MappingRequest(
                order.host(),
                order.gateways(),
                order.mode(),
                order.addresses(),
                order.force(),
                order.secret(),
                order.controllerSecret(),
                migrate ? Optional.of(true) : Optional.empty());
    }

    /** For logs: the secrets stay out. */
    @Override
    public String toString() {
        return "MappingRequest" + List.of(host, gateways, mode, addresses, force, migrate);
    }
}
