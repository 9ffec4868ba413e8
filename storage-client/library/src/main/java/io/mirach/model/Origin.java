package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * The snapshot from which a clone reads the blocks that it has not written itself.
 *
 * @param snapshot its id
 * @param flattens whether the clone copies that now, to depend on it no longer
 * @param inPlaceOf what the user cloned, if {@code snapshot} only has the same content: a
 *     snapshot's id, or {@link #HEAD}
 */
public record Origin(
        VolumeId volume,
        long snapshot,
        boolean flattens,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> inPlaceOf) {
    /** Stands for the volume itself. No snapshot has this id. */
    public static final long HEAD = -1;

    public Origin {
        Objects.requireNonNull(volume, "volume");
        inPlaceOf = Objects.requireNonNullElse(inPlaceOf, Optional.empty());
    }

    /** The snapshot that users know as the clone's parent. It may have left the map. */
    public long source() {
        return inPlaceOf.orElse(snapshot);
    }

    public Origin flattening() {
        return new Origin(volume, snapshot, true, inPlaceOf);
    }
}
