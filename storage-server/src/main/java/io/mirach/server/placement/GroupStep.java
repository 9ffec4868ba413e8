package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A step for a Raft group and its replicas, or for the nodes that hold them. */
public sealed interface GroupStep extends Step {
    /** Takes steps of this kind; one method for each. */
    interface Taker<T> {
        T addGroups(AddGroups step);

        T createGroup(CreateGroup step);

        T resizeMetaGroup(ResizeMetaGroup step);

        T moveLeader(MoveLeader step);

        T preferLeader(PreferLeader step);

        T rebuildReplica(RebuildReplica step);

        T promoteReplica(PromoteReplica step);

        T dismissReplica(DismissReplica step);

        T moveReplica(MoveReplica step);

        T finishMove(FinishMove step);

        T cancelMove(CancelMove step);

        T removeReplica(RemoveReplica step);

        T recoverGroup(RecoverGroup step);

        T admitNode(AdmitNode step);
    }

    <T> T takenBy(Taker<T> taker);

    @Override
    default <T> T takenBy(VolumeStep.Taker<T> volumes, GroupStep.Taker<T> groups) {
        return takenBy(groups);
    }

    /**
     * Log that there are to be more groups.
     *
     * @param existing how many the cluster has
     */
    record AddGroups(Pool pool, int existing, List<ReplicaPlacement.Choice> groups)
            implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.addGroups(this);
        }

        @Override
        public String key() {
            return "add " + groups.size() + " placement groups to pool " + pool.name();
        }

        @Override
        public String subject() {
            return "new groups";
        }
    }

    /** Create every member's replica, then log that the group is active. */
    record CreateGroup(PlacementGroup group) implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.createGroup(this);
        }

        @Override
        public String key() {
            return "create " + group.id();
        }
    }

    /** A Raft group: a placement group, or the meta group. */
    record Group(String name, UUID raftGroupId, Optional<PlacementGroupId> placementGroup) {
        static Group of(PlacementGroup group) {
            return new Group(group.id().toString(), group.raftGroupId(), Optional.of(group.id()));
        }

        static Group meta(ClusterImage image) {
            return new Group("the metadata group", image.metaGroupId(), Optional.empty());
        }
    }

    /** Hand leadership over. */
    record MoveLeader(Group group, UUID from, UUID to) implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.moveLeader(this);
        }

        @Override
        public String key() {
            return "lead " + group.name();
        }
    }

    /** Log who should lead. */
    record PreferLeader(PlacementGroupId group, UUID dataDir) implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.preferLeader(this);
        }

        @Override
        public String key() {
            return "prefer " + dataDir + " as leader of " + group;
        }
    }

    /** What changes a group's members, or its replica set: one at a time. */
    sealed interface OfMembers extends GroupStep {
        Group group();

        @Override
        default String subject() {
            return "members of " + group().name();
        }
    }

    /**
     * Make a replica, new or anew: the group goes on without it first, so that what it may have
     * forgotten counts no more; what it has is discarded if that is spoiled; then it follows
     * without a vote.
     */
    record RebuildReplica(Group group, UUID leader, UUID dataDir, LeaderView.Members members)
            implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.rebuildReplica(this);
        }

        @Override
        public String key() {
            return "rebuild " + group.name() + " in " + dataDir;
        }
    }

    /**
     * Give a replica that has caught up its vote, once it is proven to hold what the leader holds.
     *
     * @param insteadOf the one whose vote it takes over
     * @param early it replaces a missing replica, and votes before its blocks are compared
     */
    record PromoteReplica(
            Group group,
            UUID leader,
            UUID dataDir,
            LeaderView.Members members,
            Optional<UUID> insteadOf,
            boolean early)
            implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.promoteReplica(this);
        }

        @Override
        public String key() {
            return "promote " + group.name() + " in " + dataDir;
        }
    }

    /** Go on without a member that the map does not know as one. */
    record DismissReplica(Group group, UUID leader, UUID dataDir, LeaderView.Members members)
            implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.dismissReplica(this);
        }

        @Override
        public String key() {
            return "dismiss " + group.name() + " in " + dataDir;
        }
    }

    /** Log that the meta group is to have more members, or fewer. */
    record ResizeMetaGroup(Group group, long version, List<Replica> replicas) implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.resizeMetaGroup(this);
        }

        @Override
        public String key() {
            return "give the metadata group " + replicas.size() + " members";
        }
    }

    /** Log that a replica begins to move. */
    record MoveReplica(Group group, long version, ReplicaMove move) implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.moveReplica(this);
        }

        @Override
        public String key() {
            return "move " + group.name() + " from " + name(move.from()) + " to " + name(move.to());
        }

        private static String name(Replica replica) {
            return replica.node() + " (" + replica.dataDir() + ")";
        }
    }

    /** Log that the move under way is done. */
    record FinishMove(Group group, long version) implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.finishMove(this);
        }

        @Override
        public String key() {
            return "finish the move of " + group.name();
        }
    }

    /**
     * Go on without the learner that a move has made, if it has, then log that the move is given
     * up.
     */
    record CancelMove(
            Group group, UUID leader, UUID dataDir, LeaderView.Members members, long version)
            implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.cancelMove(this);
        }

        @Override
        public String key() {
            return "give up the move of " + group.name() + " to " + dataDir;
        }
    }

    /**
     * Delete a replica that is no member any more.
     *
     * @param configuration a committed configuration of the group without it
     */
    record RemoveReplica(Group group, UUID dataDir, long configuration) implements OfMembers {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.removeReplica(this);
        }

        @Override
        public String key() {
            return "remove " + group.name() + " from " + dataDir;
        }
    }

    /** Have the survivor of a group that is recovered take over, then log that it has. */
    record RecoverGroup(PlacementGroup group) implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.recoverGroup(this);
        }

        @Override
        public String key() {
            return "recover " + group.id() + " as " + group.raftGroupId();
        }
    }

    /** Log that a node which was to join is there. */
    record AdmitNode(StorageNode node) implements GroupStep {
        @Override
        public <T> T takenBy(Taker<T> taker) {
            return taker.admitNode(this);
        }

        @Override
        public String key() {
            return "admit node " + node.name();
        }
    }
}
