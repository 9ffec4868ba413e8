package io.mirach.server.chunk.service;

import static io.mirach.server.chunk.service.Answers.answer;
import static io.mirach.server.chunk.service.Answers.failed;
import static io.mirach.server.chunk.service.Answers.noSuchGroup;

import io.mirach.model.Block;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.Checksum;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusReplyCodec;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.LeadsCodec;
import io.mirach.protocol.data.PermitCodec;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadReplyCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.data.WriteReplyCodec;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.WriteRequestCodec;
import io.mirach.protocol.data.ZeroRequest;
import io.mirach.protocol.data.ZeroRequestCodec;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.chunk.AddressedOrder;
import io.mirach.server.chunk.ChunkCommandCodec;
import io.mirach.server.chunk.ChunkReply;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.chunk.ReadTarget;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers block requests and orders of the placement groups that this node serves. Writes and
 * orders go through the group's log; reads are answered from the store once the log says that this
 * replica may.
 *
 * <p>Threading: any thread; never blocks. Small reads are answered on the event loop that asks,
 * other reads on the reader threads, and writes on a thread of the log. Every future fails with
 * {@link MirachException}, by itself or as the cause of a CompletionException.
 */
public final class ChunkService implements AutoCloseable {
    private final ChunkServiceConfig config;
    private final PeerRoom peerRoom;
    private final HeadSeals seals;
    private final ByteBufAllocator allocator;
    // Those of a dir that has gone stay, empty and without threads.
    private final Map<UUID, ServedDir> dirs = new ConcurrentHashMap<>();
    private final ServedGroups groups = new ServedGroups();
    private final PermitDesk permits = new PermitDesk(groups);
    private final BlockReads reads;

    /**
     * @param peerRoom what the other replicas say of their disks
     * @param newHeads asked about heads that a placement group does not know
     */
    public ChunkService(
            ChunkServiceConfig config,
            PeerRoom peerRoom,
            NewHeads newHeads,
            ByteBufAllocator allocator) {
        this.config = config;
        this.peerRoom = peerRoom;
        this.seals = new HeadSeals(newHeads, allocator);
        this.allocator = allocator;
        // A second dir may be added after the start.
        this.reads =
                new BlockReads(
                        groups,
                        seals,
                        blocks -> blocks <= config.smallReadBlocks() && dirs.size() == 1,
                        allocator);
    }

    /** Serves a data dir's replica, in place of the one before. Returns whether that is new. */
    public boolean serve(
            UUID dataDir,
            PlacementGroupId id,
            ReplicatedLog<ChunkReply> log,
            ChunkStateMachine machine) {
        ServedDir dir = dirs.computeIfAbsent(dataDir, first -> ServedDir.of(dataDir, config));
        machine.prefetchOn(dir.readers()::offer);
        return groups.add(new ServedGroup(dir, id, log, machine, config.maxWriteBytesInFlight()));
    }

    /** Whether a replica that is served may answer reads while it follows. At first it may not. */
    public void answerAsFollower(UUID dataDir, PlacementGroupId id, boolean allowed) {
        Optional.ofNullable(groups.get(id, dataDir))
                .ifPresent(group -> group.setFitAsFollower(allowed));
    }

    /** The cluster is at a level whose nodes all honour permits. */
    public void givePermits() {
        permits.open();
    }

    /** Picks replicas. */
    public interface Choice {
        boolean includes(UUID dataDir, PlacementGroupId id, ChunkStateMachine machine);
    }

    /** Stops serving some replicas. Requests under way end by themselves. */
    public void stopIf(Choice choice) {
        groups.removeIf(group -> choice.includes(group.dataDir(), group.id(), group.machine()));
    }

    /** The state of a group that is served here. */
    public Optional<ChunkStateMachine> machine(PlacementGroupId id) {
        return Optional.ofNullable(groups.get(id)).map(ServedGroup::machine);
    }

    /** The replica that answers for a group; fails with NO_SUCH_PLACEMENT_GROUP. */
    public ServedGroup group(PlacementGroupId id) {
        return Optional.ofNullable(groups.get(id))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                                        id + " is not served here"));
    }

    /** Completes when that state has the writes that were acknowledged here, or cannot get them. */
    public CompletableFuture<Void> applied(PlacementGroupId id) {
        ServedGroup group = groups.get(id);
        return group == null
                ? CompletableFuture.completedFuture(null)
                : group.applied(0, Long.MAX_VALUE).exceptionally(leadsNoMore -> null);
    }

    /** Reads from such a state on its data dir's threads. Fails if that takes very long. */
    public <R> CompletableFuture<R> readAside(
            PlacementGroupId id, ChunkStateMachine machine, Supplier<R> work) {
        ServedGroup group = groups.get(id);
        return group == null || group.machine() != machine
                ? noSuchGroup(id)
                : group.readAside(work);
    }

    /** Empty until that data dir has served a group. */
    public Optional<DirTraffic> traffic(UUID dataDir) {
        return Optional.ofNullable(dirs.get(dataDir)).map(ServedDir::traffic);
    }

    /** The groups that are served here now. */
    Collection<ServedGroup> groups() {
        return groups.all();
    }

    /** The opcodes that this service answers. */
    public Map<Opcode, RequestHandler> handlers(VolumeTimes times) {
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(Opcode.class);
        handlers.put(
                Opcode.WRITE,
                (caller, body) ->
                        answer(body, WriteRequestCodec::decode, request -> write(request, times)));
        handlers.put(
                Opcode.ZERO,
                (caller, body) ->
                        answer(body, ZeroRequestCodec::decode, request -> zero(request, times)));
        handlers.put(
                Opcode.READ,
                (caller, body) -> {
                    if (ReadRequestCodec.ignoresMoves(body)) {
                        body.release();
                        return CompletableFuture.failedFuture(ReadTarget.clientIgnoresMoves());
                    }
                    long keyTag = ReadRequestCodec.keyTag(body);
                    return answer(
                            body,
                            ReadRequestCodec::decode,
                            request -> read(request, keyTag, times));
                });
        handlers.put(
                Opcode.BLOCK_STATUS,
                (caller, body) ->
                        answer(body, ChunkService::decodeStatus, this::blockStatus)
                                .thenApply(
                                        reply -> BlockStatusReplyCodec.encode(reply, allocator)));
        handlers.put(
                Opcode.PEEK,
                (caller, body) ->
                        answer(
                                        body,
                                        ReadRequestCodec::decode,
                                        request -> reads.read(request, true, VolumeKey.NO_TAG))
                                .thenApply(blocks -> ReadReplyCodec.encode(blocks, allocator)));
        handlers.put(
                Opcode.LEADS, (caller, body) -> answer(body, LeadsCodec::decodeGroup, this::leads));
        handlers.put(
                Opcode.GET_PERMIT,
                (caller, body) -> answer(body, PermitCodec::decodeReader, permits::give));
        handlers.put(
                Opcode.RETURN_PERMIT,
                (caller, body) -> answer(body, PermitCodec::decodeReader, permits::takeBack));
        handlers.put(
                Opcode.LIST_VOLUMES,
                (caller, body) ->
                        answer(
                                        body,
                                        json -> JsonBody.decode(json, HeldVolumes.Query.class),
                                        this::volumes)
                                .thenApply(held -> JsonBody.encode(held, allocator)));
        handlers.put(
                Opcode.GROUP_ORDER,
                (caller, body) ->
                        empty(answer(body, AddressedOrder::decode, this::orderIfAddressed)));
        return handlers;
    }

    // What is timed is noted where the answer is made: a stage of its own would cost each request.

    private CompletableFuture<ByteBuf> write(WriteRequest request, VolumeTimes times) {
        long begunNanos = Scheduler.nanoTime();
        VolumeId volume = request.identity().volume();
        int bytes = request.data().readableBytes();
        PlacementGroupId id = request.placementGroup();
        ServedGroup group = groups.get(id);
        return write(group, request)
                .thenApply(
                        done -> {
                            groups.wrote(id, Scheduler.nanoTime() - begunNanos);
                            times.answered(volume, VolumeTimes.Kind.WRITE, bytes, begunNanos);
                            return acknowledgement(group);
                        });
    }

    private CompletableFuture<ByteBuf> zero(ZeroRequest request, VolumeTimes times) {
        long begunNanos = Scheduler.nanoTime();
        ServedGroup group = groups.get(request.placementGroup());
        return zero(group, request)
                .thenApply(
                        done -> {
                            groups.wrote(
                                    request.placementGroup(), Scheduler.nanoTime() - begunNanos);
                            times.answered(
                                    request.identity().volume(),
                                    VolumeTimes.Kind.ZERO,
                                    request.lengthBytes(),
                                    begunNanos);
                            return acknowledgement(group);
                        });
    }

    /** Without a group, the write has failed. */
    private ByteBuf acknowledgement(@Nullable ServedGroup group) {
        return WriteReplyCodec.encode(
                Objects.requireNonNull(group).machine().committedIndex(), allocator);
    }

    private CompletableFuture<ByteBuf> read(ReadRequest request, long keyTag, VolumeTimes times) {
        long begunNanos = Scheduler.nanoTime();
        return reads.read(request, false, keyTag)
                .thenApply(
                        reply -> {
                            ByteBuf answer = ReadReplyCodec.encode(reply, allocator);
                            times.answered(
                                    request.volume(),
                                    VolumeTimes.Kind.READ,
                                    (long) request.blockCount() * Block.BYTES,
                                    begunNanos);
                            return answer;
                        });
    }

    /** An attached client is of 0.6.0 or later. It is refused only once slots have moved. */
    private static BlockStatusRequest decodeStatus(ByteBuf body) {
        BlockStatusRequest request = BlockStatusRequestCodec.decode(body);
        if (request.slotBits().isEmpty() && request.epoch().isEmpty()) {
            throw ReadTarget.clientIgnoresMoves();
        }
        return request;
    }

    private CompletableFuture<ByteBuf> leads(PlacementGroupId id) {
        ServedGroup group = groups.get(id);
        return group != null && group.leads()
                ? CompletableFuture.completedFuture(LeadsCodec.encode(group.dataDir()))
                : CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
    }

    private static CompletableFuture<ByteBuf> empty(CompletableFuture<Void> done) {
        return done.thenApply(nothing -> Unpooled.EMPTY_BUFFER);
    }

    /** Writes; takes ownership of the request's data. Completes once durable on a majority. */
    public CompletableFuture<Void> write(WriteRequest request) {
        return write(groups.get(request.placementGroup()), request);
    }

    private CompletableFuture<Void> write(@Nullable ServedGroup group, WriteRequest request) {
        ByteBuf data = request.data();
        if (group == null) {
            data.release();
            return noSuchGroup(request.placementGroup());
        }
        int length = data.readableBytes();
        if (length == 0
                || length > WriteRequest.MAX_BYTES
                || request.offsetBytes() < 0
                || request.offsetBytes() > Volume.MAX_SIZE_BYTES - length) {
            data.release();
            return failed(
                    ErrorCode.INVALID_ARGUMENT,
                    "write of " + length + " bytes at " + request.offsetBytes());
        }
        if (!Arrays.equals(Checksum.perBlock(request.offsetBytes(), data), request.crcs())) {
            data.release();
            return failed(
                    ErrorCode.CHECKSUM_MISMATCH,
                    "a write to " + request.identity().volume() + " was damaged on its way");
        }
        long waitNanos;
        try {
            // What was on its way when room got low is little, and its outcome has to be settled.
            waitNanos = group.admit(peerRoom, request.identity(), length, request.unsettled());
        } catch (MirachException refusal) {
            data.release();
            return group.hasLeft(request.identity())
                    ? failed(ErrorCode.WRONG_PG, "the slot is not in " + group.id())
                    : CompletableFuture.failedFuture(refusal);
        }
        group.dir().traffic().wrote(length);
        return waitNanos == 0
                ? inTurn(group, request, true)
                : CompletableFuture.runAsync(
                                () -> {}, Scheduler.delayed(waitNanos, TimeUnit.NANOSECONDS))
                        .thenCompose(due -> inTurn(group, request, false));
    }

    private CompletableFuture<Void> inTurn(
            ServedGroup group, WriteRequest request, boolean onOwnThread) {
        ByteBuf data = request.data();
        return group.dir()
                .writes()
                .submit(
                        request.identity().volume(),
                        data.readableBytes(),
                        here -> log(group, request, here && onOwnThread),
                        data::release);
    }

    private CompletableFuture<Void> log(ServedGroup group, WriteRequest request, boolean here) {
        WriteIdentity identity = request.identity();
        return seals.first(group, identity.volume(), identity.head())
                .map(
                        sealing ->
                                sealing.thenCompose(
                                        done ->
                                                group.propose(
                                                        ChunkCommandCodec.encode(
                                                                request, allocator))))
                .orElseGet(() -> group.propose(ChunkCommandCodec.encode(request, allocator), here));
    }

    public PeerRoom peerRoom() {
        return peerRoom;
    }

    /**
     * Zeroes a range, which needs no space and is never refused for it. Completes once durable on a
     * majority.
     */
    public CompletableFuture<Void> zero(ZeroRequest request) {
        return zero(groups.get(request.placementGroup()), request);
    }

    private CompletableFuture<Void> zero(@Nullable ServedGroup group, ZeroRequest request) {
        if (request.lengthBytes() <= 0 || request.offsetBytes() < 0) {
            return failed(
                    ErrorCode.INVALID_ARGUMENT,
                    "zero of " + request.lengthBytes() + " bytes at " + request.offsetBytes());
        }
        if (group == null) {
            return noSuchGroup(request.placementGroup());
        }
        WriteIdentity identity = request.identity();
        return seals.first(group, identity.volume(), identity.head())
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .thenCompose(done -> group.propose(ChunkCommandCodec.encode(request, allocator)));
    }

    private CompletableFuture<Void> orderIfAddressed(AddressedOrder sent) {
        PlacementGroupId id = sent.order().placementGroup();
        ServedGroup group = groups.get(id);
        if (group == null) {
            return noSuchGroup(id);
        }
        if (sent.raftGroupId()
                .filter(meant -> !meant.equals(group.machine().groupId()))
                .isEmpty()) {
            return log(group, sent.order());
        }
        // A replica that does not lead may be the one that has missed the recovery.
        return group.leads()
                ? failed(ErrorCode.CONFLICT, id + " was recovered since this request was made")
                : noSuchGroup(id);
    }

    /** Logs a change of the group's tables. Completes once durable on a majority. */
    public CompletableFuture<Void> order(GroupOrder order) {
        return orderIfAddressed(new AddressedOrder(order, Optional.empty()));
    }

    private CompletableFuture<Void> log(ServedGroup group, GroupOrder order) {
        ByteBuf command;
        try {
            command = ChunkCommandCodec.encode(order, allocator);
        } catch (IllegalArgumentException e) {
            return failed(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        }
        CompletableFuture<Void> logged = PermitDesk.propose(group, order, command);
        if (order instanceof GroupOrder.SealLayer seal) {
            logged.thenRun(() -> group.sealed(seal.newHead()));
        }
        return logged;
    }

    private CompletableFuture<HeldVolumes> volumes(HeldVolumes.Query query) {
        ServedGroup group = groups.get(query.group());
        return group == null
                ? noSuchGroup(query.group())
                : group.readable(0, 0)
                        .thenApplyAsync(
                                leads -> HeldVolumes.of(group.machine().tables(), query.after()),
                                ChunkService::listAside);
    }

    /** Not on an event loop or the lease thread, since a page has many layers. Lists are rare. */
    private static void listAside(Runnable task) {
        Scheduler.start("mirach-list", task);
    }

    /** Reads blocks; the caller owns the reply's data. */
    public CompletableFuture<ReadReply> read(ReadRequest request) {
        return reads.read(request, false, VolumeKey.NO_TAG);
    }

    /** Finds what is allocated of a range in this group, or what differs from a snapshot there. */
    public CompletableFuture<BlockStatusReply> blockStatus(BlockStatusRequest request) {
        return reads.blockStatus(request);
    }

    /** Reads on a reader thread of the group's data dir, and reports the damage that it meets. */
    public <R> CompletableFuture<R> read(ServedGroup group, Supplier<R> work) {
        return groups.readOnThread(group, work);
    }

    /** Answers no further reads; those that wait fail with SHUTTING_DOWN. */
    @Override
    public void close() {
        groups.removeIf(group -> true);
        dirs.values().forEach(ServedDir::close);
    }
}
