package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.move.SlotMove;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Changes of moves, and of the groups and pools that go. */
@NullMarked
public sealed interface MoveCommand extends MetaCommand {
    /** Reply: the move's id. */
    record BeginMove(
            VolumeId root,
            PlacementGroupId source,
            PlacementGroupId target,
            long slotBits,
            SlotMove.Reason reason,
            long bytes)
            implements MoveCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MoveChanges.begin(state, image, this);
        }
    }

    /**
     * Takes a move from one phase to the next. CONFLICT if it is in another by now.
     *
     * @param to empty when it is over
     * @param givesSlotsTo the one of its groups that the map names from now on
     */
    record AdvanceMove(
            VolumeId root,
            long move,
            SlotMove.Phase from,
            Optional<SlotMove.Phase> to,
            Optional<PlacementGroupId> givesSlotsTo)
            implements MoveCommand {
        public static AdvanceMove of(SlotMove move, SlotMove.Phase to) {
            return new AdvanceMove(
                    move.root(),
                    move.id(),
                    move.phase(),
                    Optional.of(to),
                    Optional.of(move.target()).filter(target -> to == SlotMove.Phase.DECIDED));
        }

        public static AdvanceMove ending(SlotMove move, Optional<PlacementGroupId> givesSlotsTo) {
            return new AdvanceMove(
                    move.root(), move.id(), move.phase(), Optional.empty(), givesSlotsTo);
        }

        @Override
        public int level() {
            return to.equals(Optional.of(SlotMove.Phase.CONFIRMING))
                    ? ClusterLevel.SAFE_DEFAULTS
                    : 0;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MoveChanges.advance(state, image, this);
        }
    }

    /**
     * Has a volume move to a pool. Naming the pool that it is leaving moves it back.
     *
     * @param flatten whether a clone may be freed of its parent for that
     * @param withClones whether its clones may move with it
     * @param bytes what they all store, about
     */
    record ChangePool(
            VolumeId volume,
            String pool,
            boolean flatten,
            boolean withClones,
            long bytes,
            long atMs)
            implements MoveCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return PoolChanges.order(state, image, this);
        }
    }

    record RetireGroups(List<PlacementGroupId> groups) implements MoveCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetirementChanges.retire(state, image, groups);
        }
    }

    record RemovePool(String pool) implements MoveCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetirementChanges.removePool(state, image, pool);
        }
    }

    /**
     * @param raftGroupId that was found empty
     */
    record RemoveGroup(PlacementGroupId group, UUID raftGroupId) implements MoveCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RetirementChanges.removeGroup(state, image, this);
        }
    }
}
