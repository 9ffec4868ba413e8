package io.mirach.raft.ratis.lease;

import static java.util.Objects.requireNonNull;

import io.mirach.raft.RefusedException;
import io.mirach.raft.RefusedException.Reason;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One group's leadership on this replica, and the reads that wait for a majority to confirm it.
 * Confined to the lease thread.
 */
final class GroupLease {
    /**
     * A leadership whose first entry is applied.
     *
     * @param election counts this replica's elections
     * @param term taken from that first entry
     */
    record Leading(long election, long term) {}

    /** One question to the peers: may I still answer? */
    final class Round {
        final long sequence;

        final Leading leading;
        private final Set<UUID> confirmed = new HashSet<>();
        private int unanswered;
        private boolean confirmedByMajority;

        private Round(long sequence) {
            this.sequence = sequence;

            this.leading = requireNonNull(GroupLease.this.leading);
        }

        GroupLease lease() {
            return GroupLease.this;
        }

        void asked() {
            unanswered++;
        }

        void answered(UUID peer, boolean confirms) {
            unanswered--;
            if (confirms) {
                confirmed.add(peer);
            }
        }
    }

    private record Waiter(long sequence, long deadlineNanos, CompletableFuture<Void> reply) {}

    private final UUID self;
    private final LeaseSubject subject;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();
    private @Nullable Leading leading;
    // When no lease of an earlier leader can hold any more, and whether that is past.
    private long readyAtNanos;
    private boolean ready;
    private @Nullable Round open;
    private long confirmedSequence;
    // The peers that made the last majority; empty if there was none yet.
    private Set<UUID> quickest = Set.of();

    GroupLease(UUID self, LeaseSubject subject) {
        this.self = self;
        this.subject = subject;
    }

    LeaseSubject subject() {
        return subject;
    }

    @Nullable Leading leading() {
        return leading;
    }

    long readyAtNanos() {
        return readyAtNanos;
    }

    /** Whether that leadership lasts, and still waits for older leases to end. */
    boolean awaitsOlderLeases(Leading which) {
        return !ready && which.equals(leading);
    }

    void olderLeasesEnded() {
        ready = true;
    }

    void begin(Leading begun, long olderLeasesEndNanos) {

        // What an earlier term confirmed says nothing about this one.
        confirmedSequence = 0;
        quickest = Set.of();
        leading = begun;
        readyAtNanos = olderLeasesEndNanos;
        ready = false;
        open = null;
    }

    /** Leads no more: whoever waits is told. */
    void end(Optional<UUID> leaderHint) {

        ready = false;
        leading = null;
        open = null;
        fail(Reason.NOT_LEADER, leaderHint);
    }

    void fail(Reason reason, Optional<UUID> leaderHint) {
        RefusedException refused = new RefusedException(reason, leaderHint);
        for (Waiter waiter = waiters.poll(); waiter != null; waiter = waiters.poll()) {
            waiter.reply.completeExceptionally(refused);
        }
    }

    void await(long sequence, long deadlineNanos, CompletableFuture<Void> reply) {
        waiters.add(new Waiter(sequence, deadlineNanos, reply));
    }

    boolean hasWaiters() {
        return !waiters.isEmpty();
    }

    /**
     * Whether a reader waits that no round so far could help. One whom a round failed waits for the
     * next tick instead: asking again at once would spin while a majority is away.
     */
    boolean wantsRound() {
        if (leading == null || waiters.isEmpty()) {
            return false;
        }
        if (open == null) {
            return true;
        }
        boolean decided = open.confirmedByMajority || open.unanswered <= 0;
        return decided && waiters.peekLast().sequence > open.sequence;
    }

    Round newRound(long sequence) {

        open = new Round(sequence);
        return open;
    }

    /** A read asks only the quickest. If one of them fails, it waits for a round that asks all. */
    Set<UUID> peersToAsk(boolean all) {
        if (!all && majorityConfirms(quickest)) {
            return quickest;
        }
        Set<UUID> peers = new HashSet<>();
        subject.configurations().forEach(peers::addAll);
        peers.remove(self);
        return peers;
    }

    /**
     * Takes what {@code round} has learned so far.
     *
     * @return false if this replica leads no more
     */
    boolean evaluate(Round round) {
        if (!round.leading.equals(leading) || round.confirmedByMajority) {
            return true;
        }
        // This replica's own confirmation: it leads and its term is still the same, so it has
        // voted for nobody since the question was sent.
        if (!subject.leads() || subject.currentTerm() != round.leading.term) {
            return false;
        }
        if (!majorityConfirms(round.confirmed)) {
            return true;
        }
        round.confirmedByMajority = true;
        if (round.sequence > confirmedSequence) {
            confirmedSequence = round.sequence;
            quickest = Set.copyOf(round.confirmed);
        }
        return true;
    }

    private boolean majorityConfirms(Set<UUID> confirmed) {
        List<Set<UUID>> configurations = subject.configurations();
        if (configurations.isEmpty()) {
            return false;
        }
        for (Set<UUID> voters : configurations) {
            long count =
                    voters.stream().filter(id -> id.equals(self) || confirmed.contains(id)).count();
            if (count <= voters.size() / 2) {
                return false;
            }
        }
        return true;
    }

    /** Lets go the reads that may be answered now. */
    void release() {
        if (!ready) {
            return;
        }
        for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
            Waiter waiter = each.next();
            if (waiter.sequence <= confirmedSequence) {
                each.remove();
                waiter.reply.complete(null);
            }
        }
    }

    void expire(long nowNanos) {
        for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
            Waiter waiter = each.next();
            if (nowNanos - waiter.deadlineNanos >= 0) {
                each.remove();
                waiter.reply.completeExceptionally(
                        new RefusedException(Reason.NOT_READY, Optional.empty()));
            }
        }
    }
}
