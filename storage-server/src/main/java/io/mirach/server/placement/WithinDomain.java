package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import io.mirach.model.StorageNode;
import java.util.Optional;
import java.util.UUID;

/**
 * A move within one failure domain of its pool, such as between the disks of a node. For one entry
 * that domain may have half of the votes, so the group stops if it is lost then. Pure.
 */
final class WithinDomain {
    private WithinDomain() {}

    static boolean includes(ClusterImage image, GroupInSight group, Replica from, Replica to) {
        Optional<StorageNode> target = image.nodeOfDataDir(to.dataDir());
        return target.isPresent()
                && image.nodeOfDataDir(from.dataDir())
                        .filter(
                                source ->
                                        FailureDomains.share(
                                                group.pool().domain(), source, target.get()))
                        .isPresent();
    }

    /**
     * Whether the new replica has to wait for its vote, since the old one could not lose its own by
     * the next entry. An old one that does not serve loses its vote first, and nothing waits.
     *
     * @param oldCanGo whether the group can do without the old one
     */
    static boolean waits(
            ClusterImage image,
            GroupInSight group,
            LeaderView view,
            ReplicaMove move,
            boolean oldCanGo) {
        UUID from = move.from().dataDir();
        LeaderView.Members members = view.members();
        boolean secondVote =
                includes(image, group, move.from(), move.to())
                        && members.voters().contains(from)
                        && members.up().contains(from);
        boolean othersCurrent =
                group.replicaSet().replicas().stream()
                        .map(Replica::dataDir)
                        .filter(dir -> !dir.equals(from))
                        .allMatch(dir -> members.voters().contains(dir) && view.isUseful(dir));
        return secondVote && !(othersCurrent && oldCanGo);
    }
}
