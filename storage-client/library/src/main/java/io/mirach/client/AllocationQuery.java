package io.mirach.client;

import io.mirach.client.VolumeIo.Allocation;
import io.mirach.client.VolumeIo.Changes;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusReplyCodec;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Asks each placement group that holds a part of a range once, for the whole range, and merges the
 * answers. For one request; thread-safe.
 */
final class AllocationQuery {
    // Ends a query that has to be planned anew. No node answers it.
    private static final ErrorCode SLOTS_MOVED = ErrorCode.PRECONDITION_FAILED;

    private final VolumeCalls calls;
    private final VolumeLife life;
    private final ByteBufAllocator allocator;
    private final Journey journey;

    AllocationQuery(VolumeCalls calls, ByteBufAllocator allocator, Journey journey) {
        this.journey = journey;
        this.calls = calls;
        this.life = calls.life();
        this.allocator = allocator;
    }

    CompletableFuture<Allocation> ask(BlockRange range, int maxRuns) {
        return ask(range, maxRuns, Optional::empty)
                .thenApply(reply -> new Allocation(reply.coveredEndBlock(), reply.allocated()));
    }

    /** See {@link VolumeIo#ownBlocks}. */
    CompletableFuture<Changes> own(BlockRange range, int maxRuns) {
        return ask(range, maxRuns, life::base)
                .thenApply(reply -> new Changes(reply.coveredEndBlock(), reply.allocated()));
    }

    /** What a range is compared with. */
    private interface Base {
        /** Asked for anew with each try: empty to be told all that is allocated. */
        Optional<LayerId> layer();

        /** Why there is nothing to compare with any more. */
        default Optional<MirachException> missing() {
            return Optional.empty();
        }
    }

    private final class SnapshotBase implements Base {
        private final long id;

        private SnapshotBase(long id) {
            this.id = id;
        }

        @Override
        public Optional<LayerId> layer() {
            return Optional.of(new LayerId(id));
        }

        @Override
        public Optional<MirachException> missing() {
            return snapshot(id).isEmpty() ? Optional.of(noSuchSnapshot()) : Optional.empty();
        }
    }

    /** See {@link VolumeIo#changes}. */
    CompletableFuture<Changes> changes(long snapshotId, BlockRange range, int maxRuns) {
        CompletableFuture<Void> change = life.changed();
        Optional<Snapshot> snapshot = snapshot(snapshotId);
        if (snapshot.isEmpty()) {
            // A snapshot has the number of the head that it sealed: this one came after our map.
            return life.volume().head().value() <= snapshotId
                    ? CompletableFuture.anyOf(change, life.closed())
                            .thenCompose(newer -> changes(snapshotId, range, maxRuns))
                    : CompletableFuture.failedFuture(noSuchSnapshot());
        }
        // Where it has nothing, whatever is there was added.
        long baseEnd = snapshot.get().sizeBytes() / Block.BYTES;
        boolean behind = range.firstBlock() >= baseEnd;
        long end = behind ? range.endBlock() : Math.min(range.endBlock(), baseEnd);
        return ask(
                        new BlockRange(range.firstBlock(), end - range.firstBlock()),
                        maxRuns,
                        behind ? Optional::empty : new SnapshotBase(snapshotId))
                .thenApply(reply -> new Changes(reply.coveredEndBlock(), reply.allocated()));
    }

    private Optional<Snapshot> snapshot(long id) {
        return life.volume().snapshot(id).filter(s -> s.state() == Snapshot.State.READY);
    }

    private MirachException noSuchSnapshot() {
        return new MirachException(
                ErrorCode.NO_SUCH_SNAPSHOT,
                "the snapshot that " + life.name() + " is compared with was deleted");
    }

    private CompletableFuture<BlockStatusReply> ask(BlockRange range, int maxRuns, Base base) {
        int runs = Math.min(maxRuns, BlockStatusReply.MAX_RUNS);
        Volume volume = life.volume();
        List<CompletableFuture<BlockStatusReply>> answers = new ArrayList<>();
        SlotBits.byGroup(volume.slots(), volume.extentBytes(), range)
                .forEach(
                        (group, slotBits) ->
                                answers.add(
                                        calls.call(
                                                        new PendingQuery(
                                                                group, slotBits, range, runs, base),
                                                        journey)
                                                .thenApply(BlockStatusReplyCodec::decode)));
        return CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                .thenApply(
                        done ->
                                BlockStatusReply.merge(
                                        range,
                                        runs,
                                        answers.stream().map(Scheduler::join).toList()))
                .exceptionallyCompose(
                        failure ->
                                FutureFailure.cause(failure) instanceof MirachException e
                                                && e.code() == SLOTS_MOVED
                                        ? ask(range, maxRuns, base)
                                        : CompletableFuture.failedFuture(failure));
    }

    private final class PendingQuery implements VolumeCalls.Request {
        private final PlacementGroupId group;
        private final long slotBits;
        private final BlockRange range;
        private final int maxRuns;
        private final Base base;

        PendingQuery(
                PlacementGroupId group, long slotBits, BlockRange range, int maxRuns, Base base) {
            this.group = group;
            this.slotBits = slotBits;
            this.range = range;
            this.maxRuns = maxRuns;
            this.base = base;
        }

        @Override
        public Opcode opcode() {
            return Opcode.BLOCK_STATUS;
        }

        @Override
        public PlacementGroupId placementGroup() {
            return group;
        }

        @Override
        public Optional<MirachException> abandoned() {
            return calls.unwanted().or(base::missing).or(this::moved);
        }

        private Optional<MirachException> moved() {
            return (slotBits & ~SlotBits.in(life.volume(), group)) == 0
                    ? Optional.empty()
                    : Optional.of(new MirachException(SLOTS_MOVED, "slots have left " + group));
        }

        @Override
        public ByteBuf encode() {
            Volume volume = life.volume();
            return BlockStatusRequestCodec.encode(
                    new BlockStatusRequest(
                            group,
                            volume.id(),
                            life.epoch(),
                            life.layer(),
                            range,
                            maxRuns,
                            base.layer(),
                            OptionalLong.of(slotBits)),
                    allocator);
        }
    }
}
