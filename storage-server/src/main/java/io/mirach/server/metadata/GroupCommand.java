package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Changes of placement groups and their replicas. */
public sealed interface GroupCommand extends MetaCommand {
    /**
     * A replica begins to move.
     *
     * @param placementGroup empty for the meta group
     * @param version of the replica set that is to change
     */
    record MoveReplica(Optional<PlacementGroupId> placementGroup, long version, ReplicaMove move)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ReplicaChanges.move(state, image, this);
        }
    }

    /**
     * The move under way is over.
     *
     * @param placementGroup empty for the meta group
     * @param version of the replica set that is to change
     * @param done false: given up, nothing has changed
     */
    record EndMove(Optional<PlacementGroupId> placementGroup, long version, boolean done)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ReplicaChanges.end(state, image, this);
        }
    }

    /** A member should lead. */
    record PreferLeader(PlacementGroupId placementGroup, UUID dataDir) implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ReplicaChanges.prefer(state, image, this);
        }
    }

    /** Every member has created its replica. */
    record ActivateGroup(PlacementGroupId placementGroup) implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MembershipChanges.activate(state, image, placementGroup);
        }
    }

    /**
     * A placement group without a majority is to go on from one replica, with possible loss. No
     * change if it does so already under that id.
     *
     * @param expected the Raft group that it is
     * @param version of the replica set that is to change
     * @param survivor one of its replicas, or what one moves to
     * @param raftGroupId the Raft group that it is from now on
     * @param appliedIndex see {@link io.mirach.model.GroupRecovery}
     * @param newestIndex likewise
     */
    record RecoverGroup(
            PlacementGroupId placementGroup,
            UUID expected,
            long version,
            Replica survivor,
            UUID raftGroupId,
            long atMs,
            long appliedIndex,
            long newestIndex)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RecoveryChanges.begin(state, image, this);
        }
    }

    /** The survivor of a placement group that is recovered has taken over, as this Raft group. */
    record GroupRecovered(PlacementGroupId placementGroup, UUID raftGroupId)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RecoveryChanges.end(state, image, this);
        }
    }

    /** What is left of a placement group as it was before it was recovered may be deleted. */
    record DiscardReplaced(PlacementGroupId placementGroup, UUID raftGroupId)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return RecoveryChanges.discard(state, image, this);
        }
    }

    /** A data dir has a new replica, of which nothing is proven. */
    record ReplicaRebuilt(PlacementGroupId placementGroup, UUID raftGroupId, UUID dataDir)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ScrubChanges.rebuilt(state, image, this);
        }
    }

    /**
     * A comparison has got so far. Refused if a replica was rebuilt meanwhile.
     *
     * @param generation of the group's proofs before the pieces were ordered
     * @param ended the map is to forget it
     */
    record NoteProof(
            PlacementGroupId placementGroup,
            UUID raftGroupId,
            long generation,
            Proof proof,
            boolean ended)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ScrubChanges.note(state, image, this);
        }
    }

    /** Somebody asks for scrubs. */
    record OrderScrub(List<PlacementGroupId> placementGroups, long atMs) implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ScrubChanges.order(state, image, this);
        }
    }

    /**
     * A scrub has found all well.
     *
     * @param beganAtMs wall clock
     * @param order the wish that stood then; 0: none
     */
    record Scrubbed(PlacementGroupId placementGroup, long beganAtMs, long order)
            implements GroupCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ScrubChanges.scrubbed(state, image, this);
        }
    }
}
