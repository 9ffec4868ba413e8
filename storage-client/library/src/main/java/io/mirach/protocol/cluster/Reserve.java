package io.mirach.protocol.cluster;

import io.mirach.model.Epoch;
import io.mirach.model.Printable;
import io.mirach.model.VolumeId;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * A gateway passes on a host's reservation command. Answered once it is logged, which is before
 * placement groups enforce it. A repetition has no further effect.
 *
 * @param epoch that the gateway holds for the host; FENCED otherwise
 * @param version that the reservations must still have; STALE_REVISION otherwise
 */
@NullMarked
public record Reserve(
        VolumeId volume, Epoch epoch, String gateway, long version, ReservationChange change) {
    public Reserve {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(epoch, "epoch");
        Objects.requireNonNull(change, "change");
        Printable.check("a gateway's name", gateway, RegisterGateway.MAX_NAME_CHARS);
    }
}
