package io.mirach.server.maintenance;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.maintenance.BackfillMessages.AskNeed;
import io.mirach.server.maintenance.BackfillMessages.Close;
import io.mirach.server.maintenance.BackfillMessages.Need;
import io.mirach.server.maintenance.BackfillMessages.Open;
import io.mirach.server.maintenance.BackfillMessages.Opened;
import io.mirach.server.maintenance.BackfillMessages.Read;
import io.mirach.server.maintenance.BackfillMessages.Round;
import io.mirach.server.maintenance.BackfillMessages.RoundOpened;
import io.mirach.server.store.copy.StatePage;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The requests of one attempt to the leader that gives its state. For one thread. */
final class SourceLink implements AutoCloseable {
    private static final Duration NEED_TIMEOUT = Duration.ofSeconds(3);
    private static final long LOOK_MS = 100;

    private final BackfillJob job;
    private final Backfills.Node node;
    private final UUID leader;
    private final String address;
    private final Deque<CompletableFuture<ByteBuf>> coming = new ArrayDeque<>();
    private OptionalLong session = OptionalLong.empty();
    private boolean followsLeader;

    private SourceLink(BackfillJob job, Backfills.Node node, UUID leader, String address) {
        this.job = job;
        this.node = node;
        this.leader = leader;
        this.address = address;
    }

    /** Empty if the leader is not known. */
    static Optional<SourceLink> to(BackfillJob job, Backfills.Node node) {
        Optional<UUID> leader = leaderOf(job);
        return leader.flatMap(node.addressOfDataDir())
                .map(address -> new SourceLink(job, node, leader.get(), address));
    }

    private static Optional<UUID> leaderOf(BackfillJob job) {
        return job.dir.host().log(job.group).flatMap(ReplicatedLog::leader);
    }

    String address() {
        return address;
    }

    CompletableFuture<Need> need(long writeBytesPerSecond) {
        AskNeed ask = new AskNeed(leader, job.group, job.dir.dataDir(), writeBytesPerSecond);
        return ask(Opcode.BACKFILL_NEED, ask, NEED_TIMEOUT)
                .thenApply(body -> JsonBody.decode(body, Need.class));
    }

    /** Returns the position of the state that the pages bring. */
    LogPosition openMap() {
        send(Opcode.BACKFILL_OPEN, new Open(leader, job.group, job.dir.dataDir(), -1));
        Opened opened = JsonBody.decode(next(), Opened.class);
        session = OptionalLong.of(opened.session());
        return opened.position();
    }

    /** Of a copy in place, which loses nothing when it turns to a new leader. */
    RoundOpened openRound(byte[] request) {
        followsLeader = true;
        send(
                Opcode.BACKFILL_ROUND,
                new Round(leader, job.group, job.dir.dataDir(), request, job.lastRoundBytes()));
        RoundOpened opened = JsonBody.decode(next(), RoundOpened.class);
        session = OptionalLong.of(opened.session());
        return opened;
    }

    void askForPage(byte[] which) {
        send(Opcode.BACKFILL_READ, new Read(session.orElseThrow(), which));
    }

    int pagesComing() {
        return coming.size();
    }

    /** The oldest that was asked for; the caller owns it. */
    StatePage page() {
        return BackfillMessages.decode(next());
    }

    private void send(Opcode opcode, Object message) {
        coming.add(ask(opcode, message, BackfillMessages.ANSWER_TIMEOUT));
    }

    private CompletableFuture<ByteBuf> ask(Opcode opcode, Object message, Duration timeout) {
        return node.channel()
                .request(address, opcode, JsonBody.encode(message, node.allocator()), timeout);
    }

    private ByteBuf next() {
        while (true) {
            job.giveWay();
            if (followsLeader && !leaderOf(job).orElse(leader).equals(leader)) {
                throw BackfillJob.notYet("its group has a new leader");
            }
            try {
                ByteBuf answer = Scheduler.get(coming.element(), LOOK_MS, TimeUnit.MILLISECONDS);
                coming.remove();
                return answer;
            } catch (TimeoutException e) {
                // The request has a timeout of its own.
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof MirachException known) {
                    throw known;
                }
                throw new MirachException(
                        ErrorCode.INTERNAL, String.valueOf(e.getCause()), e.getCause());
            }
        }
    }

    /** Waits for no answer: a session that hears nothing ends by itself. */
    @Override
    public void close() {
        session.ifPresent(id -> send(Opcode.BACKFILL_CLOSE, new Close(id)));
        coming.forEach(answer -> answer.thenAccept(ByteBuf::release));
    }
}
