package io.mirach.server.metadata.move;

import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import java.util.List;
import java.util.UUID;

/**
 * Some slots of a family on their way from one group to another.
 *
 * @param id the version of the map that began it
 * @param root the volume that all others of the family rest on
 * @param sourceRaftGroup as it was at the beginning
 * @param firstNewVolume clones from this id on were made during the move
 * @param bytes that the slots held at the beginning
 * @param changedIn the version of the map that gave it its phase
 */
public record SlotMove(
        long id,
        VolumeId root,
        PlacementGroupId source,
        PlacementGroupId target,
        long slotBits,
        Reason reason,
        UUID sourceRaftGroup,
        long firstNewVolume,
        long bytes,
        Phase phase,
        long changedIn) {
    public enum Reason {
        POOL_CHANGE,
        REBALANCE,
        RETIREMENT
    }

    public enum Phase {
        /** The two groups are being told. The family's other orders wait. */
        JOINING,
        COPYING,
        /** The map names the target. */
        DECIDED,
        /**
         * After a release or a cancellation, the owner of the slots has yet to confirm that it has
         * them. The other copy stays, and a recovery may still use it. From level 7 on.
         */
        CONFIRMING,
        /** The groups delete what they do not serve. */
        ENDING,
        /** After the cutover the two copies differed, so the source keeps its own. */
        DIFFERS,
        /** A recovery has interrupted it. Its groups say who has the slots. */
        STOPPING;

        /** What follows a release or a cancellation. */
        public static Phase afterCopying(ClusterLevel level) {
            return level.inForce() >= ClusterLevel.SAFE_DEFAULTS ? CONFIRMING : ENDING;
        }

        public boolean canBeCancelled() {
            return this == JOINING || this == COPYING;
        }

        /** Whether both groups get the family's orders, and must keep the same versions. */
        public boolean isShared() {
            return this == COPYING || this == DECIDED;
        }
    }

    public SlotMove in(Phase next, long mapVersion) {
        return new SlotMove(
                id,
                root,
                source,
                target,
                slotBits,
                reason,
                sourceRaftGroup,
                firstNewVolume,
                bytes,
                next,
                mapVersion);
    }

    /** The one of its groups that the map names for the slots. */
    public PlacementGroupId owner(Volume ofRoot) {
        return ofRoot.slots().get(Long.numberOfTrailingZeros(slotBits));
    }

    public List<PlacementGroupId> groups() {
        return List.of(source, target);
    }
}
