package io.mirach.bench.command;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.NbdProtocol;
import io.mirach.nbd.client.NbdConnection;
import io.mirach.nbd.client.NbdUriParts;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An export of any NBD server, over one connection. */
final class NbdTarget implements LoadTarget {
    // More than a connection takes to fail by itself.
    private static final long LIMIT_SECONDS = 40;
    private static final int STATUS_BYTES = 1 << 30;

    private final NbdUriParts uri;
    private final EventLoops loops;
    private final NbdConnection connection;

    /** Connects and negotiates; fails with UNREACHABLE, NO_SUCH_VOLUME or MALFORMED. */
    NbdTarget(NbdUriParts uri, EventLoops loops) {
        this.uri = uri;
        this.loops = loops;
        this.connection = connect(false);
    }

    private NbdConnection connect(boolean forStatus) {
        return await(NbdConnection.open(uri, loops, forStatus));
    }

    private <T> T await(CompletableFuture<T> reply) {
        return Waiting.get(reply, LIMIT_SECONDS, uri.server());
    }

    boolean isUnix() {
        return uri.socket().isPresent();
    }

    @Override
    public String path() {
        return "nbd";
    }

    @Override
    public long sizeBytes() {
        return connection.sizeBytes();
    }

    @Override
    public boolean readOnly() {
        return connection.readOnly();
    }

    @Override
    public EventLoop loop() {
        return connection.loop();
    }

    @Override
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        return connection.read(offsetBytes, lengthBytes);
    }

    @Override
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        return connection.write(offsetBytes, data, false);
    }

    /** By a connection of its own, since this one reads. */
    @Override
    public Optional<Boolean> holdsData() {
        try (NbdConnection asking = connect(true)) {
            if (!asking.tellsStatus()) {
                return Optional.empty();
            }
            long offset = 0;
            while (offset < sizeBytes()) {
                long covered = 0;
                for (NbdConnection.Status status : status(asking, offset)) {
                    if ((status.flags() & NbdProtocol.STATE_ZERO) == 0) {
                        return Optional.of(true);
                    }
                    covered += status.lengthBytes();
                }
                if (covered == 0) {
                    return Optional.empty();
                }
                offset += covered;
            }
            return Optional.of(false);
        }
    }

    private List<NbdConnection.Status> status(NbdConnection asking, long offsetBytes) {
        int lengthBytes = (int) Math.min(STATUS_BYTES, sizeBytes() - offsetBytes);
        return await(
                CompletableFuture.supplyAsync(
                                () -> asking.blockStatus(offsetBytes, lengthBytes), asking.loop())
                        .thenCompose(told -> told));
    }

    @Override
    public void close() {
        connection.close();
    }
}
