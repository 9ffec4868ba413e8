package io.mirach.server.chunk.service;

import static io.mirach.server.chunk.service.Answers.failed;
import static io.mirach.server.chunk.service.Answers.noSuchGroup;

import io.mirach.model.BlockRange;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.server.chunk.DataRead;
import io.mirach.server.chunk.ReadTarget;
import io.mirach.server.chunk.StatusRead;
import io.mirach.server.chunk.TargetRead;
import io.netty.buffer.ByteBufAllocator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a replica may answer a read or a block status, and starts it. Thread-safe; never
 * blocks.
 */
@NullMarked
final class BlockReads {
    // To copy and verify more would hold up the other requests of an event loop.
    private static final int LOOP_READ_BLOCKS = 32;

    private final ServedGroups groups;
    private final HeadSeals seals;
    private final IntPredicate loopMaySubmit;
    private final ByteBufAllocator allocator;

    /**
     * @param loopMaySubmit whether an event loop itself may give so many blocks to the disk
     */
    BlockReads(
            ServedGroups groups,
            HeadSeals seals,
            IntPredicate loopMaySubmit,
            ByteBufAllocator allocator) {
        this.groups = groups;
        this.seals = seals;
        this.loopMaySubmit = loopMaySubmit;
        this.allocator = allocator;
    }

    /** The caller owns the reply's data. See {@link ReadTarget} for the last two. */
    CompletableFuture<ReadReply> read(ReadRequest request, boolean contentStays, long keyTag) {
        ReadPosition position = request.position().orElse(null);
        if (position != null && position.ofFollower()) {
            return asFollower(request, position, keyTag);
        }
        ServedGroup group = groups.get(request.placementGroup());
        if (group == null) {
            return noSuchGroup(request.placementGroup());
        }
        if (position == null || !group.leads() || !group.hasReached(position)) {
            return strictly(group, request, contentStays, keyTag);
        }
        // A client takes a leader's refusal as final, and this one may be deposed.
        return byPosition(group, request, keyTag)
                .exceptionallyCompose(failure -> strictly(group, request, contentStays, keyTag));
    }

    private CompletableFuture<ReadReply> asFollower(
            ReadRequest request, ReadPosition position, long keyTag) {
        ServedGroup group = groups.get(request.placementGroup(), position.dataDir());
        if (group == null || !group.isFitAsFollower()) {
            return failed(ErrorCode.NOT_READY, "this replica answers no reads for now");
        }
        // Lagging is normal, and dashboards do not count this answer as an error.
        return group.hasReached(position)
                ? byPosition(group, request, keyTag)
                : CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
    }

    private CompletableFuture<ReadReply> byPosition(
            ServedGroup group, ReadRequest request, long keyTag) {
        ReadTarget target =
                new ReadTarget(
                        request.volume(), request.epoch(), request.layer(), false, keyTag, true);
        return once(
                group.applied(request.firstBlock(), request.blockCount()), group, target, request);
    }

    private CompletableFuture<ReadReply> strictly(
            ServedGroup group, ReadRequest request, boolean contentStays, long keyTag) {
        ReadTarget target =
                new ReadTarget(
                        request.volume(),
                        request.epoch(),
                        request.layer(),
                        contentStays,
                        keyTag,
                        false);
        CompletableFuture<Void> leads = group.readable(request.firstBlock(), request.blockCount());
        return once(forHead(group, target, leads), group, target, request);
    }

    private CompletableFuture<ReadReply> once(
            CompletableFuture<Void> allowed,
            ServedGroup group,
            ReadTarget target,
            ReadRequest request) {
        DataRead work = new DataRead(target, request.firstBlock(), request.blockCount(), allocator);
        ServedRead read = new ServedRead(groups, group, work);
        LoopReads loop = LoopReads.current();
        if (allowed.isDone() && !allowed.isCompletedExceptionally()) {
            return start(read, loop);
        }
        // The log's thread does no work for a read.
        return loop == null
                ? allowed.thenCompose(nothing -> onThread(group, work))
                : allowed.thenComposeAsync(nothing -> start(read, loop), loop.loop);
    }

    private CompletableFuture<ReadReply> start(ServedRead read, @Nullable LoopReads loop) {
        if (read.blockCount() > LOOP_READ_BLOCKS) {
            read.finishOnThread();
        } else if (read.begin()) {
            if (loop == null) {
                read.finishOnThread();
            } else {
                loop.add(read, loopMaySubmit.test(read.blockCount()));
            }
        }
        read.count();
        return read.answer;
    }

    /** Finds what is allocated of a range in this group, or what differs from a snapshot there. */
    CompletableFuture<BlockStatusReply> blockStatus(BlockStatusRequest request) {
        ReadTarget target =
                new ReadTarget(
                        request.volume(),
                        request.epoch(),
                        request.layer(),
                        true,
                        VolumeKey.NO_TAG,
                        false);
        ServedGroup group = groups.get(request.placementGroup());
        if (group == null) {
            return noSuchGroup(request.placementGroup());
        }
        BlockRange range = request.range();
        return forHead(group, target, group.readable(range.firstBlock(), range.blockCount()))
                .thenCompose(nothing -> onThread(group, new StatusRead(target, request)));
    }

    private CompletableFuture<Void> forHead(
            ServedGroup group, ReadTarget target, CompletableFuture<Void> leads) {
        // The state is looked at after the log's word: what was acknowledged before the read came
        // is in it. That leadership may end meanwhile does no harm, later state is as good.
        return target.mayBeHead()
                ? leads.thenCompose(
                        nothing ->
                                seals.first(group, target.volume(), target.layer()).orElse(leads))
                : leads;
    }

    private <R> CompletableFuture<R> onThread(ServedGroup group, TargetRead<R> work) {
        return groups.readOnThread(group, () -> work.untilSteady(group.machine()));
    }
}
