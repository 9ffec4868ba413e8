package io.mirach.server.maintenance;

import io.mirach.client.transport.NodeRequests;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.LogPosition;
import io.mirach.raft.RaftHost;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.BackfillMessages.AskNeed;
import io.mirach.server.maintenance.BackfillMessages.Close;
import io.mirach.server.maintenance.BackfillMessages.Open;
import io.mirach.server.maintenance.BackfillMessages.Read;
import io.mirach.server.maintenance.BackfillMessages.Round;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Brings up the replicas of this node that their leaders' logs cannot help, and gives the state of
 * the groups that it leads. Each data dir does both on threads of its own. Thread-safe; never
 * blocks its caller, but to close.
 */
public final class Backfills implements AutoCloseable {
    /** Of one copy, unless more is configured. */
    public static final long DEFAULT_BYTES_PER_SECOND = 192L << 20;

    private static final long END_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A data dir that has replicas. */
    public interface Dir {
        UUID dataDir();

        RaftHost host();

        /** How long writes to its disk take of late; zero if there was none. Never blocks. */
        Duration diskTime();

        ChunkStores stores();

        /** The group's replica, if it is a placement group. */
        Optional<ChunkStateMachine> chunkMachine(UUID raftGroupId);

        /** The group's replica, if it is the meta group. */
        Optional<MetadataStateMachine> metaGroup(UUID raftGroupId);

        /** Of its disk, as {@code df} counts them. Blocks. */
        long freeBytes();
    }

    /**
     * What all copies of a node share.
     *
     * @param addressOfDataDir the native address of the node that holds a data dir
     */
    record Node(
            NodeRequests channel,
            Function<UUID, Optional<String>> addressOfDataDir,
            CopyPace.Limit limit,
            ByteBufAllocator allocator) {}

    private record Sides(BackfillQueue receiver, BackfillSource source) {}

    private final Node node;
    private final Map<Dir, Sides> dirs = new ConcurrentHashMap<>();

    /**
     * @param bytesPerSecond see {@link CopyPace.Limit}
     */
    public Backfills(
            NodeRequests channel,
            Function<UUID, Optional<String>> addressOfDataDir,
            long bytesPerSecond,
            ByteBufAllocator allocator) {
        this.node =
                new Node(
                        channel,
                        addressOfDataDir,
                        new CopyPace.Limit(bytesPerSecond, dirs::size),
                        allocator);
    }

    /** Moves of slots share it. */
    public CopyPace.Limit limit() {
        return node.limit();
    }

    /** A data dir is served: what an earlier process has left in it is found. */
    public void watch(Dir dir) {
        dirs.put(
                dir,
                new Sides(new BackfillQueue(dir, node), new BackfillSource(dir, node.allocator())));
    }

    /** A data dir is served no more. Waits for nothing. */
    public void release(Dir dir) {
        Sides sides = dirs.remove(dir);
        if (sides != null) {
            sides.receiver().stop();
            sides.source().stop();
        }
    }

    /** See {@link io.mirach.raft.BackfillListener#replicaNeedsBackfill}. */
    public void needed(Dir dir, UUID raftGroupId, LogPosition firstAvailable) {
        Sides sides = dirs.get(dir);
        if (sides != null) {
            sides.receiver().needed(raftGroupId, firstAvailable);
        }
    }

    /** What is being brought up, or waits for it. */
    public List<NodeHeartbeat.Backfill> progress() {
        return dirs.values().stream().flatMap(sides -> sides.receiver().progress()).toList();
    }

    /** The opcodes that this answers. */
    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.BACKFILL_OPEN,
                handler(Open.class, open -> source(open.source()).open(open)),
                Opcode.BACKFILL_ROUND,
                handler(Round.class, round -> source(round.source()).open(round)),
                Opcode.BACKFILL_NEED,
                handler(AskNeed.class, ask -> source(ask.source()).need(ask)),
                Opcode.BACKFILL_READ,
                handler(
                        Read.class,
                        read ->
                                serving(read.session())
                                        .orElseThrow(BackfillSource::ended)
                                        .read(read)),
                Opcode.BACKFILL_CLOSE,
                handler(Close.class, this::end));
    }

    private static <T> RequestHandler handler(
            Class<T> type, Function<T, CompletableFuture<ByteBuf>> answer) {
        return (caller, body) -> answer.apply(JsonBody.decode(body, type));
    }

    private CompletableFuture<ByteBuf> end(Close close) {
        return serving(close.session())
                .map(source -> source.close(close))
                .orElseGet(() -> CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER));
    }

    private BackfillSource source(UUID dataDir) {
        for (Map.Entry<Dir, Sides> each : dirs.entrySet()) {
            if (each.getKey().dataDir().equals(dataDir)) {
                return each.getValue().source();
            }
        }
        throw new MirachException(
                ErrorCode.NO_SUCH_PLACEMENT_GROUP, "data dir " + dataDir + " is not served here");
    }

    private Optional<BackfillSource> serving(long session) {
        return dirs.values().stream().map(Sides::source).filter(s -> s.serves(session)).findAny();
    }

    /** They exist only while there is work, and are never interrupted: that would close files. */
    static ScheduledExecutorService threads(String job, Dir dir, int count) {
        String name = "mirach-" + job + "-" + dir.dataDir().toString().substring(0, 8);
        return Scheduler.timers(
                count, Duration.ofSeconds(10), new DefaultThreadFactory(name, true));
    }

    /** Breaks off what is under way, and waits a while for it. */
    @Override
    public void close() {
        List<Sides> all = List.copyOf(dirs.values());
        dirs.keySet().forEach(this::release);
        long deadline = Scheduler.nanoTime() + END_NANOS;
        try {
            for (Sides sides : all) {
                sides.receiver().awaitEnd(deadline - Scheduler.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
