package io.mirach.server.admin.http;

import io.mirach.protocol.scheduler.Scheduler;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;

/**
 * The body of another node's answer, piece by piece. The JDK's stream would wait without end for a
 * node that hangs in the middle of it. Thread-safe, for one reader.
 */
final class BodyPieces implements Flow.Subscriber<List<ByteBuffer>>, AutoCloseable {
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private volatile CompletableFuture<Optional<byte[]>> wanted = new CompletableFuture<>();
    private volatile Runnable tellEnd = () -> {};

    /** Empty at the end. Only after the piece before it has come. */
    CompletableFuture<Optional<byte[]>> next() {
        wanted = new CompletableFuture<>();
        tellEnd.run();
        subscription.thenAccept(source -> source.request(1));
        return wanted;
    }

    @Override
    public void onSubscribe(Flow.Subscription source) {
        subscription.complete(source);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        ByteBuffer piece =
                ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
        buffers.forEach(piece::put);
        wanted.complete(Optional.of(piece.array()));
    }

    @Override
    public void onError(Throwable failure) {
        tellEnd = () -> wanted.completeExceptionally(failure);
        tellEnd.run();
    }

    @Override
    public void onComplete() {
        tellEnd = () -> wanted.complete(Optional.empty());
        tellEnd.run();
    }

    /** Closes the connection, unless the body has been read to its end. */
    @Override
    public void close() {
        if (!wanted.isDone()
                || wanted.isCompletedExceptionally()
                || Scheduler.join(wanted).isPresent()) {
            subscription.thenAccept(Flow.Subscription::cancel);
        }
    }
}
