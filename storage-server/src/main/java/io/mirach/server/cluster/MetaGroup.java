package io.mirach.server.cluster;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutedRequest;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.LeadsCodec;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.metadata.AuditCommand;
import io.mirach.server.metadata.CheckedOrder;
import io.mirach.server.metadata.Guarded;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaCommandCodec;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.tls.Keyring;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** This node's way into the meta group, as a member or not. Thread-safe; never blocks. */
public final class MetaGroup {
    private final Supplier<Optional<ReplicatedLog<MetaReply>>> localLog;
    private final ClusterRouting routing;
    private final SealedSecrets secrets;
    private volatile MetaState state = MetaState.EMPTY;
    private volatile long begunTerm = -1;
    // Guarded by this.
    private long stateIndex = -1;

    /**
     * @param localLog this node's replica of the meta group, once it has one
     */
    public MetaGroup(
            Supplier<Optional<ReplicatedLog<MetaReply>>> localLog,
            ClusterRouting routing,
            Keyring keyring) {
        this.localLog = localLog;
        this.routing = routing;
        this.secrets = new SealedSecrets(keyring, this::state);
    }

    /** Of a node without a state-dir. */
    public MetaGroup(
            Supplier<Optional<ReplicatedLog<MetaReply>>> localLog, ClusterRouting routing) {
        this(localLog, routing, Keyring.NONE);
    }

    public SealedSecrets secrets() {
        return secrets;
    }

    /** A replica here has applied that entry. Of two, the one that is further counts. */
    public synchronized void reached(MetaState newest, long index) {
        if (index >= stateIndex) {
            stateIndex = index;
            state = newest;
        }
    }

    /** As this node's replica has it: on the leader, the newest once it is {@link #ready}. */
    public MetaState state() {
        return state;
    }

    /**
     * Whether the cluster is below {@link ClusterLevel#OLDEST_SERVING}, and so serves nothing. A
     * new cluster is, too, between its first map and its raise. For the leader.
     */
    public boolean awaitsMigration() {
        MetaState now = state;
        return now.image().isPresent() && now.level().inForce() < ClusterLevel.OLDEST_SERVING;
    }

    /** Fails with UNSUPPORTED_VERSION unless a level is in force. For the leader. */
    public void requireLevel(int level, String what) {
        if (state.level().inForce() < level) {
            throw levelTooLow(level, what);
        }
    }

    private static MirachException levelTooLow(int level, String what) {
        return new MirachException(
                        ErrorCode.UNSUPPORTED_VERSION, what + " needs a cluster at level " + level)
                .withRemedy("once all nodes and gateways run this release: mirach cluster upgrade");
    }

    /** Whether this node leads the meta group. */
    public boolean leads() {
        return localLog.get().filter(ReplicatedLog::leads).isPresent();
    }

    /** Answers LEADS_META. */
    CompletableFuture<ByteBuf> answerLeads(ByteBuf body) {
        body.release();
        return localLog.get()
                .filter(ReplicatedLog::leads)
                .flatMap(ReplicatedLog::leader)
                .map(own -> CompletableFuture.completedFuture(LeadsCodec.encode(own)))
                .orElseGet(MetaGroup::noReplica);
    }

    /** This node leads in this term, and has forgotten what it observed before. */
    public void begun(long term) {
        begunTerm = term;
    }

    public long begunTerm() {
        return begunTerm;
    }

    /**
     * Whether it has {@link #begun} in the current term. That needs no quorum, unlike {@link
     * #ready}.
     */
    boolean hasBegun() {
        return localLog.get().filter(log -> log.currentTerm() == begunTerm).isPresent();
    }

    /** The data dir that leads the meta group, as far as is known here. */
    public Optional<UUID> leader() {
        return localLog.get()
                .flatMap(ReplicatedLog::leader)
                .or(() -> routing.meta().believedLeader());
    }

    /** Completes when this node leads and its map holds all that was ever acknowledged. */
    public CompletableFuture<Void> ready() {
        return localLog.get()
                .map(log -> log.readable().exceptionally(MetaGroup::rethrow))
                .orElseGet(MetaGroup::noReplica);
    }

    /**
     * Logs a change, if this node leads. A refusal by the state is a reply, all else fails with
     * {@link MirachException}; MALFORMED, before it is logged, if no replica could apply it, and
     * UNSUPPORTED_VERSION if it is of a level that is not in force. NOT_READY for most changes
     * while the cluster {@link #awaitsMigration}.
     */
    public CompletableFuture<MetaReply> propose(MetaCommand command) {
        // Release 0.6.0 sends the older command.
        if (command instanceof AuditCommand.Noted noted) {
            return propose(new AuditCommand.Refused(noted.events(), noted.kept()));
        }
        if (refusalOf(command).isEmpty()) {
            return log(command);
        }
        // A new leader may have yet to apply the raise.
        return ready().thenRun(() -> requireTaken(command)).thenCompose(taken -> log(command));
    }

    /** Fails as {@link #propose} would for the level in force. For the leader. */
    public void requireTaken(MetaCommand command) {
        Optional<MirachException> refusal = refusalOf(command);
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    private Optional<MirachException> refusalOf(MetaCommand command) {
        int inForce = state.level().inForce();
        if (inForce < ClusterLevel.OLDEST_SERVING && !precedesServing(command)) {
            return Optional.of(
                    new MirachException(
                                    ErrorCode.NOT_READY,
                                    "the cluster takes no changes until it has reached level "
                                            + ClusterLevel.OLDEST_SERVING)
                            .withRemedy("mirach status"));
        }
        return command.level() > inForce
                ? Optional.of(levelTooLow(command.level(), "this change"))
                : Optional.empty();
    }

    /** Forming, addresses and the raise. */
    private static boolean precedesServing(MetaCommand command) {
        if (command instanceof CheckedOrder order) {
            return precedesServing(order.change());
        }
        if (command instanceof Guarded guarded) {
            return precedesServing(guarded.change());
        }
        return command instanceof NodeCommand.FormCluster
                || command instanceof NodeCommand.UpdateNode
                || command instanceof NodeCommand.RelocateNode
                || command instanceof LevelCommand;
    }

    /** As {@link #propose}, with a record in the audit log if the cluster has one. */
    public CompletableFuture<MetaReply> order(
            Caller caller, String action, MetaCommand command, long nowMs) {
        // A new leader may have yet to apply that the cluster is secured.
        return ready().thenCompose(ready -> propose(audited(caller, action, command, nowMs)));
    }

    /** What {@link #order} logs. */
    public MetaCommand audited(Caller caller, String action, MetaCommand command, long nowMs) {
        return state.security().isEmpty() && !(command instanceof TrustCommand)
                ? command
                : CheckedOrder.by(caller, action, command, nowMs);
    }

    private CompletableFuture<MetaReply> log(MetaCommand command) {
        return localLog.get()
                .map(
                        log ->
                                log.propose(MetaCommandCodec.encodeNew(command))
                                        .exceptionally(MetaGroup::<MetaReply>rethrow))
                .orElseGet(MetaGroup::noReplica);
    }

    /** Logs a change, wherever the leader is; may log it twice. */
    public CompletableFuture<MetaReply> change(MetaCommand command, Duration deadline) {
        return call(Opcode.META_CHANGE, command, deadline)
                .thenApply(reply -> JsonBody.decode(reply, MetaReply.class));
    }

    /** Sends a request to the meta leader until it answers. The caller owns the reply. */
    public CompletableFuture<ByteBuf> call(Opcode opcode, Object message, Duration deadline) {
        return routing.meta()
                .call(
                        new RoutedRequest() {
                            @Override
                            public Opcode opcode() {
                                return opcode;
                            }

                            @Override
                            public ByteBuf encode() {
                                return JsonBody.encode(message, ByteBufAllocator.DEFAULT);
                            }
                        },
                        deadline);
    }

    private static <R> CompletableFuture<R> noReplica() {
        return CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
    }

    private static <R> R rethrow(Throwable failure) {
        throw refusal(failure);
    }

    private static MirachException refusal(Throwable failure) {
        Throwable cause = FutureFailure.cause(failure);
        if (cause instanceof RefusedException refused) {
            return switch (refused.reason()) {
                case NOT_LEADER -> MirachException.notLeader(refused.leaderHint());
                case NOT_READY ->
                        new MirachException(
                                ErrorCode.NOT_READY, "the new metadata leader is not ready yet");
                case BACK_PRESSURED ->
                        new MirachException(
                                ErrorCode.BACK_PRESSURED, "the metadata group's log is busy");
                case NO_SUCH_GROUP ->
                        new MirachException(
                                ErrorCode.SHUTTING_DOWN, "the metadata group's replica is closing");
            };
        }
        if (cause instanceof MirachException known) {
            return known;
        }
        String detail =
                cause instanceof OutcomeUnknownException
                        ? "the change of the cluster map may yet take effect"
                        : "the change of the cluster map failed: " + cause;
        return new MirachException(ErrorCode.UNKNOWN_OUTCOME, detail, cause);
    }
}
