package io.mirach.server.transport;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.JsonBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Answers the requests of one opcode. Called on an event loop: never blocks. */
public interface RequestHandler {
    /**
     * Takes ownership of {@code body}; the caller owns the reply's body. Fails with {@link
     * io.mirach.protocol.MirachException}; anything else reaches the peer as INTERNAL and the log
     * in full.
     *
     * @param caller has the opcode's permission
     */
    CompletableFuture<ByteBuf> handle(Caller caller, ByteBuf body);

    /** A handler of JSON; an absent answer is an empty body. */
    static <Q, R> RequestHandler ofJson(
            Class<Q> type, BiFunction<Caller, Q, CompletableFuture<R>> action) {
        return (caller, body) ->
                action.apply(caller, JsonBody.decode(body, type))
                        .thenApply(
                                answer ->
                                        answer == null
                                                ? Unpooled.EMPTY_BUFFER
                                                : JsonBody.encode(
                                                        answer, ByteBufAllocator.DEFAULT));
    }
}
