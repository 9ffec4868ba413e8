package io.mirach.server.transport;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * The reply to a request that may wait for long. Its waits end when the connection closes; any
 * other step is carried out. Who wraps its handler must pass on this very future. Thread-safe.
 */
public final class WaitingReply extends CompletableFuture<ByteBuf> {
    /** Answers a request, and names its waits to {@link #whileWanted}. */
    public interface Action<Q, R> {
        CompletableFuture<R> apply(Caller caller, Q request, WaitingReply reply);
    }

    private final CompletableFuture<Void> abandoned = new CompletableFuture<>();

    private WaitingReply() {}

    /** As {@link RequestHandler#ofJson}. */
    public static <Q, R> RequestHandler ofJson(Class<Q> type, Action<Q, R> action) {
        return (caller, body) -> {
            WaitingReply reply = new WaitingReply();
            RequestHandler.ofJson(type, (same, request) -> action.apply(same, request, reply))
                    .handle(caller, body)
                    .whenComplete(reply::end);
            return reply;
        };
    }

    /** Returns {@code wait}, and cancels it once the reply is abandoned. */
    public <T> CompletableFuture<T> whileWanted(CompletableFuture<T> wait) {
        abandoned.thenRun(() -> wait.cancel(false));
        return wait;
    }

    /** Nobody will read it. */
    public void abandon() {
        abandoned.complete(null);
    }

    private void end(ByteBuf body, Throwable failure) {
        if (failure == null) {
            complete(body);
        } else if (FutureFailure.cause(failure) instanceof CancellationException) {
            completeExceptionally(
                    new MirachException(ErrorCode.UNKNOWN_OUTCOME, "the wait was given up"));
        } else {
            completeExceptionally(failure);
        }
    }
}
