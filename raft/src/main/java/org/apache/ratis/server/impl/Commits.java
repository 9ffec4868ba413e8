package org.apache.ratis.server.impl;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Has a leader commit on the thread that heard of a follower's progress. Ratis 3.3.0 wakes another
 * one for it. By reflection, since the step is open to nobody.
 */
public final class Commits {
    private static final MethodHandle UPDATE = update();

    private Commits() {}

    private static MethodHandle update() {
        try {
            Method method = LeaderStateImpl.class.getDeclaredMethod("updateCommit");
            method.setAccessible(true);
            return MethodHandles.lookup().unreflect(method);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("not the Ratis that this was written for", e);
        }
    }

    /**
     * Has a leader take over what its follower knows to be committed. It holds those entries (Raft,
     * section 5.4), but by itself would learn of their commit only with one of its own term.
     */
    public static void learn(RaftServer.Division division, LeaderState leader, long committed) {
        RaftServerImpl server = (RaftServerImpl) division;
        synchronized (server) {
            if (((LeaderStateImpl) leader).isRunning()) {
                ServerState state = server.getState();
                state.updateCommitIndex(committed, state.getCurrentTerm(), false);
            }
        }
    }

    /**
     * Whether the sync that a replica's log has just noted may commit something. If not, a
     * follower's answer is still to come, and {@link #advance} will see the sync. Takes no lock
     * that is held for long.
     */
    public static boolean mayFollowSync(RaftServer.Division division) {
        RaftServerImpl server = (RaftServerImpl) division;
        LeaderStateImpl leader = server.getRole().getLeaderState().orElse(null);
        if (leader == null) {
            return false;
        }
        long committed = server.getRaftLog().getLastCommittedIndex();
        return server.getRaftConf().getConf().size() == 1
                || leader.getLogAppenders()
                        .anyMatch(each -> each.getFollower().getMatchIndex() > committed);
    }

    /**
     * Commits what a majority has, now that a follower's match index has risen. Waits for the
     * replica's lock, as appends do.
     *
     * @return false if that is not to be done here: the leader has stopped or is handing over, or
     *     new members are yet to be committed, which may take long
     */
    public static boolean advance(
            RaftServer.Division division, LeaderState leader, long matchIndex) {
        RaftServerImpl server = (RaftServerImpl) division;
        LeaderStateImpl state = (LeaderStateImpl) leader;
        if (server.getTransferLeadership().isSteppingDown()) {
            return false;
        }
        RaftLog log = server.getRaftLog();
        if (Math.min(matchIndex, log.getFlushIndex()) <= log.getLastCommittedIndex()) {
            return true;
        }
        synchronized (server) {
            boolean membersCommitted =
                    server.getRaftConf().getLogEntryIndex() <= log.getLastCommittedIndex();
            if (!state.isRunning() || !membersCommitted) {
                return false;
            }
            try {
                UPDATE.invokeExact(state);
            } catch (RuntimeException | Error e) {
                throw e;
            } catch (Throwable t) {
                throw new IllegalStateException(t);
            }
            return true;
        }
    }
}
