package io.mirach.server.move;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.GroupTables;
import io.mirach.server.chunk.MovePage;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.LayerReaper;
import io.mirach.server.chunk.service.ServedGroup;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.maintenance.CopyPace;
import io.mirach.server.move.MoveMessages.Address;
import io.mirach.server.move.MoveMessages.Goal;
import io.mirach.server.move.MoveMessages.Progress;
import io.mirach.server.move.MoveMessages.Read;
import io.mirach.server.move.MoveMessages.Survey;
import io.mirach.server.move.MoveMessages.Surveyed;
import io.mirach.server.move.MoveMessages.Task;
import io.mirach.server.placement.SlotChoice;
import io.mirach.server.store.copy.LayerReads;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Answers requests about moves for the groups that this node leads. Thread-safe; never blocks. */
public final class MoveWorker implements AutoCloseable {
    private static final int RECORDS_AT_ONCE = 4096;
    private static final int MAX_FAMILIES = 256;

    private record Key(ServedGroup group, VolumeId root, long move) {}

    private final ChunkService chunks;
    private final LayerReaper reaper;
    private final GroupOrders groups;
    private final CopyPace.Limit limit;
    private final ByteBufAllocator allocator = ByteBufAllocator.DEFAULT;
    private final Map<Key, MoveJob> jobs = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public MoveWorker(
            ChunkService chunks, LayerReaper reaper, GroupOrders groups, CopyPace.Limit limit) {
        this.chunks = chunks;
        this.reaper = reaper;
        this.groups = groups;
        this.limit = limit;
    }

    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.TEND_MOVE,
                        (caller, body) ->
                                tend(JsonBody.decode(body, Task.class)).thenApply(this::json),
                Opcode.READ_MOVING_SLOTS, (caller, body) -> read(JsonBody.decode(body, Read.class)),
                Opcode.SURVEY_SLOTS,
                        (caller, body) ->
                                survey(JsonBody.decode(body, Survey.class)).thenApply(this::json));
    }

    private ByteBuf json(Object message) {
        return JsonBody.encode(message, allocator);
    }

    /** Completes when this node leads that Raft group, and has applied all that it acknowledged. */
    private CompletableFuture<ServedGroup> led(Address at) {
        ServedGroup group = chunks.group(at.group());
        return group.readable(0, Long.MAX_VALUE)
                .thenApply(
                        leads -> {
                            if (!group.machine().groupId().equals(at.raftGroupId())) {
                                throw new MirachException(
                                        ErrorCode.CONFLICT,
                                        at.group() + " was recovered since this request was made");
                            }
                            return group;
                        });
    }

    private CompletableFuture<Progress> tend(Task task) {
        return led(task.at())
                .thenCompose(
                        group -> {
                            Key key = new Key(group, task.root(), task.move());
                            MoveJob fresh = new MoveJob(group, task, () -> closed);
                            MoveJob running = jobs.putIfAbsent(key, fresh);
                            if (running != null) {
                                return running.tend(task.goal());
                            }
                            CompletableFuture<Progress> progress = fresh.tend(task.goal());
                            MoveJob.Work work =
                                    task.goal() == Goal.PURGE
                                            ? new SlotPurge(fresh)
                                            : new MoveArrival(
                                                    fresh, groups, chunks.peerRoom(), limit);
                            Scheduler.start(
                                    "mirach-move", () -> fresh.run(work, () -> jobs.remove(key)));
                            return progress;
                        });
    }

    private CompletableFuture<ByteBuf> read(Read read) {
        return led(read.at())
                .thenCompose(
                        group ->
                                chunks.read(
                                        group,
                                        () -> {
                                            MovingBlocks blocks =
                                                    new MovingBlocks(
                                                            group.machine(),
                                                            read.root(),
                                                            read.move());
                                            group.brake(read.root(), read.brake());
                                            return switch (read.wanted()) {
                                                case CHANGES ->
                                                        json(
                                                                blocks.changes(
                                                                        read.since(), read.from()));
                                                case BLOCKS ->
                                                        Unpooled.wrappedBuffer(
                                                                Unpooled.copyLong(
                                                                        group.clientBytes()),
                                                                blocks.page(
                                                                        read.spans(), allocator));
                                                case CHECKSUMS ->
                                                        encode(blocks.checksums(read.from()));
                                                case WINDOWS -> json(blocks.windows(read.from()));
                                            };
                                        }));
    }

    private static ByteBuf encode(MovingBlocks.Checksums checksums) {
        ByteBuf out = Unpooled.buffer();
        checksums.end().encode(out);
        MovePage.encode(checksums.pieces(), out);
        return out;
    }

    /** On a thread of its own: it may read every extent record of the group. */
    private CompletableFuture<Surveyed> survey(Survey query) {
        return led(query.at())
                .thenApplyAsync(
                        group -> {
                            try {
                                return survey(group, query.root());
                            } catch (StoreException e) {
                                throw new MirachException(
                                        ErrorCode.NOT_READY, group.id() + " cannot be read", e);
                            }
                        },
                        task -> Scheduler.start("mirach-survey", task));
    }

    private Surveyed survey(ServedGroup group, Optional<VolumeId> wanted) {
        GroupTables tables = group.machine().tables();
        Set<VolumeId> merging =
                tables.unsettled().stream()
                        .filter(layer -> !reaper.rests(group.id(), layer))
                        .map(layer -> tables.layer(layer).orElseThrow().volume())
                        .collect(Collectors.toSet());
        List<SlotChoice.Family> all =
                wanted.map(
                                root ->
                                        Stream.of(root)
                                                .filter(known -> tables.volume(known).isPresent()))
                        .orElseGet(tables::roots)
                        .map(
                                root -> {
                                    Set<VolumeId> family = tables.descent(root);
                                    return new SlotChoice.Family(
                                            root,
                                            weigh(group.machine(), tables, family),
                                            family.stream().anyMatch(merging::contains));
                                })
                        .toList();
        return new Surveyed(
                group.machine().visibleIndex(),
                all.stream().mapToLong(SlotChoice.Family::bytes).sum(),
                all.stream()
                        .sorted(Comparator.comparingLong(SlotChoice.Family::bytes).reversed())
                        .limit(MAX_FAMILIES)
                        .toList());
    }

    private static List<Long> weigh(
            ChunkStateMachine machine, GroupTables tables, Set<VolumeId> family) {
        long[] bytes = new long[Slot.COUNT];
        for (VolumeId volume : family) {
            int perExtent = tables.volume(volume).orElseThrow().volume().blocksPerExtent();
            for (LayerId layer : tables.layersOf(volume)) {
                for (long from = 0; from != Long.MAX_VALUE; ) {
                    LayerReads.Extents page =
                            machine.store()
                                    .layerReads()
                                    .extents(layer, perExtent, SlotBits.ALL, from, RECORDS_AT_ONCE);
                    page.records()
                            .forEach(
                                    (extent, record) ->
                                            bytes[Slot.ofExtent(extent).index()] +=
                                                    (long) record.present().cardinality()
                                                            * Block.BYTES);
                    from = page.end();
                }
            }
        }
        return Arrays.stream(bytes).boxed().toList();
    }

    @Override
    public void close() {
        closed = true;
    }
}
