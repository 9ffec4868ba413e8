package io.mirach.server.simulation.world;

import io.mirach.model.Block;
import io.mirach.raft.CommittedEntry;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.Peer;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.RoleChange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * One running replica of a {@link FakeGroup}. It drives a real state machine on a thread of its
 * own.
 */
final class FakeLog<R> implements ReplicatedLog<R>, CopyControl {
    private static final double CHECKPOINT_CHANCE = 0.005;
    private static final int SEGMENTS_PER_CHECKPOINT = 6;
    // As in the real log.
    private static final int RECENT_ENTRIES = 16;
    private static final long TOLD_NANOS = 200 * World.MS;

    private record Contact(long atNanos, long matchIndex, boolean needsBackfill) {}

    final FakeHost host;
    final ReplicatedStateMachine<R> machine;
    final FakeGroup.StoredLog stored;
    boolean standsLast;
    long quorumNanos;
    private final FakeGroup group;
    private final World world;
    private final SimulatedThread thread;
    private final GateQuestions gates;
    private final Map<FakeGroup.Entry, CompletableFuture<List<R>>> unanswered =
            new LinkedHashMap<>();
    private final FakeEarlyAnswers<R> answers;
    private final Map<UUID, Contact> followers = new HashMap<>();
    private final List<Long> pins = new ArrayList<>();
    private Optional<UUID> leader = Optional.empty();
    private long heardNanos;
    private long backfillDueNanos;
    private boolean mixed;
    private boolean closed;

    FakeLog(FakeHost host, FakeGroup group, ReplicatedStateMachine<R> machine) {
        this.host = host;
        this.group = group;
        this.machine = machine;
        this.world = host.raft.world;
        this.thread = host.process.newThread();
        this.stored = group.logs.get(host.peerId());
        this.mixed = machine.isMixed();
        this.gates = new GateQuestions(this, group);
        this.answers = new FakeEarlyAnswers<>(this, group, unanswered);
        machine.opened(stored.files.segments());
        goOnBehindState();
        later(this::applyAll);
    }

    boolean isOpen() {
        return !closed && host.isOpen();
    }

    boolean mayVote() {
        return stored.bornAt < 0 || votesBeyond(stored.bornAt);
    }

    boolean votesBeyond(long index) {
        return stored.membersIndex > index && stored.members.voters().contains(host.peerId());
    }

    private void later(Runnable task) {
        thread.execute(
                () -> {
                    if (isOpen()) {
                        task.run();
                    }
                });
    }

    void lead(long term) {
        followers.clear();
        changeRole(term, Optional.of(host.peerId()));
    }

    private void changeRole(long term, Optional<UUID> next) {
        stored.term = term;
        leader = next;
        heardNanos = world.now();
        List<CompletableFuture<List<R>>> lost = List.copyOf(unanswered.values());
        unanswered.clear();
        thread.execute(
                () ->
                        lost.forEach(
                                reply ->
                                        reply.completeExceptionally(
                                                new OutcomeUnknownException(
                                                        "leadership was lost", null))));
        RefusedException refused = new RefusedException(RefusedException.Reason.NOT_LEADER, next);
        answers.takeReaders()
                .forEach(each -> thread.execute(() -> each.completeExceptionally(refused)));
        RoleChange change = new RoleChange(term, leads(), leader);
        later(() -> machine.roleChanged(change));
    }

    void timeOut(long nanos) {
        if (leader.isPresent()
                && !host.process.isFrozen()
                && host.process.seemsSince(leads() ? quorumNanos : heardNanos) > nanos) {
            changeRole(stored.term, Optional.empty());
        }
    }

    /** Takes what the leader has committed, if the leader's log still has it. */
    void hear(FakeLog<?> from, long term) {
        if (stored.term != term || leader.isEmpty()) {
            changeRole(term, Optional.of(from.host.peerId()));
        }
        heardNanos = world.now();
        long first = from.stored.firstIndex;
        boolean needsBackfill = mixed || stored.lastIndex + 1 < first;
        if (!needsBackfill && stored.lastIndex < group.lastIndex() && (leads() || hasSpace())) {
            stored.lastIndex = group.lastIndex();
            // A follower may hear of commits late, and then has several entries to apply.
            long lagNanos = leads() ? 0 : world.random().nextLong(TOLD_NANOS);
            world.after(lagNanos + host.raft.network.latencyNanos(), () -> later(this::committed));
        } else if (needsBackfill && world.now() >= backfillDueNanos) {
            backfillDueNanos = world.now() + World.SECOND;
            later(() -> backfill(new LogPosition(term, first)));
        }
        from.followers.put(
                host.peerId(), new Contact(world.now(), stored.lastIndex, needsBackfill));
    }

    private boolean hasSpace() {
        long bytes = 0;
        for (long index = Math.max(stored.lastIndex, group.baseIndex()) + 1;
                index <= group.lastIndex();
                index++) {
            bytes += group.entry(index).commands.stream().mapToLong(each -> each.length).sum();
        }
        boolean isBacklog =
                group.lastIndex() - stored.lastIndex > RECENT_ENTRIES && bytes >= Block.BYTES;
        return host.config.space().grant(group.id, bytes, isBacklog);
    }

    void askForGate(FakeHost follower) {
        later(() -> gates.ask(follower));
    }

    private void backfill(LogPosition first) {
        if (!mixed
                && machine.imported()
                        .filter(
                                copy ->
                                        copy.index() > applied().index()
                                                && copy.index() + 1 >= first.index())
                        .isPresent()) {
            unmix();
        } else {
            host.backfills.replicaNeedsBackfill(group.id, mixed ? LogPosition.NONE : first);
        }
    }

    private void goOnBehindState() {
        if (!mixed && applied().index() > stored.lastIndex) {
            stored.lastIndex = applied().index();
            stored.firstIndex = stored.lastIndex + 1;
            stored.files.clear();
        }
    }

    private void committed() {
        if (!leads() && group.appliesLate(host.peerId())) {
            world.after(TOLD_NANOS, () -> later(this::committed));
        } else if (answers.answer()) {
            world.after(world.random().nextLong(100 * World.MS), () -> later(this::applyAll));
        } else {
            applyAll();
        }
    }

    private void applyAll() {
        while (!mixed && applied().index() < stored.lastIndex) {
            // Only an entry that is applied by itself gives replies to compare.
            List<CommittedEntry> batch = leads() || world.chance(0.3) ? List.of() : nextBatch();
            if (batch.isEmpty()) {
                FakeGroup.Entry entry = group.entry(applied().index() + 1);
                List<R> replies = host.apply(machine, stored, entry);
                Optional.ofNullable(unanswered.remove(entry))
                        .ifPresent(reply -> reply.complete(replies));
            } else {
                machine.applyAll(batch);
            }
            if (world.chance(CHECKPOINT_CHANCE)) {
                stored.firstIndex = Math.max(stored.firstIndex, checkpoint() + 1);
            } else if (stored.files.segments().size() > SEGMENTS_PER_CHECKPOINT) {
                checkpoint();
            }
        }
        answers.applied();
    }

    /** The next entries with commands, as far as the observer has heard of them. */
    private List<CommittedEntry> nextBatch() {
        return LongStream.rangeClosed(applied().index() + 1, stored.lastIndex)
                .mapToObj(group::entry)
                .takeWhile(entry -> !entry.commands.isEmpty() && entry.replies != null)
                .map(stored::committed)
                .toList();
    }

    /**
     * Returns the last entry that the log may drop. Its files go anyway: followers are served from
     * memory.
     */
    private long checkpoint() {
        long durable = machine.checkpoint().index();
        stored.files.purge(durable);
        return pins.stream().reduce(durable, Math::min);
    }

    void shorten() {
        later(
                () -> {
                    if (!mixed && stored.files.segments().size() > 1) {
                        checkpoint();
                    }
                });
    }

    void close() {
        closed = true;
        changeRole(stored.term, Optional.empty());
        group.running.remove(host.peerId());
        machine.close();
    }

    private <T> CompletableFuture<T> refused(RefusedException.Reason ofLeader) {
        RefusedException.Reason reason =
                !isOpen()
                        ? RefusedException.Reason.NO_SUCH_GROUP
                        : leads() ? ofLeader : RefusedException.Reason.NOT_LEADER;
        return CompletableFuture.failedFuture(new RefusedException(reason, leader));
    }

    @Override
    public CompletableFuture<R> propose(ByteBuf command) {
        byte[] bytes = Network.take(command);
        if (!leads() || host.raft.network.strikes()) {
            return refused(RefusedException.Reason.BACK_PRESSURED);
        }
        if (gates.haveFoundExhaustedDisk()) {
            host.raft.observer.proposedPastExhaustedDisk(machine, Unpooled.wrappedBuffer(bytes));
        }
        FakeGroup.Entry entry = group.append(this, true);
        int place = entry.commands.size();
        entry.commands.add(bytes);
        // Each reply follows the one before, since a future completes its dependents last to first.
        CompletableFuture<R> reply = new CompletableFuture<>();
        CompletableFuture<List<R>> all = new CompletableFuture<>();
        Optional<CompletableFuture<List<R>>> earlier =
                Optional.ofNullable(unanswered.put(entry, all));
        all.whenComplete(
                (replies, failure) -> {
                    if (failure == null) {
                        earlier.ifPresent(before -> before.complete(replies));
                        reply.complete(replies.get(place));
                    } else {
                        earlier.ifPresent(before -> before.completeExceptionally(failure));
                        reply.completeExceptionally(failure);
                    }
                });
        return reply;
    }

    @Override
    public CompletableFuture<Void> readable() {
        return leads() && group.isConfirmed(this) && applied().term() == stored.term
                ? CompletableFuture.completedFuture(null)
                : refused(RefusedException.Reason.NOT_READY);
    }

    @Override
    public List<UUID> soundFollowers() {
        return stored.members.voters().stream()
                .filter(dir -> !dir.equals(host.peerId()) && follower(dir).isSound())
                .sorted()
                .toList();
    }

    @Override
    public CompletableFuture<Void> whenApplied(long index) {
        later(this::applyAll);
        return leads() ? answers.addReader() : refused(RefusedException.Reason.NOT_LEADER);
    }

    CompletableFuture<?> configure(Members members) {
        FakeGroup.Entry entry = group.append(this, false);
        entry.members = members;
        return unanswered.computeIfAbsent(entry, any -> new CompletableFuture<>());
    }

    private boolean isChanging() {
        return unanswered.keySet().stream().anyMatch(entry -> entry.members != null);
    }

    @Override
    public CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        Members wanted = new Members(FakeHost.ids(voters), FakeHost.ids(learners), false);
        if (!leads()) {
            return refused(RefusedException.Reason.NOT_LEADER);
        }
        if (isChanging()) {
            return unchanged(MembersRefusedException.Reason.CHANGE_UNDER_WAY);
        }
        if (stored.members.equals(wanted)) {
            return CompletableFuture.completedFuture(
                    new LogPosition(stored.term, stored.membersIndex));
        }
        if (!stored.members.voters().equals(expectedVoters)) {
            return unchanged(MembersRefusedException.Reason.OTHER_VOTERS);
        }
        if (!wanted.voters().contains(host.peerId())) {
            return unchanged(MembersRefusedException.Reason.NOT_ALLOWED);
        }
        List<UUID> joining =
                all(wanted).filter(dir -> !FakeGroup.includes(stored.members, dir)).toList();
        if (!joining.stream().allMatch(dir -> group.reaches(this, dir))) {
            return unchanged(MembersRefusedException.Reason.NO_PROGRESS);
        }
        Set<UUID> next = joining.isEmpty() ? oneVoterCloser(wanted.voters()) : expectedVoters;
        return configure(
                        new Members(
                                next,
                                all(wanted)
                                        .filter(dir -> !next.contains(dir))
                                        .collect(Collectors.toSet()),
                                false))
                .thenCompose(done -> changeMembers(next, voters, learners));
    }

    /** As the real log: a voter that is away goes first, and others only when the new ones vote. */
    private Set<UUID> oneVoterCloser(Set<UUID> wanted) {
        Set<UUID> voters = new TreeSet<>(stored.members.voters());
        Optional<UUID> coming =
                wanted.stream().filter(dir -> !voters.contains(dir)).sorted().findFirst();
        voters.stream()
                .filter(
                        dir ->
                                !wanted.contains(dir)
                                        && (coming.isEmpty() || !group.reaches(this, dir)))
                .findFirst()
                .ifPresentOrElse(voters::remove, () -> coming.ifPresent(voters::add));
        return voters;
    }

    private static Stream<UUID> all(Members members) {
        return Stream.concat(members.voters().stream(), members.learners().stream()).sorted();
    }

    private CompletableFuture<LogPosition> unchanged(MembersRefusedException.Reason reason) {
        return CompletableFuture.failedFuture(
                new MembersRefusedException(reason, stored.members, "nothing was changed"));
    }

    @Override
    public CompletableFuture<Void> transferLeadership(UUID peer) {
        if (!leads()
                || !group.isConfirmed(this)
                || !group.reaches(this, peer)
                || !group.canWin(group.running.get(peer))) {
            return refused(RefusedException.Reason.NOT_READY);
        }
        changeRole(stored.term, Optional.empty());
        group.elect(group.running.get(peer));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public LogPin pin(long index, LongSupplier maxLogBytes) {
        pins.add(index);
        CompletableFuture<Long> released = new CompletableFuture<>();
        released.thenAccept(pins::remove);
        return () -> released.complete(index);
    }

    @Override
    public ReplicaStatus status() {
        ReplicaStatus.Role role =
                leads()
                        ? ReplicaStatus.Role.LEADER
                        : stored.members.voters().contains(host.peerId())
                                ? ReplicaStatus.Role.FOLLOWER
                                : ReplicaStatus.Role.LISTENER;
        return new ReplicaStatus(
                group.id,
                role,
                stored.term,
                leader,
                applied(),
                machine.durablePosition(),
                stored.lastIndex,
                stored.firstIndex,
                0,
                all(stored.members)
                        .filter(dir -> leads() && !dir.equals(host.peerId()))
                        .map(this::follower)
                        .toList(),
                new Members(stored.members.voters(), stored.members.learners(), isChanging()),
                stored.membersIndex);
    }

    private ReplicaStatus.Follower follower(UUID dir) {
        Contact last = followers.getOrDefault(dir, new Contact(0, -1, false));
        return new ReplicaStatus.Follower(
                dir,
                last.matchIndex,
                (world.now() - last.atNanos) / World.MS,
                last.needsBackfill,
                Optional.empty());
    }

    @Override
    public UUID groupId() {
        return group.id;
    }

    @Override
    public LogPosition applied() {
        return machine.appliedPosition();
    }

    @Override
    public LogPosition lastEntry() {
        return group.position(stored.lastIndex);
    }

    @Override
    public boolean leads() {
        return isOpen() && leader.isPresent() && leader.get().equals(host.peerId());
    }

    @Override
    public long currentTerm() {
        return stored.term;
    }

    @Override
    public Optional<UUID> leader() {
        return leader;
    }

    @Override
    public boolean isMixed() {
        return mixed;
    }

    @Override
    public void mix(LogPosition source, long configurationIndex) throws IOException {
        if (!isOpen()
                || leads()
                || source.index() < stored.lastIndex
                || stored.membersIndex < configurationIndex) {
            throw new IOException("the replica cannot take this copy");
        }
        mixed = true;
    }

    @Override
    public void unmix() {
        machine.install();
        mixed = false;
        goOnBehindState();
        world.trace("installs a copy of " + group.id + " at " + applied().index());
    }

    @Override
    public boolean slowWrites(long bytesPerSecond) {
        // The guests never outrun a copy.
        return true;
    }
}
