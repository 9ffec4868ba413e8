package io.mirach.server.simulation;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.simulation.world.FakeRaft;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The blocks that nothing has changed since the cluster was last at rest. Every replica had them
 * then, so a survivor has them, whichever later flattens and moves it has missed.
 */
final class QuietBlocks {
    private final Map<VolumeId, Volume> atRest = new HashMap<>();
    private final Map<VolumeId, Long> disturbedSlots = new HashMap<>();
    private final Map<UUID, Long> indexAtRest = new HashMap<>();
    private long restTime;

    void rest(ClusterImage map, FakeRaft raft, long time) {
        restTime = time;
        disturbedSlots.clear();
        atRest.clear();
        atRest.putAll(map.volumes());
        indexAtRest.clear();
        for (PlacementGroup group : map.placementGroups().values()) {
            raft.group(group.raftGroupId())
                    .ifPresent(log -> indexAtRest.put(log.id, log.lastIndex()));
        }
    }

    void follow(ClusterImage before, MetaState next) {
        ClusterImage map = next.image().orElseThrow();
        for (Volume volume : map.volumes().values()) {
            Volume old = atRest.getOrDefault(volume.id(), volume);
            if (volume.state() == Volume.State.DELETING
                    || volume.sizeBytes() < old.sizeBytes()
                    || volume.sealing().flatMap(Sealing::base).isPresent()) {
                disturb(volume.id(), SlotBits.ALL);
            }
        }
        // A group that gets slots back may have a survivor from when it had purged them.
        for (SlotMove move : next.moves().underWay().values()) {
            for (Volume volume : SlotMoves.family(map, move.root())) {
                disturb(
                        volume.id(),
                        move.slotBits()
                                & SlotBits.in(
                                        atRest.getOrDefault(volume.id(), volume), move.target()));
            }
        }
        // A recovered map may lack a new group.
        if (!map.metaGroupId().equals(before.metaGroupId())) {
            for (Volume volume : before.volumes().values()) {
                disturb(
                        volume.id(),
                        SlotBits.where(
                                slot ->
                                        !map.placementGroups()
                                                .containsKey(volume.slots().get(slot))));
            }
        }
    }

    private void disturb(VolumeId volume, long slotBits) {
        disturbedSlots.merge(volume, slotBits, (one, other) -> one | other);
    }

    boolean include(VolumeId id, int block, BlockHistory history) {
        Volume volume = atRest.get(id);
        return volume != null
                && (long) block * Block.BYTES < volume.sizeBytes()
                && (disturbedSlots.getOrDefault(id, 0L) >>> slotOf(volume, block) & 1) == 0
                && history.isUnchangedSince(restTime);
    }

    /** Whether a recovered group had one of these blocks at rest, and its survivor is no older. */
    boolean survive(VolumeId id, int block, PlacementGroup recovered, long survivedIndex) {
        Volume volume = atRest.get(id);
        PlacementGroupId home = volume.slots().get(slotOf(volume, block));
        return home.equals(recovered.id())
                && survivedIndex
                        >= indexAtRest.getOrDefault(
                                recovered.recovery().orElseThrow().source(), Long.MAX_VALUE);
    }

    private static int slotOf(Volume volume, int block) {
        return Slot.ofExtent((long) block * Block.BYTES / volume.extentBytes()).index();
    }
}
