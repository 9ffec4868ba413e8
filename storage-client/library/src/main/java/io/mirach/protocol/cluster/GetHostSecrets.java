package io.mirach.protocol.cluster;

import io.mirach.model.Printable;
import io.mirach.model.VolumeId;
import java.util.Objects;
import java.util.UUID;

/**
 * A gateway asks for the {@link io.mirach.model.HostSecrets} of an order. Refused with NOT_ATTACHED
 * unless the order names the gateway, and has secrets of that version.
 */
public record GetHostSecrets(VolumeId volume, UUID subsystem, long version, String gateway) {
    public GetHostSecrets {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(subsystem, "subsystem");
        Printable.check("a gateway's name", gateway, RegisterGateway.MAX_NAME_CHARS);
    }
}
