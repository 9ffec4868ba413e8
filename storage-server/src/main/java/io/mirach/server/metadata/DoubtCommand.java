package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Doubt;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Volumes get a {@link Doubt}, and lose it. */
@NullMarked
public sealed interface DoubtCommand extends MetaCommand {
    @Override
    default int level() {
        return ClusterLevel.SAFE_DEFAULTS;
    }

    /** Recovers a placement group, and marks its volumes in the same entry. */
    record RecoverAndMark(GroupCommand.RecoverGroup recovery) implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.recover(state, image, recovery);
        }
    }

    /** Ends the stocktaking, and marks all volumes from before the meta group's recovery. */
    record TakeStockAndMark() implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.takeStock(state, image);
        }
    }

    /** Marks those of these volumes that still exist. */
    record Mark(List<VolumeId> volumes, Doubt.Cause cause) implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.mark(
                    state,
                    volumes.stream().flatMap(id -> image.volumes().find(id).stream()),
                    cause);
        }
    }

    /** Lets a gateway write to a marked volume, until its export ends. */
    record Repair(VolumeId volume, String gateway) implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.repair(state, image, this);
        }
    }

    /**
     * A person accepts a volume's content.
     *
     * @param markedIn of the mark that they have seen; a later one is not accepted
     * @param seed of the ids of new backup chains
     */
    record Accept(VolumeId volume, long markedIn, long atMs, UUID seed) implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.accept(state, image, this);
        }
    }

    /**
     * A person accepts that a group has lost writes without a recovery. Its volumes have no mark,
     * but nothing builds on their earlier backups and snapshots any more.
     */
    record AcceptLostWrites(PlacementGroupId placementGroup, long atMs, UUID seed)
            implements DoubtCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return DoubtChanges.acceptLostWrites(state, image, this);
        }
    }
}
