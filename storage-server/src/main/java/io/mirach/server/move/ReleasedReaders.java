package io.mirach.server.move;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.data.BlockStatusReplyCodec;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.cluster.VolumeHeads;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Keeps clients from before level 6 right while slots move. They cannot attach any more, but they
 * still read snapshots. Thread-safe; never blocks.
 */
public final class ReleasedReaders {
    private final IntSupplier level;
    private final Supplier<ClusterImage> topology;
    private final VolumeHeads volumes;
    private final BlockQueries groups;

    /**
     * @param level that this node's data dirs have noted
     */
    public ReleasedReaders(
            IntSupplier level,
            Supplier<ClusterImage> topology,
            VolumeHeads volumes,
            BlockQueries groups) {
        this.level = level;
        this.topology = topology;
        this.volumes = volumes;
        this.groups = groups;
    }

    /**
     * Such a client sends a retry to the slot's former group for ever, although it names the new
     * one. So any node passes it on.
     */
    public RequestHandler reads(RequestHandler local) {
        return (caller, body) -> {
            if (!ReadRequestCodec.mayNeedRelay(body) || level.getAsInt() < ClusterLevel.MOVES) {
                return local.handle(caller, body);
            }
            ByteBuf kept = body.retainedDuplicate();
            return local.handle(caller, body)
                    .exceptionallyCompose(
                            failure -> {
                                if (!is(failure, ErrorCode.NOT_LEADER)
                                        && !is(failure, ErrorCode.NO_SUCH_PLACEMENT_GROUP)) {
                                    return CompletableFuture.failedFuture(failure);
                                }
                                ReadRequest request =
                                        ReadRequestCodec.decode(kept.retainedDuplicate());
                                return exists(request.placementGroup())
                                        ? groups.relay(request)
                                        : CompletableFuture.failedFuture(
                                                new MirachException(
                                                        ErrorCode.WRONG_PG,
                                                        "there is no " + request.placementGroup()));
                            })
                    .whenComplete((reply, failure) -> kept.release());
        };
    }

    /**
     * Such a client asks the groups of its own map, and merges whatever they say. So a group that
     * was part of a move answers for all slots.
     */
    public RequestHandler statuses(RequestHandler local) {
        return (caller, body) -> {
            BlockStatusRequest request = BlockStatusRequestCodec.decode(body);
            CompletableFuture<ByteBuf> answer =
                    local.handle(
                            caller,
                            BlockStatusRequestCodec.encode(request, ByteBufAllocator.DEFAULT));
            return request.slotBits().isPresent() || level.getAsInt() < ClusterLevel.MOVES
                    ? answer
                    : answer.exceptionallyCompose(
                            failure ->
                                    is(failure, ErrorCode.WRONG_PG)
                                                    || (is(
                                                                    failure,
                                                                    ErrorCode
                                                                            .NO_SUCH_PLACEMENT_GROUP)
                                                            && !exists(request.placementGroup()))
                                            ? gather(request)
                                            : CompletableFuture.failedFuture(failure));
        };
    }

    private CompletableFuture<ByteBuf> gather(BlockStatusRequest request) {
        return volumes.striping(request.volume())
                .thenCompose(
                        striping ->
                                groups.gather(striping.slots(), striping.extentBytes(), request))
                .thenApply(reply -> BlockStatusReplyCodec.encode(reply, ByteBufAllocator.DEFAULT));
    }

    private boolean exists(PlacementGroupId group) {
        return topology.get().placementGroups().containsKey(group);
    }

    private static boolean is(Throwable failure, ErrorCode code) {
        return FutureFailure.cause(failure) instanceof MirachException e && e.code() == code;
    }
}
