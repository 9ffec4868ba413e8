package io.mirach.server.simulation;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMove;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Which groups a slot's blocks may depend on, so that their recovery excuses a loss. */
final class SlotHolders {
    // The states that recoveries of the meta group have lost, until the stock is taken.
    private final List<MetaState> lost = new ArrayList<>();

    void metaRecovered(MetaState before) {
        lost.add(before);
    }

    void stockTaken() {
        lost.clear();
    }

    boolean include(MetaState state, VolumeId volume, int block, PlacementGroupId group) {
        return Stream.concat(lost.stream(), Stream.of(state))
                .anyMatch(each -> holds(each, volume, block, group));
    }

    private static boolean holds(MetaState state, VolumeId id, int block, PlacementGroupId group) {
        ClusterImage map = state.image().orElseThrow();
        Volume volume = map.volumes().get(id);
        if (volume == null) {
            return false;
        }
        long extent = (long) block * Block.BYTES / volume.extentBytes();
        return volume.placementGroupOfExtent(extent).equals(group)
                || state.moves()
                        .moveOf(map, volume)
                        .filter(SlotHolders::isOpen)
                        .filter(
                                move ->
                                        (move.slotBits() & SlotBits.ofExtent(extent)) != 0
                                                && move.groups().contains(group))
                        .isPresent();
    }

    /** Whether a recovery may give the slots to either group. */
    static boolean isOpen(SlotMove move) {
        return move.phase().isShared() || move.phase() == SlotMove.Phase.STOPPING;
    }
}
