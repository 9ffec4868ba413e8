package io.mirach.server.chunk;

import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.Peer;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** A log without peers: what is proposed is applied, at once or when the test says so. */
public final class DirectLog implements ReplicatedLog<ChunkReply> {
    volatile boolean hurried;

    private record Proposal(ByteBuf command, CompletableFuture<ChunkReply> reply) {}

    final List<UUID> transfers = new ArrayList<>();
    final List<UUID> followers = new ArrayList<>();
    final List<Long> awaited = new ArrayList<>();
    final CompletableFuture<Void> applied = new CompletableFuture<>();
    private final ChunkStateMachine machine;
    private final LogFolder files;
    private final List<Proposal> held = new ArrayList<>();
    private boolean holding;
    private ByteBuf overtaking;
    private RuntimeException refusal;
    private RefusedException readRefusal;
    private long nextIndex;

    DirectLog(Replica replica) {
        this.machine = replica.machine;
        this.files = new LogFolder(replica.dir.resolve("raft-" + UUID.randomUUID()));
        this.nextIndex = machine.appliedPosition().index() + 1;
    }

    void hold() {
        holding = true;
    }

    synchronized boolean holdsAny() {
        return !held.isEmpty();
    }

    /** Answers what is held without applying it; false if the machine does not foresee that. */
    boolean answerEarly() {
        for (int i = 0; i < held.size(); i++) {
            Proposal proposal = held.get(i);
            if (!proposal.reply().isDone()) {
                machine.foresee(nextIndex + i, List.of(proposal.command()))
                        .ifPresent(replies -> proposal.reply().complete(replies.get(0)));
            }
        }
        return held.stream().allMatch(proposal -> proposal.reply().isDone());
    }

    void release() {
        holding = false;
        List<Proposal> all = List.copyOf(held);
        held.clear();
        all.forEach(proposal -> apply(proposal.command(), proposal.reply()));
        applied.complete(null);
    }

    /** Has a command applied just before the next one that is proposed. */
    void overtakeWith(ByteBuf command) {
        overtaking = command;
    }

    void refuse(RuntimeException e) {
        refusal = e;
    }

    void refuseReads(RefusedException e) {
        readRefusal = e;
    }

    @Override
    public UUID groupId() {
        return machine.groupId();
    }

    @Override
    public synchronized CompletableFuture<ChunkReply> propose(ByteBuf command) {
        if (overtaking != null) {
            apply(overtaking, new CompletableFuture<>());
            overtaking = null;
        }
        CompletableFuture<ChunkReply> reply = new CompletableFuture<>();
        if (refusal != null) {
            command.release();
            reply.completeExceptionally(refusal);
        } else if (holding) {
            held.add(new Proposal(command, reply));
        } else {
            apply(command, reply);
        }
        return reply;
    }

    private void apply(ByteBuf command, CompletableFuture<ChunkReply> reply) {
        try {
            LogPosition position = new LogPosition(1, nextIndex++);
            Optional<EntryPlace> place =
                    files.put(position, List.of(ByteBufUtil.getBytes(command)));
            reply.complete(machine.apply(position, List.of(command), () -> place).get(0));
        } finally {
            command.release();
        }
    }

    @Override
    public CompletableFuture<Void> readable() {
        return readRefusal == null
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(readRefusal);
    }

    @Override
    public synchronized CompletableFuture<Void> whenApplied(long index) {
        awaited.add(index);
        return applied;
    }

    @Override
    public LogPin pin(long index, LongSupplier maxLogBytes) {
        return () -> {};
    }

    @Override
    public LogPosition applied() {
        return machine.appliedPosition();
    }

    @Override
    public long currentTerm() {
        return 1;
    }

    @Override
    public boolean leads() {
        return !(refusal instanceof RefusedException refused
                && refused.reason() == RefusedException.Reason.NOT_LEADER);
    }

    @Override
    public Optional<UUID> leader() {
        return Optional.empty();
    }

    @Override
    public ReplicaStatus status() {
        return new ReplicaStatus(
                groupId(),
                ReplicaStatus.Role.LEADER,
                1,
                Optional.empty(),
                machine.appliedPosition(),
                machine.durablePosition(),
                nextIndex - 1,
                0,
                0,
                followers.stream()
                        .map(
                                peer ->
                                        new ReplicaStatus.Follower(
                                                peer, 1, 0, false, Optional.empty()))
                        .toList(),
                new Members(Set.copyOf(followers), Set.of(), false),
                -1);
    }

    @Override
    public CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(UUID peer) {
        transfers.add(peer);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void hurry() {
        hurried = true;
    }
}
