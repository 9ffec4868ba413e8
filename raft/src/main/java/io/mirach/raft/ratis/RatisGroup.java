package io.mirach.raft.ratis;

import io.mirach.raft.CommandTimes;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.StateDamagedException;
import io.mirach.raft.ratis.disk.AppliedMark;
import io.mirach.raft.ratis.disk.EntryCache;
import io.mirach.raft.ratis.disk.Rebirth;
import io.mirach.raft.ratis.lease.LeaseSubject;
import io.mirach.raft.ratis.peer.PeerAppender;
import io.mirach.raft.ratis.peer.PeerTransportFactory;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.CachingReplica;
import org.apache.ratis.server.impl.Commits;
import org.apache.ratis.server.impl.JointMembers;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of one group: its proposer, its state machine and its place in Ratis. Thread-safe.
 *
 * @param <R> the reply type of the state machine
 */
final class RatisGroup<R> implements ReplicatedLog<R>, LeaseSubject, ReplicaListener<R> {
    private static final Logger LOG = LoggerFactory.getLogger(RatisGroup.class);

    /** A command may be this much larger than an entry is meant to be. */
    static final int COMMAND_SLACK_BYTES = 64 << 10;

    // Below it, sending a further entry costs more than waiting for one in flight; the more so, the
    // more are.
    private static final int WORTHWHILE_BYTES = 128 << 10;

    private final UUID groupId;
    private final GroupHost host;
    private final ReplicatedStateMachine<R> userStateMachine;
    private final EntryStateMachine<R> stateMachine;
    private final GroupThread executor;
    private final LeaderOrders<R> orders;
    private final Proposer<R> proposer;
    private final ReplicaView view;
    private final Checkpoints checkpoints;
    private final VotingRight votingRight;
    private final EntryTimer timer;
    private final CommittedMembers members;
    private final LogHistory history;
    private final Dissent dissent;
    private final EntryCache entries;
    private final RoleChanges roles;
    private final EarlyAnswers<R> answers;
    private volatile RatisCalls calls;
    private volatile RaftServer.Division division;
    private volatile boolean served;
    private volatile boolean closing;
    private volatile boolean abandoned;

    RatisGroup(
            UUID groupId,
            ReplicatedStateMachine<R> userStateMachine,
            CommandTimes times,
            GroupHost host) {
        this.groupId = groupId;
        this.timer = new EntryTimer(times);
        this.host = host;
        this.userStateMachine = userStateMachine;
        this.stateMachine =
                new EntryStateMachine<>(userStateMachine, this, host.config().checkpointBytes());
        this.executor = new GroupThread("mirach-propose-" + groupId.toString().substring(0, 8));
        RaftHostConfig config = host.config();
        this.view = new ReplicaView(groupId, stateMachine, userStateMachine::durablePosition);
        this.votingRight = new VotingRight(config.peerId(), view);
        this.members = new CommittedMembers(groupId, config.storageDir());
        this.history = new LogHistory(view, stateMachine::applied, members);
        this.dissent = new Dissent(config.electionTimeoutMax().multipliedBy(2));
        this.entries = new EntryCache(config.memory().entries());
        this.checkpoints =
                new Checkpoints(stateMachine, view, config, host.checkpoints(), this::failed);
        this.roles = new RoleChanges(this, host, executor, userStateMachine::roleChanged);
        this.answers = new EarlyAnswers<>(userStateMachine, () -> applied().index(), timer);
        this.orders = new LeaderOrders<>(this, config, executor, timer);
        this.proposer =
                new Proposer<>(
                        new Proposer.Limits(
                                config.maxEntryBytes(),
                                config.maxEntryBytes() + COMMAND_SLACK_BYTES,
                                config.maxEntriesInFlight(),
                                Math.min(WORTHWHILE_BYTES, config.maxEntryBytes()),
                                config.maxQueuedBytes(),
                                config.memory().proposals()),
                        executor,
                        host.rounds(),
                        orders,
                        this::leaderHint,
                        times);
    }

    EntryStateMachine<R> stateMachine() {
        return stateMachine;
    }

    // ---- ReplicatedLog ----

    @Override
    public UUID groupId() {
        return groupId;
    }

    @Override
    public CompletableFuture<R> propose(ByteBuf command) {
        return proposer.propose(command, false);
    }

    @Override
    public CompletableFuture<R> proposeHere(ByteBuf command) {
        return proposer.propose(command, true);
    }

    @Override
    public CompletableFuture<Void> readable() {
        return host.leases().readable(groupId);
    }

    @Override
    public List<UUID> soundFollowers() {
        return view.soundFollowers();
    }

    @Override
    public CompletableFuture<Void> whenApplied(long index) {
        CompletableFuture<Void> applied = answers.whenApplied(index);
        // After it has joined the readers, so that no end of leadership passes it by.
        if (leads()) {
            Commits.applyNow(division);
        } else {
            refuseReaders();
        }
        return applied;
    }

    @Override
    public LogPin pin(long index, LongSupplier maxLogBytes) {
        return checkpoints.pin(index, maxLogBytes);
    }

    @Override
    public void hurry() {
        proposer.hurry();
    }

    void shortenLog() {
        checkpoints.shortenLog();
    }

    @Override
    public LogPosition applied() {
        return stateMachine.applied();
    }

    @Override
    public LogPosition lastEntry() {
        return history.last();
    }

    @Override
    public Optional<UUID> leader() {
        return view.leader();
    }

    @Override
    public ReplicaStatus status() {
        return view.status();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(UUID peer) {
        return orders.transferLeadership(peer);
    }

    @Override
    public CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        return orders.changeMembers(expectedVoters, voters, learners);
    }

    // ---- For its orders ----

    RatisCalls calls() {
        return calls;
    }

    boolean isClosing() {
        return closing;
    }

    /** Ratis fails requests while it holds the division's lock; callers must not run under it. */
    void offLock(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    // ---- LeaseSubject ----

    @Override
    public boolean alive() {
        return !closing && view.alive();
    }

    @Override
    public long currentTerm() {
        return view.currentTerm();
    }

    @Override
    public boolean leads() {
        return !closing && view.leads();
    }

    @Override
    public Optional<UUID> leaderHint() {
        return view.leader().filter(leader -> !leader.equals(host.config().peerId()));
    }

    @Override
    public List<Set<UUID>> configurations() {
        return view.configurations();
    }

    @Override
    public void mayAnswer(long election) {
        proposer.open(election);
    }

    @Override
    public void leadsNoMore(long election) {
        proposer.notLeader(election);
    }

    // ---- ReplicaListener, on Ratis's threads ----

    @Override
    public void initializing(RaftServer server, RaftStorage storage) throws IOException {
        this.division = server.getDivision(PeerIds.raftGroupId(groupId));
        this.calls = new RatisCalls(server, division);
        timer.watch(division.getMemberId());
        PeerTransportFactory.prepare(division);
        view.attach(division);
        entries.attach(storage, new CachingReplica(division));
        Optional<RaftGroupMembers> initial = host.initialMembers(groupId);
        Path current = storage.getStorageDir().getCurrentDir().toPath();
        if (initial.isPresent()) {
            InitialMembers.write(initial.get(), current);
            long untilNanos = host.nanoTime() + host.config().electionTimeoutMax().toNanos();
            initial.get().firstLeader().ifPresent(first -> votingRight.yieldTo(first, untilNanos));
        }
        Rebirth.read(current).ifPresent(rebirth -> votingRight.bornAt(rebirth.configuration()));
        members.open(current);
    }

    @Override
    public void applied(EntryBatch<?> batch, long beganNanos) {
        timer.applied(batch, beganNanos);
    }

    @Override
    public void leaderChanged(RaftPeerId leader) {
        if (leader.equals(calls.server().getId())) {
            JointMembers.keep(division);
            roles.elected();
        } else {
            roles.follows(PeerIds.uuid(leader));
        }
    }

    @Override
    public void leaderReady(LogPosition firstEntry) {
        roles.ready(firstEntry);
    }

    @Override
    public void notLeader() {
        view.leadsNoMore();
        roles.leadsNoMore();
        offLock(this::refuseReaders);
    }

    private void refuseReaders() {
        answers.refuseReaders(proposer.refused(RefusedException.Reason.NOT_LEADER));
    }

    @Override
    public boolean committed(long index, LongFunction<@Nullable EntryBatch<R>> batches) {
        // See applied: the other follower then has to hear of each commit at once.
        return !closing && !view.leavesOneBehind() && answers.committed(index, batches);
    }

    @Override
    public Optional<RaftLog> log() {
        return Optional.ofNullable(division).map(RaftServer.Division::getRaftLog);
    }

    @Override
    public long election() {
        return roles.election();
    }

    @Override
    public void beforeApply() {
        checkpoints.awaitIfOverdue();
    }

    @Override
    public void applied(long index) {
        answers.applied(index);
        if (abandoned) {
            return;
        }
        try {
            members.applied(index);
        } catch (IOException e) {
            if (!closing) {
                failed("Entry " + index + " could not be marked as applied", e);
            }
        }
        checkpoints.applied(index);
        // With one left behind, another follower may be the only witness of this commit.
        if (userStateMachine.isReadAtFollowers() || view.leavesOneBehind()) {
            view.tellCommit(index);
        }
    }

    @Override
    public void membersCommitted(LogEntryProto configuration) throws IOException {
        if (!abandoned) {
            members.committed(configuration);
        }
    }

    @Override
    public void lacksEntries(LogPosition firstAvailable) {
        // What was applied before a crash is in this log, and need not be copied.
        long committed = members.mark().map(AppliedMark::found).orElse(-1L);
        if (applied().index() < committed) {
            view.log().updateCommitIndex(committed, currentTerm(), false);
        } else {
            host.lacksEntries(groupId, firstAvailable);
        }
    }

    @Override
    public void followerLacksEntries(RaftPeerId follower) {
        host.followerLacksEntries(groupId, PeerIds.uuid(follower));
    }

    @Override
    public void stateDamaged(long index, StateDamagedException damage) {
        LOG.error(
                "The replica of {} here stops before entry {}, until it is rebuilt. The other groups"
                        + " go on",
                groupId,
                index,
                damage);
        beginClose();
        offLock(() -> proposer.abandon(damage));
    }

    @Override
    public void failed(String what, Throwable cause) {
        host.failed(what + " (group " + groupId + ")", cause);
        offLock(() -> proposer.abandon(cause));
        offLock(this::refuseReaders);
    }

    // ---- The host ----

    @Override
    public void addAppender(PeerAppender appender) {
        view.addAppender(appender);
    }

    boolean hasMembers() {
        return view.hasMembers();
    }

    /** This replica is about to ask for votes; throws if it must not yet. */
    void prepareElection() throws IOException {
        if (votingRight.yields(host.nanoTime())) {
            throw new IOException("another replica is to lead " + groupId + " first");
        }
        JointMembers.prepare(division);
    }

    /** Ratis has started this replica. */
    void beginServing() {
        JointMembers.start(division);
        CacheEviction.end(view.log());
        served = true;
    }

    boolean isServed() {
        return served && view.hasMembers();
    }

    /** Whether Ratis closed this replica though nobody here asked for it. */
    boolean stoppedByItself() {
        // One that is a member no more closes when it stands for election before it was held.
        UUID self = host.config().peerId();
        return served && !closing && view.stopped() && view.votesBeyond(Long.MIN_VALUE, self);
    }

    Proposer<R> proposer() {
        return proposer;
    }

    ReplicaView view() {
        return view;
    }

    EntryCache entries() {
        return entries;
    }

    LogHistory history() {
        return history;
    }

    Dissent dissent() {
        return dissent;
    }

    VotingRight votingRight() {
        return votingRight;
    }

    /** Has Ratis hold or resume this replica's elections, as its members say. */
    void tendElections() {
        if (!served || closing || !votingRight.isDue()) {
            return;
        }
        offLock(() -> votingRight.tend(calls, division));
    }

    /** See {@link io.mirach.raft.RaftHost#abandon}. */
    void abandon(Throwable cause) {
        abandoned = true;
        beginClose();
        proposer.abandon(cause);
        roles.abandoned();
    }

    /** Nothing is accepted any more; what Ratis has will still be completed by it. */
    void beginClose() {
        closing = true;
        checkpoints.close();
        proposer.close();
        host.leases().remove(groupId);
        entries.close();
        offLock(this::refuseReaders);
    }

    /** Ratis is done with this replica, or will be soon. */
    void endClose() {
        view.awaitEnd();
        stateMachine.close();
        timer.close();
        proposer.abandon(new CompletionException("the group was closed", null));
        executor.close();
        try {
            members.close();
        } catch (IOException e) {
            LOG.warn("The mark of {} did not close cleanly: {}", groupId, e.toString());
        }
    }
}
