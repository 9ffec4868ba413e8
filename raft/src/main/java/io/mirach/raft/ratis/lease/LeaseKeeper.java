package io.mirach.raft.ratis.lease;

import static java.util.Objects.requireNonNull;

import io.mirach.raft.ReadLease;
import io.mirach.raft.RefusedException;
import io.mirach.raft.RefusedException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has majorities confirm that one data dir leads its groups, and answers the peers that ask the
 * same. A read that waits for such a round trusts no clock:
 *
 * <ol>
 *   <li>A peer confirms (group, term) only while its own term is that one. So when it votes for a
 *       later leader, it does so after the question was sent.
 *   <li>A later leader needs a vote from at least one peer of every majority that confirmed, so it
 *       is elected after the question was sent, and after the read began.
 *   <li>Within its term the leader alone answers, and its applied state holds all that it and
 *       earlier leaders acknowledged, once its term's first entry is applied.
 * </ol>
 *
 * A leader of release 0.6.0 takes a round for a lease, and answers without asking while that lasts.
 * So a new leader answers nothing for the lease time, until {@link #noLeasesHold} is called. The
 * first leader of a group need not wait.
 *
 * <p>The public methods are for any thread; all else runs on the lease thread.
 */
public final class LeaseKeeper implements ReadLease {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseKeeper.class);

    /** Reads that wait in one group; beyond it they are refused with BACK_PRESSURED. */
    static final int MAX_WAITING_READS = 16 * 1024;

    // Questions to one peer without an answer; beyond it the peer is not asked until some age out.
    // Each group adds one, since its reads may have a question of their own under way.
    private static final int MAX_UNANSWERED = 16;

    private final UUID self;
    private final Channel channel;
    private final LeaseTimer timer;
    private final long leaseNanos;

    private final long intervalNanos;
    private volatile boolean leasesMayHold = true;

    private final Map<UUID, Entry> entries = new ConcurrentHashMap<>();

    // Confined to the lease thread.
    private final Map<UUID, List<Long>> unanswered = new HashMap<>();
    private long sequence;

    private boolean roundsScheduled;
    private boolean closed;

    private static final class Entry {
        final GroupLease lease;
        final AtomicInteger waiting = new AtomicInteger();

        Entry(GroupLease lease) {
            this.lease = lease;
        }
    }

    public LeaseKeeper(
            UUID self, Channel channel, LeaseTimer timer, Duration lease, Duration interval) {
        this.self = self;
        this.channel = channel;
        this.timer = timer;
        this.leaseNanos = lease.toNanos();

        this.intervalNanos = interval.toNanos();
    }

    public void start() {
        timer.schedule(this::tickAndRepeat, intervalNanos);
    }

    public void close() {
        timer.execute(
                () -> {
                    closed = true;
                    entries.values().forEach(each -> drop(each));
                    entries.clear();
                });
    }

    private static void drop(Entry entry) {
        entry.lease.end(Optional.empty());
        entry.lease.fail(Reason.NO_SUCH_GROUP, Optional.empty());
    }

    public void add(LeaseSubject subject) {
        entries.put(subject.groupId(), new Entry(new GroupLease(self, subject)));
    }

    public void remove(UUID groupId) {
        Entry removed = entries.remove(groupId);
        if (removed != null) {
            timer.execute(() -> drop(removed));
        }
    }

    /**
     * This replica's first entry of {@code term} is applied.
     *
     * @param electedNanos a time not before its election
     * @param first whether that entry is the first of the group's log
     */
    public void began(UUID groupId, long election, long term, long electedNanos, boolean first) {
        timer.execute(() -> begin(groupId, election, term, electedNanos, first));
    }

    /** This replica leads the group no more. */
    public void ended(UUID groupId, Optional<UUID> leaderHint) {
        timer.execute(
                () -> {
                    Entry entry = entries.get(groupId);
                    if (entry != null) {
                        entry.lease.end(leaderHint);
                    }
                });
    }

    /** See {@link io.mirach.raft.ReplicatedLog#readable}. */
    public CompletableFuture<Void> readable(UUID groupId) {
        Entry entry = entries.get(groupId);
        if (entry == null) {
            return refused(Reason.NO_SUCH_GROUP, Optional.empty());
        }

        LeaseSubject subject = entry.lease.subject();
        if (!subject.leads()) {
            return refused(Reason.NOT_LEADER, subject.leaderHint());
        }
        if (entry.waiting.incrementAndGet() > MAX_WAITING_READS) {
            entry.waiting.decrementAndGet();
            return refused(Reason.BACK_PRESSURED, Optional.empty());
        }
        CompletableFuture<Void> reply = new CompletableFuture<>();
        CompletableFuture<Void> counted =
                reply.whenComplete((done, failure) -> entry.waiting.decrementAndGet());
        timer.execute(() -> await(entry, reply));
        return counted;
    }

    @Override
    public Set<UUID> confirm(UUID from, List<Claim> claims) {
        Set<UUID> confirmed = new HashSet<>();
        for (Claim claim : claims) {
            Entry entry = entries.get(claim.groupId());
            if (entry != null && isVoterIn(entry.lease.subject(), claim.term())) {
                confirmed.add(claim.groupId());
            }
        }
        return confirmed;
    }

    @Override
    public void noLeasesHold() {
        leasesMayHold = false;
    }

    private boolean isVoterIn(LeaseSubject subject, long term) {
        return subject.alive()
                && subject.configurations().stream().anyMatch(voters -> voters.contains(self))
                && subject.currentTerm() == term;
    }

    private static CompletableFuture<Void> refused(Reason reason, Optional<UUID> hint) {
        return CompletableFuture.failedFuture(new RefusedException(reason, hint));
    }

    // ---- The lease thread ----

    private void begin(UUID groupId, long election, long term, long electedNanos, boolean first) {
        Entry entry = entries.get(groupId);
        if (entry == null || closed) {
            return;
        }
        GroupLease lease = entry.lease;
        long readyAt = leasesMayHold && !first ? electedNanos + leaseNanos : timer.nanoTime();
        GroupLease.Leading leading = new GroupLease.Leading(election, term);
        lease.begin(leading, readyAt);
        if (!stillLeads(lease)) {
            return;
        }
        ask(List.of(lease), true);
        awaitOlderLeases(lease, leading);
    }

    private void awaitOlderLeases(GroupLease lease, GroupLease.Leading leading) {
        if (!lease.awaitsOlderLeases(leading)) {
            return;
        }
        // Looked at again after the wait: a timer may run early.
        long wait = lease.readyAtNanos() - timer.nanoTime();
        if (wait > 0) {
            timer.schedule(() -> awaitOlderLeases(lease, leading), wait);
        } else {
            ready(lease);
        }
    }

    private void ready(GroupLease lease) {
        lease.olderLeasesEnded();
        lease.subject().mayAnswer(requireNonNull(lease.leading()).election());
        lease.release();
        scheduleRounds();
    }

    private boolean stillLeads(GroupLease lease) {
        LeaseSubject subject = lease.subject();
        GroupLease.Leading leading = requireNonNull(lease.leading());
        if (subject.leads() && subject.currentTerm() == leading.term()) {
            return true;
        }
        long ended = leading.election();
        lease.end(subject.leaderHint());
        subject.leadsNoMore(ended);
        return false;
    }

    private void await(Entry entry, CompletableFuture<Void> reply) {
        GroupLease lease = entry.lease;
        if (closed || entries.get(lease.subject().groupId()) != entry) {
            reply.completeExceptionally(
                    new RefusedException(Reason.NO_SUCH_GROUP, Optional.empty()));
            return;
        }
        if (!lease.subject().leads()) {
            reply.completeExceptionally(
                    new RefusedException(Reason.NOT_LEADER, lease.subject().leaderHint()));
            return;
        }
        long now = timer.nanoTime();
        long deadline = now + 2 * leaseNanos;
        if (lease.leading() != null && lease.readyAtNanos() - now > 0) {
            deadline = lease.readyAtNanos() + 2 * leaseNanos;
        }
        // Only a round that starts later than the call proves anything.
        lease.await(sequence + 1, deadline, reply);
        scheduleRounds();
    }

    /** Asks once for all that has gathered meanwhile. */
    private void scheduleRounds() {
        if (roundsScheduled) {
            return;
        }
        roundsScheduled = true;
        timer.execute(
                () -> {
                    roundsScheduled = false;
                    List<GroupLease> wanting = new ArrayList<>();
                    for (Entry entry : entries.values()) {
                        if (entry.lease.wantsRound()) {
                            wanting.add(entry.lease);
                        }
                    }
                    if (!wanting.isEmpty()) {
                        ask(wanting, false);
                    }
                });
    }

    private void tickAndRepeat() {
        if (closed) {
            return;
        }
        try {
            tick();
        } catch (RuntimeException e) {
            LOG.error("Peers could not be asked to confirm leaders; reads wait", e);
        } finally {
            timer.schedule(this::tickAndRepeat, intervalNanos);
        }
    }

    /** Asks for all that is led, since the answers carry write gates, and lets late waiters go. */
    void tick() {
        long now = timer.nanoTime();
        List<GroupLease> led = new ArrayList<>();
        for (Entry entry : entries.values()) {
            GroupLease lease = entry.lease;

            if (lease.leading() != null && stillLeads(lease)) {
                led.add(lease);
            } else if (lease.hasWaiters() && !lease.subject().leads()) {
                lease.fail(Reason.NOT_LEADER, lease.subject().leaderHint());
            }
            lease.expire(now);
        }
        if (!led.isEmpty()) {
            ask(led, true);
        }
    }

    /** Sends each peer one message with all that concerns it. */
    private void ask(List<GroupLease> leases, boolean ofAllPeers) {
        sequence++;
        long sent = timer.nanoTime();
        Map<UUID, List<GroupLease.Round>> rounds = new HashMap<>();
        for (GroupLease lease : leases) {
            GroupLease.Round round = lease.newRound(sequence);
            for (UUID peer : lease.peersToAsk(ofAllPeers)) {
                if (mayAsk(peer, sent)) {
                    round.asked();
                    rounds.computeIfAbsent(peer, key -> new ArrayList<>()).add(round);
                }
            }
            evaluate(round);
        }
        rounds.forEach((peer, asked) -> ask(peer, asked, sent));
    }

    private boolean mayAsk(UUID peer, long now) {
        List<Long> times = unanswered.computeIfAbsent(peer, key -> new ArrayList<>());
        times.removeIf(sent -> now - sent > 4 * leaseNanos);
        return times.size() < MAX_UNANSWERED + entries.size();
    }

    private void ask(UUID peer, List<GroupLease.Round> asked, long sent) {
        List<Claim> claims = new ArrayList<>(asked.size());
        for (GroupLease.Round round : asked) {
            claims.add(new Claim(round.lease().subject().groupId(), round.leading.term()));
        }
        requireNonNull(unanswered.get(peer)).add(sent);
        CompletableFuture<Set<UUID>> answer = send(peer, claims);
        answer.whenComplete(
                (confirmed, failure) ->
                        timer.execute(
                                () ->
                                        answered(
                                                peer,
                                                asked,
                                                sent,
                                                failure == null ? confirmed : Set.of())));
    }

    private CompletableFuture<Set<UUID>> send(UUID peer, List<Claim> claims) {
        try {
            return channel.ask(self, peer, claims);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void answered(UUID peer, List<GroupLease.Round> asked, long sent, Set<UUID> confirmed) {
        unanswered.getOrDefault(peer, new ArrayList<>()).remove((Object) sent);
        for (GroupLease.Round round : asked) {
            round.answered(peer, confirmed.contains(round.lease().subject().groupId()));
            evaluate(round);
        }
        if (entries.values().stream().anyMatch(entry -> entry.lease.wantsRound())) {
            scheduleRounds();
        }
    }

    private void evaluate(GroupLease.Round round) {
        GroupLease lease = round.lease();
        if (lease.evaluate(round)) {
            lease.release();
        } else if (round.leading.equals(lease.leading())) {
            stillLeads(lease);
        }
    }
}
