package io.mirach.nbd.client;

import io.mirach.client.transport.EventLoops;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * An export of any NBD server, one request at a time: each method waits for the reply. They fail as
 * those of {@link NbdConnection} do, and with TIMEOUT if there is none in time. Thread-safe; never
 * called on an event loop.
 */
public final class NbdClient implements AutoCloseable {
    private final NbdConnection connection;
    private final Duration limit;

    /**
     * Connects; fails as {@link NbdConnection#open} does.
     *
     * @param limit for the reply to a request
     */
    public NbdClient(NbdUriParts uri, EventLoops loops, Duration limit)
            throws InterruptedException {
        this.limit = limit;
        CompletableFuture<NbdConnection> opening = NbdConnection.open(uri, loops, false);
        try {
            this.connection = await(opening);
        } catch (InterruptedException | RuntimeException e) {
            // It may open yet, though nobody waits for it any more.
            opening.thenAcceptAsync(NbdConnection::close);
            throw e;
        }
    }

    public long sizeBytes() {
        return connection.sizeBytes();
    }

    public byte[] read(long offsetBytes, int lengthBytes) throws InterruptedException {
        ByteBuf data = call(() -> connection.read(offsetBytes, lengthBytes));
        byte[] content = new byte[lengthBytes];
        data.readBytes(content).release();
        return content;
    }

    /**
     * @param fua to be durable when this returns
     */
    public void write(long offsetBytes, byte[] content, boolean fua) throws InterruptedException {
        call(() -> connection.write(offsetBytes, Unpooled.wrappedBuffer(content), fua));
    }

    /** Every write that has returned is durable when this returns. */
    public void flush() throws InterruptedException {
        call(connection::flush);
    }

    private <T> T call(Supplier<CompletableFuture<T>> request) throws InterruptedException {
        return await(
                CompletableFuture.supplyAsync(request, connection.loop())
                        .thenCompose(reply -> reply));
    }

    private <T> T await(CompletableFuture<T> reply) throws InterruptedException {
        try {
            return reply.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known
                    ? known
                    : new MirachException(ErrorCode.INTERNAL, "" + e.getCause(), e.getCause());
        } catch (TimeoutException e) {
            throw new MirachException(
                    ErrorCode.TIMEOUT, "no reply over NBD in " + limit.toSeconds() + " s", e);
        }
    }

    @Override
    public void close() {
        connection.close();
    }
}
