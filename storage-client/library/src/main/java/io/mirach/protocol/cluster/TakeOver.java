package io.mirach.protocol.cluster;

import io.mirach.model.Epoch;
import io.mirach.model.Printable;
import io.mirach.model.VolumeId;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A gateway of a host order asks for that host's attachment. Answered like an {@link
 * AttachRequest}. Refused with NOT_ATTACHED unless the order names the gateway, and with CONFLICT
 * unless it replaces the epoch that is held: so a late or repeated one takes nothing.
 *
 * @param subsystem of the order
 * @param replaces empty if nobody holds the volume for that host
 * @param host the gateway's own host name, for people
 * @param ownerSecret as in {@link AttachRequest}
 * @param place see {@link GatewayRun#place}
 * @param level the highest that the gateway can work at
 */
public record TakeOver(
        VolumeId volume,
        UUID subsystem,
        Optional<Epoch> replaces,
        String gateway,
        String host,
        String ownerSecret,
        Optional<String> place,
        OptionalInt level) {
    public TakeOver {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(subsystem, "subsystem");
        Objects.requireNonNull(ownerSecret, "ownerSecret");
        place.ifPresent(GatewayRun::checkPlace);
        Printable.check("a gateway's name", gateway, RegisterGateway.MAX_NAME_CHARS);
        Printable.check("a host's name", host, RegisterGateway.MAX_NAME_CHARS);
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "TakeOver[" + volume + ", " + subsystem + ", " + gateway + "]";
    }
}
