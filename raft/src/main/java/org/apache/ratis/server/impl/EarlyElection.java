package org.apache.ratis.server.impl;

import java.util.function.BooleanSupplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Does what a follower's election timer would do later. Ratis's own {@code startLeaderElection}
 * skips the pre-vote, so it would unseat a leader that the others still follow. In this package
 * because roles are open to nobody else. Both methods wait for the replica's lock.
 */
public final class EarlyElection {
    private EarlyElection() {}

    /**
     * Has the replica grant pre-votes until it receives the next request of a leader.
     *
     * @return false if it does not follow that leader
     */
    public static boolean forgetLeader(RaftServer.Division division, RaftPeerId leader) {
        RaftServerImpl server = (RaftServerImpl) division;
        synchronized (server) {
            if (!leader.equals(server.getState().getLeaderId())) {
                return false;
            }
            server.getState().setLeader(null, "its connection closed");
            return true;
        }
    }

    /**
     * Begins a pre-vote, if the replica is a follower without a leader or an unfinished append.
     *
     * @param takesTurn asked last, under the replica's lock
     */
    public static void stand(RaftServer.Division division, BooleanSupplier takesTurn) {
        RaftServerImpl server = (RaftServerImpl) division;
        synchronized (server) {
            if (server.isRunning()
                    && server.getInfo().isFollower()
                    && server.getState().getLeaderId() == null
                    && server.getRole()
                            .getFollowerState()
                            .filter(timer -> timer.getOutstandingOp() == 0)
                            .isPresent()
                    && takesTurn.getAsBoolean()) {
                server.changeToCandidate(false);
            }
        }
    }
}
