package org.apache.ratis.server.impl;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.util.function.LongFunction;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/**
 * Has a leader commit on the thread that heard of a follower's progress. Ratis 3.3.0 wakes another
 * one for it. By reflection, since the step is open to nobody.
 */
public final class Commits {
    private static final MethodHandle UPDATE = update();

    /** A state machine that hears of commits before the thread that applies them. */
    public interface Listener {
        /**
         * Called under no lock.
         *
         * @param pending by index; null unless this leader has made the entry and not applied it
         * @return whether that thread can sleep on; it looks by itself every 100 ms
         */
        boolean committed(long index, LongFunction<@Nullable TransactionContext> pending);
    }

    /** Each appender. */
    public interface Sender {
        /** Has its loop call {@link #advance}. Never blocks. */
        void commitSoon();
    }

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
     * A replica's log has noted a sync. If a follower is ahead of the commit, its loop commits now.
     * Otherwise an answer is still to come, and {@link #advance} will see the sync. Takes no lock
     * that is held for long.
     *
     * @param alone has Ratis commit in a group without followers
     */
    public static void synced(RaftServer.Division division, Runnable alone) {
        RaftServerImpl server = (RaftServerImpl) division;
        LeaderStateImpl leader = server.getRole().getLeaderState().orElse(null);
        if (leader == null) {
            return;
        }
        if (server.getRaftConf().getConf().size() == 1) {
            alone.run();
        }
        long committed = server.getRaftLog().getLastCommittedIndex();
        leader.getLogAppenders()
                .filter(each -> each.getFollower().getMatchIndex() > committed)
                .forEach(each -> ((Sender) each).commitSoon());
    }

    /** Wakes the thread that applies. Never blocks. */
    public static void applyNow(RaftServer.Division division) {
        ((RaftServerImpl) division).getState().notifyStateMachineUpdater();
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
        long committed;
        synchronized (server) {
            boolean membersCommitted =
                    server.getRaftConf().getLogEntryIndex() <= log.getLastCommittedIndex();
            if (!state.isRunning() || !membersCommitted) {
                return false;
            }
            updateQuietly(state);
            // Under the lock: later it may be another leader's commit, of other entries.
            committed = log.getLastCommittedIndex();
        }
        long term = state.getCurrentTerm();
        if (!(server.getStateMachine() instanceof Listener listener
                && listener.committed(
                        committed,
                        index -> state.getTransactionContext(TermIndex.valueOf(term, index))))) {
            applyNow(server);
        }
        return true;
    }

    /** Leaves the thread that applies asleep. */
    private static void updateQuietly(LeaderStateImpl state) {
        AwaitForSignal.mute(true);
        try {
            UPDATE.invokeExact(state);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable t) {
            throw new IllegalStateException(t);
        } finally {
            AwaitForSignal.mute(false);
        }
    }
}
