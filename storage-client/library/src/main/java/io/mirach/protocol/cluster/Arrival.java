package io.mirach.protocol.cluster;

import io.mirach.model.Epoch;
import io.mirach.model.VolumeId;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The destination of a live migration is about to write, so the source is to be fenced. Answered
 * once that is logged, which is before placement groups enforce it. A repetition has no effect.
 *
 * @param epoch that the destination holds; FENCED otherwise
 */
@NullMarked
public record Arrival(VolumeId volume, Epoch epoch, String ownerSecret) {
    public Arrival {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(epoch, "epoch");
        Objects.requireNonNull(ownerSecret, "ownerSecret");
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "arrival at " + volume + " as " + epoch;
    }
}
