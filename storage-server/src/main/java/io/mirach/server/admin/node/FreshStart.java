package io.mirach.server.admin.node;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.GroupRecovery;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * How a placement group that lost every replica begins anew: as a recovery whose survivor has
 * applied nothing. It is logged as any other; where no member's data dir is left, one is moved
 * beforehand to a data dir that is.
 */
final class FreshStart {
    /**
     * What {@link GroupRecovery#appliedIndex} says then: survivors have applied at least entry 0.
     */
    static final long APPLIED_NOTHING = -1;

    private FreshStart() {}

    static boolean isUnderWay(PlacementGroup group) {
        return group.state() == PlacementGroup.State.RECOVERING
                && group.recovery().filter(GroupRecovery::beginsEmpty).isPresent();
    }

    /** A member's data dir if one is there, else one that could take a member's place. */
    static Optional<Replica> place(
            ClusterImage image, PlacementGroup group, NodeObservations seen, long nowMs) {
        ReplicaSet set = group.replicaSet();
        Optional<Replica> member =
                set.holders().stream()
                        .filter(r -> image.nodeOfDataDir(r.dataDir()).isPresent())
                        .filter(r -> seen.serves(r.node(), r.dataDir()))
                        .findFirst();
        return member.or(
                () ->
                        image.nodes().values().stream()
                                .filter(node -> seen.isUp(node.name()))
                                .filter(node -> node.duty().takesReplicas(nowMs))
                                .sorted(Comparator.comparing(StorageNode::name))
                                .flatMap(
                                        node ->
                                                node.dataDirs().stream()
                                                        .map(DataDir::id)
                                                        .map(dir -> new Replica(node.name(), dir)))
                                .filter(r -> seen.serves(r.node(), r.dataDir()))
                                .findFirst());
    }

    /** What has to be logged before a group can begin there. */
    static List<MetaCommand> claims(PlacementGroup group, Replica place) {
        ReplicaSet set = group.replicaSet();
        if (set.holders().contains(place)) {
            return List.of();
        }
        List<MetaCommand> claims = new ArrayList<>();
        long version = set.version();
        if (set.move().isPresent()) {
            claims.add(new GroupCommand.EndMove(Optional.of(group.id()), version, false));
            version++;
        }
        // No node may have two replicas, whatever became of its data dirs.
        Replica from =
                set.replicas().stream()
                        .filter(r -> r.node().equals(place.node()))
                        .findFirst()
                        .orElse(set.replicas().get(0));
        claims.add(
                new GroupCommand.MoveReplica(
                        Optional.of(group.id()),
                        version,
                        new ReplicaMove(from, place, ReplicaMove.Reason.GONE)));
        return claims;
    }
}
