package io.mirach.protocol.data;

import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Asks which blocks of a range are allocated in those of the range's extents that this placement
 * group holds, or which may read otherwise than in a snapshot. Costs by what is allocated or was
 * changed, not by the length of the range.
 *
 * @param epoch as in {@link ReadRequest}, but the head needs none either: the answer says nothing
 *     of what is in the blocks
 * @param base the snapshot to compare with, of this volume or of another one of the group
 * @param slotBits the slots to answer for, which the group must all serve. Clients older than 0.6.0
 *     name none, nor does one of 0.6.0 that has met an older node
 */
public record BlockStatusRequest(
        PlacementGroupId placementGroup,
        VolumeId volume,
        Optional<Epoch> epoch,
        LayerId layer,
        BlockRange range,
        int maxRuns,
        Optional<LayerId> base,
        OptionalLong slotBits) {}
