package io.mirach.client;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A source of requests that can die before its volume is closed, such as a connection to a gateway.
 * See {@link VolumeIo#forRequester}. Thread-safe; never blocks.
 */
public final class Requester {
    private static final CompletableFuture<Void> CHECKED = CompletableFuture.completedFuture(null);

    private final Supplier<CompletableFuture<Void>> check;
    private final CompletableFuture<MirachException> cancelled = new CompletableFuture<>();

    public Requester() {
        this(() -> CHECKED);
    }

    /**
     * For a requester whose death can go unnoticed.
     *
     * @param check called on any thread before each write starts. The write waits for the result,
     *     which must complete normally, and after {@link #cancel} if the requester is dead.
     */
    public Requester(Supplier<CompletableFuture<Void>> check) {
        this.check = check;
    }

    /**
     * Fails its requests with NOT_ATTACHED, present and future ones. A part of a write that a node
     * may have accepted is still retried until its outcome is known, and its request ends only
     * then.
     */
    public void cancel() {
        cancelled.complete(new MirachException(ErrorCode.NOT_ATTACHED, "the client has left"));
    }

    public boolean isCancelled() {
        return cancelled.isDone();
    }

    Optional<MirachException> cancellation() {
        return Optional.ofNullable(cancelled.getNow(null));
    }

    void onCancel(Runnable action) {
        cancelled.thenRun(action);
    }

    CompletableFuture<Void> check() {
        return check.get();
    }
}
