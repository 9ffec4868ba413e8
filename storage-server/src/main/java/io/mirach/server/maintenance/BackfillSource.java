package io.mirach.server.maintenance;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Frame;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedLog.LogPin;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.DamageListener;
import io.mirach.server.maintenance.BackfillMessages.AskNeed;
import io.mirach.server.maintenance.BackfillMessages.Close;
import io.mirach.server.maintenance.BackfillMessages.Need;
import io.mirach.server.maintenance.BackfillMessages.Open;
import io.mirach.server.maintenance.BackfillMessages.Opened;
import io.mirach.server.maintenance.BackfillMessages.Read;
import io.mirach.server.maintenance.BackfillMessages.Round;
import io.mirach.server.maintenance.BackfillMessages.RoundOpened;
import io.mirach.server.maintenance.SourceSession.Pages;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.store.copy.CopySource;
import io.mirach.server.store.copy.StatePage;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the state of the groups that one data dir leads to replicas that the log cannot help: two
 * at a time, those with the fewest copies first. Thread-safe; never blocks its caller.
 */
final class BackfillSource {
    private static final Logger LOG = LoggerFactory.getLogger(BackfillSource.class);
    private static final int MAX_COPIES = 2;
    private static final int PAGE_BYTES =
            Frame.MAX_BODY_BYTES - BackfillMessages.pageOverheadBytes();

    private final Backfills.Dir dir;
    private final ByteBufAllocator allocator;
    private final ScheduledExecutorService threads;
    private final Map<Long, SourceSession> sessions = new ConcurrentHashMap<>();

    BackfillSource(Backfills.Dir dir, ByteBufAllocator allocator) {
        this.dir = dir;
        this.allocator = allocator;
        this.threads = Backfills.threads("backfill-source", dir, MAX_COPIES);
    }

    boolean serves(long session) {
        return sessions.containsKey(session);
    }

    CompletableFuture<ByteBuf> open(Open order) {
        return later(
                () ->
                        admit(
                                order.raftGroupId(),
                                order.replica(),
                                (log, pin) -> begin(order, log, pin)));
    }

    CompletableFuture<ByteBuf> open(Round order) {
        return later(
                () ->
                        admit(
                                order.raftGroupId(),
                                order.replica(),
                                (log, pin) -> begin(order, log, pin)));
    }

    CompletableFuture<ByteBuf> need(AskNeed ask) {
        return later(
                () -> {
                    ReplicaStatus status = led(ask.raftGroupId()).status();
                    Need need = Need.of(status, ask.replica(), dir.diskTime().toMillis());
                    boolean refused =
                            ask.writeBytesPerSecond() > 0
                                    && dir.host()
                                            .copyControl(ask.raftGroupId())
                                            .filter(
                                                    raft ->
                                                            !raft.slowWrites(
                                                                    ask.writeBytesPerSecond()))
                                            .isPresent();
                    return JsonBody.encode(refused ? need.withoutBrake() : need, allocator);
                });
    }

    CompletableFuture<ByteBuf> read(Read read) {
        return later(
                () -> {
                    SourceSession session =
                            session(read.session()).orElseThrow(BackfillSource::ended);
                    return BackfillMessages.encode(
                            reading(session.log.groupId(), () -> session.read(read.from())),
                            allocator);
                });
    }

    CompletableFuture<ByteBuf> close(Close close) {
        return later(
                () -> {
                    session(close.session()).ifPresent(SourceSession::endReading);
                    return Unpooled.EMPTY_BUFFER;
                });
    }

    /** What the sessions hold goes with the stores. */
    void stop() {
        threads.shutdown();
    }

    static MirachException ended() {
        return new MirachException(ErrorCode.NOT_READY, "its leader has ended this round");
    }

    /** Answers also if the disk hangs: the connection serves other dirs too. */
    private CompletableFuture<ByteBuf> later(Supplier<ByteBuf> work) {
        CompletableFuture<ByteBuf> answer = new CompletableFuture<>();
        try {
            CompletableFuture.supplyAsync(work, threads)
                    .whenComplete(
                            (body, failure) -> {
                                if (failure != null) {
                                    answer.completeExceptionally(failure);
                                } else if (!answer.complete(body)) {
                                    body.release();
                                }
                            });
        } catch (RejectedExecutionException e) {
            answer.completeExceptionally(
                    new MirachException(ErrorCode.SHUTTING_DOWN, "this data dir is stopping", e));
        }
        return Scheduler.orTimeout(
                answer, BackfillMessages.ANSWER_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    // ---- On the threads ----

    private Optional<SourceSession> session(long id) {
        return Optional.ofNullable(sessions.get(id));
    }

    /** It need not have committed anything: it may need the very replica that asks. */
    private ReplicatedLog<?> led(UUID group) {
        ReplicatedLog<?> log = dir.host().log(group).orElseThrow(() -> notHere(group));
        if (!log.leads()) {
            throw MirachException.notLeader(log.leader());
        }
        return log;
    }

    private ChunkStateMachine machine(UUID group) {
        return dir.chunkMachine(group).orElseThrow(() -> notHere(group));
    }

    private static MirachException notHere(UUID group) {
        return new MirachException(
                ErrorCode.NO_SUCH_PLACEMENT_GROUP, "group " + group + " is not here");
    }

    private synchronized ByteBuf admit(
            UUID group, UUID replica, BiFunction<ReplicatedLog<?>, LogPin, Object> begin) {
        ReplicatedLog<?> log = led(group);
        // One that comes again is done with its session, or has lost it.
        for (SourceSession session : sessions.values()) {
            if (session.log.groupId().equals(group) && session.replica.equals(replica)) {
                end(session);
            }
        }
        if (dir.metaGroup(group).isEmpty()) {
            makeWay(Need.of(log.status(), replica, 0).rank());
        }
        // First: finding out what changed may take longer than the log is kept.
        LogPin pin = log.pin(log.applied().index(), () -> dir.freeBytes() / 2);
        try {
            return JsonBody.encode(reading(group, () -> begin.apply(log, pin)), allocator);
        } catch (RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    private void makeWay(int rank) {
        List<SourceSession> copies =
                sessions.values().stream()
                        .filter(s -> s.isReading() && dir.metaGroup(s.log.groupId()).isEmpty())
                        .toList();
        if (copies.size() >= MAX_COPIES) {
            SourceSession least =
                    Collections.max(copies, Comparator.comparingInt(SourceSession::rank));
            if (least.rank() <= rank) {
                throw new MirachException(
                        ErrorCode.BACK_PRESSURED, "its leader's disk gives two other copies");
            }
            end(least);
        }
    }

    private RoundOpened begin(Round order, ReplicatedLog<?> log, LogPin pin) {
        CopySource copy = machine(log.groupId()).giveCopy(order.request(), order.lastRoundBytes());
        if (!copy.isLast()) {
            pin.close();
        }
        Pages pages =
                new Pages(
                        request ->
                                new StatePage(
                                        new byte[0],
                                        copy.answer(
                                                request,
                                                allocator,
                                                found -> passOrFail(log.groupId(), found))),
                        copy::close);
        return new RoundOpened(
                add(new SourceSession(log, order.replica(), pages, pin)),
                copy.position(),
                log.status().configurationIndex(),
                copy.bytes(),
                copy.opening());
    }

    /**
     * A copy waits for the repair of a block, unless the group has blocks that no repair will bring
     * back.
     */
    private void passOrFail(UUID group, DamagedBlockException found) {
        DamageListener damage = machine(group).damageListener();
        if (!damage.hasLostBlocks(group)) {
            throw found;
        }
        damage.damaged(group, found.layer(), found.block(), found.getMessage());
    }

    private Opened begin(Open order, ReplicatedLog<?> log, LogPin pin) {
        MetadataStateMachine meta =
                dir.metaGroup(log.groupId())
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.CONFLICT,
                                                "placement groups are only copied in place"));
        MapExport map = new MapExport(meta.export());
        Pages pages = new Pages(from -> map.read(from, PAGE_BYTES, allocator), () -> {});
        return new Opened(
                add(new SourceSession(log, order.replica(), pages, pin)), map.position(), 0);
    }

    private <T> T reading(UUID group, Supplier<T> work) {
        try {
            return work.get();
        } catch (DamagedBlockException e) {
            // The round goes on at this block once it is repaired, or from the next leader.
            machine(group).damageListener().damaged(group, e.layer(), e.block(), e.getMessage());
            throw new MirachException(ErrorCode.DAMAGED_BLOCK, e.getMessage(), e);
        } catch (StoreException e) {
            throw new MirachException(ErrorCode.NOT_READY, e.getMessage(), e);
        }
    }

    private long add(SourceSession session) {
        long id = Scheduler.random().nextLong();
        sessions.put(id, session);
        look(session);
        return id;
    }

    private void look(SourceSession session) {
        try {
            if (sessions.containsValue(session) && session.isNeeded()) {
                threads.schedule(() -> look(session), 1, TimeUnit.SECONDS);
                return;
            }
        } catch (RuntimeException closing) {
            LOG.debug("a group that was read from is gone", closing);
        }
        end(session);
    }

    private void end(SourceSession session) {
        if (sessions.values().remove(session)) {
            session.close();
        }
    }
}
