package io.mirach.raft.ratis;

import io.mirach.raft.CommittedEntry;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.StateDamagedException;
import io.mirach.raft.ratis.disk.NamedSegment;
import io.mirach.raft.ratis.disk.UncachedWrites;
import io.mirach.raft.ratis.peer.PeerAppender;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.Commits;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Drives a {@link ReplicatedStateMachine} with the entries that Ratis commits, on Ratis's updater
 * thread, and passes Ratis's other news on to the group.
 *
 * @param <R> the reply type of the state machine
 */
final class EntryStateMachine<R> extends BaseStateMachine
        implements PeerAppender.Listener, Commits.Listener {
    private static final long NOT_APPLYING = Long.MIN_VALUE;
    private static final CompletableFuture<Message> DONE =
            CompletableFuture.completedFuture(Message.EMPTY);

    private final ReplicatedStateMachine<R> stateMachine;
    private final ReplicaListener<R> listener;
    // No entry is being applied while the state is replaced.
    private final Object applyLock = new Object();
    private final EntryRun run; // Guarded by applyLock.
    private final Object checkpointLock = new Object();
    private final DurablePosition durable;
    private boolean closed; // Guarded by checkpointLock.
    private volatile Path logDirectory;
    private volatile Optional<UncachedWrites> uncached = Optional.empty();
    // Under Ratis's lock of the division.
    private boolean installing;
    private volatile boolean mixed; // Written under applyLock.
    private volatile TermIndex applied;
    private volatile long entryBytes; // Written by the updater thread only.
    private volatile long applyingSinceNanos = NOT_APPLYING; // Likewise.
    private volatile long entryBytesAtCheckpoint;
    private LogPosition newestConfiguration = LogPosition.NONE; // Confined to the updater thread.

    EntryStateMachine(
            ReplicatedStateMachine<R> stateMachine,
            ReplicaListener<R> listener,
            long checkpointBytes) {
        this.run = new EntryRun(checkpointBytes);
        this.stateMachine = stateMachine;
        this.listener = listener;
        this.mixed = stateMachine.isMixed();
        this.applied = termIndex(stateMachine.appliedPosition());
        this.durable = new DurablePosition(stateMachine.durablePosition());
    }

    private static TermIndex termIndex(LogPosition position) {
        return TermIndex.valueOf(position.term(), position.index());
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
            throws IOException {
        super.initialize(server, groupId, storage);
        logDirectory = storage.getStorageDir().getCurrentDir().toPath();
        stateMachine.opened(NamedSegment.of(logDirectory));
        run();
        listener.initializing(server, storage);
        uncached = Optional.of(UncachedWrites.allow(logDirectory, () -> applied.getIndex()));
    }

    private void run() {
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    // ---- Proposing ----

    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        if (!(request.getMessage() instanceof EntryMessage message)) {
            // Ratis's port also serves its own clients. Their bytes are not entries.
            throw new StateMachineException("only the local proposer appends entries");
        }
        announce(message.getContent());
        return TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setStateMachineContext(message.batch())
                .build();
    }

    /** Ratis calls this when a follower appends an entry. */
    @Override
    public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
        announce(entry.getStateMachineLogEntry().getLogData());
        return super.startTransaction(entry, role);
    }

    private void announce(ByteString content) {
        try {
            stateMachine.appended(() -> EntryBytes.commands(content));
        } catch (RuntimeException e) {
            // Only apply may judge an entry.
            LOG.debug("An appended entry could not be looked at", e);
        }
    }

    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction)
            throws IOException {
        EntryBatch<?> batch = (EntryBatch<?>) transaction.getStateMachineContext();
        if (batch.election() != listener.election()) {
            throw new StateMachineException("leadership was lost and won again", null, false);
        }
        batch.appending();
        if (batch.isCompleted()) {
            // Its callers may have been told that it is not in the log.
            throw new StateMachineException("the entry was given up", null, false);
        }
        return transaction;
    }

    @Override
    public boolean committed(long index, LongFunction<@Nullable TransactionContext> pending) {
        return listener.committed(index, each -> batchOf(pending.apply(each)));
    }

    @SuppressWarnings("unchecked") // Only this group's proposer makes its transactions.
    private @Nullable EntryBatch<R> batchOf(@Nullable TransactionContext transaction) {
        return transaction == null ? null : (EntryBatch<R>) transaction.getStateMachineContext();
    }

    // ---- Applying, on the updater thread ----

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        applyingSinceNanos = System.nanoTime();
        try {
            listener.beforeApply();
            synchronized (applyLock) {
                if (isNext(entry.getIndex())) {
                    apply(transaction, entry);
                }
            }
        } catch (StateDamagedException e) {
            listener.stateDamaged(entry.getIndex(), e);
            // Ratis closes a replica whose state machine throws. Nothing later is applied.
            throw e;
        } catch (Throwable t) {
            listener.failed("Entry " + entry.getIndex() + " could not be applied", t);
            throw new IllegalStateException("entry " + entry.getIndex() + " not applied", t);
        } finally {
            applyingSinceNanos = NOT_APPLYING;
        }
        return DONE;
    }

    /** Whether an entry is to be applied. After a pause, Ratis hands over again what it lacks. */
    private boolean isNext(long index) {
        if (index <= applied.getIndex() || mixed || getLifeCycleState() == LifeCycle.State.PAUSED) {
            return false;
        }
        if (index != applied.getIndex() + run.size() + 1) {
            throw new IllegalStateException("entries before " + index + " are missing");
        }
        return true;
    }

    /** For how long the entry that is applied now has been; zero if there is none. */
    Duration applying() {
        long since = applyingSinceNanos;
        return since == NOT_APPLYING ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - since);
    }

    private void apply(TransactionContext transaction, LogEntryProto entry) {
        EntryBatch<R> batch = batchOf(transaction);
        if (batch != null && !batch.isCompleted()) {
            applyRun();
            CommittedEntry own = committed(entry);
            List<R> replies = stateMachine.apply(own.position(), own.commands(), own.place());
            if (replies.size() != own.commands().size()) {
                throw new IllegalStateException(
                        replies.size() + " replies to " + own.commands().size() + " commands");
            }
            noteApplied(entry);
            listener.applied(batch, applyingSinceNanos);
            batch.applied(replies);
            listener.applied(entry.getIndex());
            return;
        }
        run.add(entry);
        if (run.isFull() || !listener.log().map(log -> EntryRun.goesOn(log, entry)).orElse(false)) {
            applyRun();
        }
    }

    private void applyRun() {
        List<LogEntryProto> entries = run.take();
        if (!entries.isEmpty()) {
            stateMachine.applyAll(entries.stream().map(this::committed).toList());
            entries.forEach(this::noteApplied);
            listener.applied(applied.getIndex());
        }
    }

    private CommittedEntry committed(LogEntryProto entry) {
        List<ByteBuf> commands = EntryBytes.commands(entry.getStateMachineLogEntry().getLogData());
        return new CommittedEntry(
                new LogPosition(entry.getTerm(), entry.getIndex()),
                commands,
                () ->
                        listener.log()
                                .flatMap(
                                        log -> LoggedPlace.of(log, logDirectory, entry, commands)));
    }

    private void noteApplied(LogEntryProto entry) {
        applied = TermIndex.valueOf(entry.getTerm(), entry.getIndex());
        long bytes = entryBytes + entry.getStateMachineLogEntry().getLogData().size();
        entryBytes = bytes;
    }

    @Override
    public void notifyConfigurationChanged(
            long term, long index, RaftConfigurationProto configuration) {
        newestConfiguration = new LogPosition(term, index);
        try {
            listener.membersCommitted(
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setConfigurationEntry(configuration)
                            .build());
        } catch (IOException e) {
            listener.failed("The members of entry " + index + " could not be written", e);
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void notifyLeaderReady() {
        // Ratis tells this right after the configuration that begins the leader's term.
        listener.leaderReady(newestConfiguration);
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        synchronized (applyLock) {
            if (!isNext(index)) {
                return;
            }
            try {
                stateMachine.skip(new LogPosition(term, index));
            } catch (Throwable t) {
                listener.failed("Entry " + index + " could not be noted", t);
                throw t;
            }
            applied = TermIndex.valueOf(term, index);
        }
        listener.applied(index);
    }

    @Override
    public TermIndex getLastAppliedTermIndex() {
        return applied;
    }

    // ---- Checkpoints ----

    /** Bytes that a checkpoint would spare the next start from replaying. */
    long bytesSinceCheckpoint() {
        return Math.max(stateMachine.bytesSinceCheckpoint(), entryBytes - entryBytesAtCheckpoint);
    }

    /**
     * Makes what is applied durable. Blocks.
     *
     * @return the durable position
     */
    LogPosition checkpoint() {
        synchronized (checkpointLock) {
            if (!closed) {
                entryBytesAtCheckpoint = entryBytes;
                durable.raise(stateMachine.checkpoint());
            }
            return durable();
        }
    }

    LogPosition durable() {
        return durable.get();
    }

    LogPosition applied() {
        TermIndex now = applied;
        return new LogPosition(now.getTerm(), now.getIndex());
    }

    /** The host asks for checkpoints and purges the log itself, away from the updater thread. */
    @Override
    public long takeSnapshot() {
        return RaftLog.INVALID_LOG_INDEX;
    }

    @Override
    public SnapshotInfo getLatestSnapshot() {
        return durable.asSnapshot();
    }

    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(
            RoleInfoProto role, TermIndex firstAvailable) {
        if (mixed) {
            return CompletableFuture.completedFuture(null);
        }
        Optional<LogPosition> imported = stateMachine.imported();
        if (imported.isPresent()
                && imported.get().index() > applied.getIndex()
                // Else this replica could apply entries beyond it, and lose them again.
                && imported.get().index()
                        >= listener.log().map(RaftLog::getLastCommittedIndex).orElse(-1L)
                && imported.get().index() + 1 >= firstAvailable.getIndex()) {
            installing = true;
            return CompletableFuture.completedFuture(termIndex(imported.get()));
        }
        // A member that is just added is asked to install something whatever it has. The entry
        // before the first one has to be known, too: what follows is told apart by it.
        if (firstAvailable.getIndex() > RaftLog.LEAST_VALID_LOG_INDEX
                && applied.getIndex() < firstAvailable.getIndex()) {
            listener.lacksEntries(
                    new LogPosition(firstAvailable.getTerm(), firstAvailable.getIndex()));
        }
        // Null: nothing to install yet. A future that stays open would end with its leader.
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Replaces the state, if that is what was just announced. Ratis calls this while nothing is
     * appended, and drops the log up to the import right after. So it must be durable here: a
     * process that died in between would find neither the old log nor the new state.
     */
    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
        if (!installing) {
            return;
        }
        installing = false;
        install();
    }

    private void install() {
        try {
            synchronized (applyLock) {
                stateMachine.install();
                applied = termIndex(stateMachine.appliedPosition());
                durable.raise(stateMachine.durablePosition());
            }
        } catch (Throwable t) {
            listener.failed("An imported state could not be installed", t);
            throw t;
        }
    }

    /** On the updater thread, some time after {@link #pause}. */
    @Override
    public void reinitialize() {
        synchronized (applyLock) {
            run.clear();
        }
        run();
    }

    @Override
    public void notifySnapshotInstalled(InstallSnapshotResult result, long index, RaftPeer peer) {
        if (result == InstallSnapshotResult.SNAPSHOT_UNAVAILABLE && !peer.getId().equals(getId())) {
            listener.followerLacksEntries(peer.getId());
        }
    }

    // ---- A copy in place ----

    boolean isMixed() {
        return mixed;
    }

    /** Passes over all entries from now on; false while Ratis still takes up another state. */
    boolean mix() {
        synchronized (applyLock) {
            mixed = mixed || getLifeCycleState() == LifeCycle.State.RUNNING;
            if (mixed) {
                run.clear();
            }
            return mixed;
        }
    }

    /** Installs the copy; false if it may lack an entry that was passed over. */
    boolean unmix(LongSupplier committed) {
        synchronized (applyLock) {
            if (stateMachine.imported().orElseThrow().index() < committed.getAsLong()) {
                return false;
            }
            install();
            mixed = false;
            return true;
        }
    }

    // ---- Roles and the end ----

    @Override
    public void addAppender(PeerAppender appender) {
        listener.addAppender(appender);
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        listener.leaderChanged(leader);
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        listener.notLeader();
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
        listener.failed("The log could not be written", cause);
    }

    @Override
    public void close() {
        synchronized (checkpointLock) {
            if (closed) {
                return;
            }
            closed = true;
            uncached.ifPresent(UncachedWrites::close);
            stateMachine.close();
        }
    }
}
