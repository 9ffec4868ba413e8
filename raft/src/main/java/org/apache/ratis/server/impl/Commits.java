package org.apache.ratis.server.impl;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;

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
     * Commits what a majority has. Waits for the replica's lock, as appends do.
     *
     * @return false if that is not to be done here: the leader has stopped, or new members are yet
     *     to be committed, which may take long
     */
    public static boolean advance(RaftServer.Division division, LeaderState leader) {
        RaftServerImpl server = (RaftServerImpl) division;
        LeaderStateImpl state = (LeaderStateImpl) leader;
        synchronized (server) {
            boolean membersCommitted =
                    server.getRaftConf().getLogEntryIndex()
                            <= server.getState().getLog().getLastCommittedIndex();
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
