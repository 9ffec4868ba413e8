package io.mirach.server.chunk.service;

import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Turns a request's refusal into a failed future, since handlers do not throw. */
@NullMarked
final class Answers {
    private Answers() {}

    static <Q, R> CompletableFuture<R> answer(
            ByteBuf body,
            Function<ByteBuf, Q> decoder,
            Function<Q, CompletableFuture<R>> operation) {
        try {
            return operation.apply(decoder.apply(body));
        } catch (MirachException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    static <R> CompletableFuture<R> noSuchGroup(PlacementGroupId id) {
        return failed(ErrorCode.NO_SUCH_PLACEMENT_GROUP, id + " is not served here");
    }

    static <R> CompletableFuture<R> failed(ErrorCode code, String detail) {
        return CompletableFuture.failedFuture(new MirachException(code, detail));
    }
}
