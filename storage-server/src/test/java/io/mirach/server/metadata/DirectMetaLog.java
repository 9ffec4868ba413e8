package io.mirach.server.metadata;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Peer;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A meta group without peers: what is proposed is applied at once, and noted. */
public final class DirectMetaLog implements ReplicatedLog<MetaReply> {
    /** All that was logged, refused or not. */
    public final List<MetaCommand> logged = new ArrayList<>();

    /** What reads wait for. */
    public CompletableFuture<Void> ready = CompletableFuture.completedFuture(null);

    public long term = 1;

    private final Consumer<MetaState> listener;
    private MetaState state;

    public DirectMetaLog(MetaState state, Consumer<MetaState> listener) {
        this.state = state;
        this.listener = listener;
    }

    public MetaState state() {
        return state;
    }

    public MetaReply log(MetaCommand command) {
        logged.add(command);
        MetaTransition transition = MetaTransition.apply(state, command);
        state = transition.next();
        listener.accept(state);
        return transition.reply();
    }

    @Override
    public CompletableFuture<MetaReply> propose(ByteBuf command) {
        try {
            return CompletableFuture.completedFuture(log(MetaCommandCodec.decode(command)));
        } finally {
            command.release();
        }
    }

    @Override
    public CompletableFuture<Void> readable() {
        return ready;
    }

    @Override
    public long currentTerm() {
        return term;
    }

    @Override
    public boolean leads() {
        return true;
    }

    @Override
    public UUID groupId() {
        return MetaFixtures.META_GROUP;
    }

    @Override
    public Optional<UUID> leader() {
        return Optional.empty();
    }

    @Override
    public CompletableFuture<Void> whenApplied(long index) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public LogPin pin(long index, LongSupplier maxLogBytes) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        throw new UnsupportedOperationException();
    }

    @Override
    public LogPosition applied() {
        throw new UnsupportedOperationException();
    }

    @Override
    public ReplicaStatus status() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(UUID peer) {
        throw new UnsupportedOperationException();
    }
}
