package io.mirach.server.placement;

import io.mirach.model.Replica;
import io.mirach.model.ReplicaMove;
import java.util.UUID;

/**
 * A move between the disks of one node. For one entry that node has two of four votes, so the group
 * stops if the node does. Pure.
 */
final class WithinNode {
    private WithinNode() {}

    /**
     * Whether the new replica has to wait for its vote, since the old one could not lose its own by
     * the next entry. An old one that does not serve loses its vote first, and nothing waits.
     *
     * @param oldCanGo whether the group can do without the old one
     */
    static boolean waits(GroupInSight group, LeaderView view, ReplicaMove move, boolean oldCanGo) {
        UUID from = move.from().dataDir();
        LeaderView.Members members = view.members();
        boolean secondVote =
                move.from().node().equals(move.to().node())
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
