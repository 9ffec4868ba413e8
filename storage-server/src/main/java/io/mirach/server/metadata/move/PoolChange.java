package io.mirach.server.metadata.move;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import java.util.List;

/**
 * A volume and its clones are to lie in another pool. Slot 0 goes last, so the map names the old
 * pool until the end.
 *
 * @param slots how many had to move when it was ordered
 * @param bytes what those held then, about
 * @param returns whether it undoes a change that was cancelled
 */
public record PoolChange(
        VolumeId volume,
        String from,
        String to,
        long orderedAtMs,
        int slots,
        long bytes,
        boolean returns) {
    /** The slots that have yet to move. */
    public long bitsLeft(ClusterImage image) {
        List<PlacementGroupId> groups = requireNonNull(image.volumes().get(volume)).slots();
        return SlotBits.where(
                slot ->
                        !requireNonNull(image.placementGroups().get(groups.get(slot)))
                                .poolName()
                                .equals(to));
    }

    /** The one of its two pools that the map does not name for the volume. */
    public String otherPool(ClusterImage image) {
        return image.poolOf(requireNonNull(image.volumes().get(volume))).equals(to) ? from : to;
    }
}
