package org.apache.ratis.server.impl;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Has a follower go on behind a state that did not come through its log. Ratis 3.3.0 assumes that
 * the log ends before such a state; otherwise its writer fails at the next entry. In this package
 * because the state is open to nobody else.
 */
public final class ReplacedState {
    private ReplacedState() {}

    /**
     * Under the replica's lock, while nothing is appended.
     *
     * @param position of the state; the log holds this entry, or ends before it
     */
    public static void goOnBehind(RaftServer.Division division, TermIndex position) {
        ServerState state = ((RaftServerImpl) division).getState();
        division.getStateMachine().pause();
        if (state.getLog().contains(position)) {
            state.getStateMachineUpdater().reloadStateMachine();
            state.getLog().updateSnapshotIndex(position.getIndex());
        } else {
            state.reloadStateMachine(position);
        }
    }
}
