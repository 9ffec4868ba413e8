package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.RoleChange;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts one replica's elections, and passes its changes of role on to proposer, lease and state
 * machine. Called on Ratis's threads, at times under its lock.
 */
@NullMarked
final class RoleChanges {
    private static final Logger LOG = LoggerFactory.getLogger(RoleChanges.class);

    /**
     * The newest time that this replica was elected.
     *
     * @param election counts them
     * @param nanos a time not before it
     */
    private record Elected(long election, long term, long nanos) {}

    private final RatisGroup<?> group;
    private final GroupHost host;
    private final Executor thread;
    private final Consumer<RoleChange> stateMachine;
    // Written under Ratis's lock of the division.
    private volatile Elected elected = new Elected(0, -1, 0);

    RoleChanges(
            RatisGroup<?> group,
            GroupHost host,
            Executor thread,
            Consumer<RoleChange> stateMachine) {
        this.group = group;
        this.host = host;
        this.thread = thread;
        this.stateMachine = stateMachine;
    }

    /** Which of this replica's elections is the newest. */
    long election() {
        return elected.election;
    }

    void elected() {
        long next = elected.election + 1;
        elected = new Elected(next, group.currentTerm(), host.nanoTime());
        group.proposer().hold(next);
    }

    void follows(UUID leader) {
        tell(new RoleChange(group.currentTerm(), false, Optional.of(leader)));
    }

    /** The first entry of this leader's term is applied. */
    void ready(LogPosition firstEntry) {
        Elected now = elected;
        if (now.term != firstEntry.term()) {
            return; // Lost and won again meanwhile; the new term's first entry is on its way.
        }
        tell(new RoleChange(firstEntry.term(), true, Optional.of(host.config().peerId())));
        boolean first = firstEntry.index() == 0;
        // Behind it on the same thread: nothing is answered from what a former leadership left.
        group.offLock(
                () ->
                        host.leases()
                                .began(group.groupId(), now.election, now.term, now.nanos, first));
    }

    void leadsNoMore() {
        long ended = elected.election;
        group.offLock(() -> group.proposer().notLeader(ended));
        host.leases().ended(group.groupId(), Optional.empty());
        tell(new RoleChange(group.currentTerm(), false, Optional.empty()));
    }

    void abandoned() {
        tell(new RoleChange(elected.term, false, Optional.empty()));
    }

    private void tell(RoleChange change) {
        try {
            thread.execute(() -> stateMachine.accept(change));
        } catch (RejectedExecutionException e) {
            LOG.debug("{} is closed and hears no more of {}", group.groupId(), change);
        }
    }
}
