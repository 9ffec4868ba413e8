package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Gateway;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.ScrubTimes;
import io.mirach.model.StorageNode;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Changes of the cluster itself: its nodes and gateways. */
public sealed interface NodeCommand extends MetaCommand {
    /** A placement group to be created. */
    record NewGroup(UUID raftGroupId, List<Replica> replicas, UUID preferredLeader) {
        PlacementGroup numbered(int number, String pool) {
            return new PlacementGroup(
                    new PlacementGroupId(number),
                    raftGroupId,
                    new ReplicaSet(1, replicas, Optional.empty()),
                    preferredLeader,
                    PlacementGroup.State.CREATING,
                    ScrubTimes.NEVER,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.of(pool));
        }
    }

    /**
     * Makes the first cluster map. Again for the same cluster: no change.
     *
     * @param pool the default one, if all nodes begin at level 4
     */
    record FormCluster(
            UUID clusterId,
            UUID metaGroupId,
            ReplicaSet metaReplicas,
            List<StorageNode> nodes,
            List<NewGroup> placementGroups,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Pool> pool)
            implements NodeCommand {

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MembershipChanges.form(state, this);
        }
    }

    /** A known node has come back with other addresses or labels. */
    record UpdateNode(StorageNode node) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.update(state, image, node);
        }
    }

    /** The same, and its data dirs are at other Raft addresses. */
    record RelocateNode(StorageNode node) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.relocate(state, image, node);
        }
    }

    /**
     * A node is to join, with data dirs that were never used, or that it had before.
     *
     * @param replaces the data dirs that the node of that name had: it lost them, or some of them,
     *     and comes back with others; empty for a new name
     */
    record AddNode(StorageNode node, List<DataDir> replaces) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.add(state, image, this);
        }
    }

    /** A node that is to join was heard, with these data dirs. */
    record NodeJoined(String name, List<DataDir> dataDirs) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.joined(state, image, this);
        }
    }

    /**
     * What the cluster asks of a node that has joined.
     *
     * @param expected what it asked before
     */
    record SetDuty(String name, NodeDuty expected, NodeDuty duty) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.setDuty(state, image, this);
        }
    }

    /** A node that holds nothing leaves. */
    record RemoveNode(String name) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return NodeChanges.remove(state, image, name);
        }
    }

    record AddGateway(Gateway gateway) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MembershipChanges.add(state, image, gateway);
        }
    }

    /** A gateway that holds no volume, and has no order to offer one, is forgotten. */
    record RemoveGateway(String name) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MembershipChanges.removeGateway(state, image, name);
        }
    }

    /** A gateway loses its volumes, its orders and its key, and is forgotten. */
    record EvictGateway(String name, String reason) implements NodeCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return Evictions.ofGateway(state, image, name, reason);
        }
    }
}
