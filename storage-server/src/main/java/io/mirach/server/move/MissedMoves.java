package io.mirach.server.move;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.BlockUse;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Redirects clients whose map is from before a move that a recovered group has missed. That group
 * admits nobody to the volume, or lacks it, and either answer would fail a valid attachment's I/O.
 * Thread-safe; never blocks.
 */
public final class MissedMoves {
    private final Supplier<ClusterImage> topology;
    private final BiFunction<VolumeId, PlacementGroupId, CompletableFuture<Boolean>> liesOutside;

    /**
     * @param liesOutside whether a volume has no slot in a group; fails if that is not known
     */
    public MissedMoves(
            Supplier<ClusterImage> topology,
            BiFunction<VolumeId, PlacementGroupId, CompletableFuture<Boolean>> liesOutside) {
        this.topology = topology;
        this.liesOutside = liesOutside;
    }

    /**
     * The handler with these redirections, if the opcode is about blocks; else the handler itself.
     */
    public RequestHandler redirecting(Opcode opcode, RequestHandler local) {
        if (!BlockUse.isOf(opcode)) {
            return local;
        }
        return (caller, body) -> {
            BlockUse use = BlockUse.of(opcode, body).orElse(null);
            if (use == null || use.epoch() == 0 || BlockUse.groupOf(body) <= 0) {
                return local.handle(caller, body);
            }
            PlacementGroup group =
                    topology.get()
                            .placementGroups()
                            .get(new PlacementGroupId(BlockUse.groupOf(body)));
            CompletableFuture<ByteBuf> answer = local.handle(caller, body);
            return group == null || group.recovery().isEmpty()
                    ? answer
                    : answer.exceptionallyCompose(failure -> checked(use, group.id(), failure));
        };
    }

    /** In doubt the client tries again. If it is fenced, its own map will tell it. */
    private CompletableFuture<ByteBuf> checked(
            BlockUse use, PlacementGroupId group, Throwable failure) {
        if (!(FutureFailure.cause(failure) instanceof MirachException refusal)
                || (refusal.code() != ErrorCode.FENCED
                        && refusal.code() != ErrorCode.NO_SUCH_VOLUME)) {
            return CompletableFuture.failedFuture(failure);
        }
        return liesOutside
                .apply(new VolumeId(use.volume()), group)
                .exceptionally(unknown -> true)
                .thenCompose(
                        hasLeft ->
                                CompletableFuture.failedFuture(
                                        hasLeft
                                                ? new MirachException(
                                                        ErrorCode.WRONG_PG,
                                                        "the slot is not in " + group)
                                                : refusal));
    }
}
