package io.mirach.protocol.data;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import java.util.Optional;

/**
 * Reads whole blocks within one extent, at most 1 MiB.
 *
 * @param epoch the attachment under which the head is read; empty for a snapshot, which needs none
 * @param layer the head or a snapshot's layer; never a chain
 * @param position empty for a strict read, for which the leader asks a quorum
 */
public record ReadRequest(
        PlacementGroupId placementGroup,
        VolumeId volume,
        Optional<Epoch> epoch,
        LayerId layer,
        long firstBlock,
        int blockCount,
        Optional<ReadPosition> position) {
    public static final int MAX_BLOCKS = 256;
}
