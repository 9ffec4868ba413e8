package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RefusedException;
import io.mirach.raft.RefusedException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes to Ratis what only a leader can do, and turns its failures into refusals. Thread-safe. */
record LeaderOrders<R>(
        RatisGroup<R> group, RaftHostConfig config, GroupThread executor, EntryTimer timer)
        implements Proposer.EntryLog<R> {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOrders.class);
    // Ratis does not report a follower's progress.
    private static final Duration POLL = Duration.ofMillis(10);

    CompletableFuture<Void> transferLeadership(UUID peer) {
        if (group.isClosing()) {
            return CompletableFuture.failedFuture(group.proposer().refused(Reason.NO_SUCH_GROUP));
        }
        long untilNanos = executor.nanoTime() + config.electionTimeoutMax().toNanos();
        return offThread(() -> transferAt(peer, group.view().commitIndex(), untilNanos));
    }

    /** Ratis refuses writes until the successor has all entries, however long that takes. */
    private CompletableFuture<Void> transferAt(UUID peer, long index, long untilNanos) {
        if (!group.view().lacks(peer, index)) {
            Duration limit = config.electionTimeoutMax().multipliedBy(2);
            return transferred(group.calls().transferLeadership(peer, limit));
        }
        if (executor.nanoTime() - untilNanos >= 0) {
            return CompletableFuture.failedFuture(
                    new IOException(peer + " is too far behind to take over"));
        }
        return pause(executor)
                .thenCompose(over -> offThread(() -> transferAt(peer, index, untilNanos)));
    }

    /** Until the next look at the followers' progress. */
    static CompletableFuture<Void> pause(GroupThread executor) {
        CompletableFuture<Void> pause = new CompletableFuture<>();
        executor.schedule(() -> pause.complete(null), POLL.toNanos());
        return pause;
    }

    private CompletableFuture<Void> transferred(CompletableFuture<RaftClientReply> replied) {
        return replied.handle(RatisCalls::failure)
                .thenCompose(
                        failure ->
                                failure == null
                                        ? CompletableFuture.completedFuture(null)
                                        : CompletableFuture.failedFuture(
                                                failure instanceof NotLeaderException
                                                        ? group.proposer()
                                                                .refused(Reason.NOT_LEADER)
                                                        : failure));
    }

    CompletableFuture<LogPosition> changeMembers(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        return offThread(
                () ->
                        group.leads()
                                ? new MemberChanges(
                                                config.peerId(),
                                                group.view().division(),
                                                group.view(),
                                                group.calls().clientId(),
                                                group.calls()::nextCallId,
                                                executor,
                                                config.electionTimeoutMax())
                                        .change(expectedVoters, voters, learners)
                                : CompletableFuture.failedFuture(
                                        group.proposer().refused(Reason.NOT_LEADER)));
    }

    /** Such calls wait for Ratis's lock or its executor, which the caller may be on. */
    private <T> CompletableFuture<T> offThread(Supplier<CompletableFuture<T>> call) {
        try {
            return CompletableFuture.supplyAsync(call, executor).thenCompose(Function.identity());
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(group.proposer().refused(Reason.NO_SUCH_GROUP));
        }
    }

    /** On the propose thread or that of a caller. */
    @Override
    public void append(EntryBatch<R> batch) {
        timer.appending(batch);
        group.calls()
                .append(EntryMessage.of(batch))
                .whenComplete(
                        (reply, thrown) -> {
                            // Applied batches are complete already: their replies never pass
                            // through Ratis.
                            if (!batch.isCompleted()) {
                                Throwable failure = RatisCalls.failure(reply, thrown);
                                group.offLock(() -> batch.failed(refused(failure), failure));
                            }
                        });
    }

    private RefusedException refused(Throwable failure) {
        Optional<Reason> reason = RatisCalls.reason(failure);
        if (reason.isPresent()) {
            return group.proposer().refused(reason.get());
        }
        if (group.isClosing()) {
            return group.proposer().refused(Reason.NO_SUCH_GROUP);
        }
        LOG.warn("An entry of {} was not appended: {}", group.groupId(), String.valueOf(failure));
        return group.proposer().refused(Reason.NOT_READY);
    }
}
