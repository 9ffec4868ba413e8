package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.LayerId;
import io.mirach.model.Origin;
import io.mirach.model.VolumeKey;
import java.util.Map;
import java.util.Optional;

/**
 * What a placement group holds of a volume. It names snapshots and no other layers, so merges do
 * not change it, and groups that have had the same orders say the same.
 *
 * @param restsOn for the head and each snapshot, the nearest snapshot of this volume below it, or
 *     {@link #NOTHING}
 * @param origin the snapshot of another volume that it reads from
 */
public record HeldVolume(
        int extentBytes,
        long sizeBytes,
        long sizeVersion,
        LayerId head,
        Map<Long, Long> restsOn,
        Optional<Origin> origin,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VolumeKey> key) {
    public static final long NOTHING = 0;

    public HeldVolume {
        restsOn = Map.copyOf(restsOn);
    }

    /** What the group would say after a flatten. */
    public HeldVolume freed() {
        return new HeldVolume(
                extentBytes, sizeBytes, sizeVersion, head, restsOn, Optional.empty(), key);
    }

    /** A group forgets a snapshot only by order. */
    boolean hasForgotten(long snapshot) {
        return snapshot < head.value() && !restsOn.containsKey(snapshot);
    }
}
