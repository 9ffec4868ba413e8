package io.mirach.nbd;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Closes a connection whose client has died unnoticed. While a socket is not read, its end waits
 * behind the unread bytes; and a client that has ended its input may or may not wait for replies.
 * Any byte sent to a closed socket reveals it, so this sends one unless a reply has just left.
 *
 * <p>Unlike {@link ClientProbe} it proves nothing, and never waits for the client.
 */
// Confined to the session's event loop, but for beforeWrite.
final class CloseCheck {
    private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_WAIT_MICROS = 10_000;
    // The other two bytes of a reply's magic are left for a ClientProbe.
    private static final int MAX_AHEAD_BYTES = 2;

    private final Channel channel;
    private final ReplyWriter writer;
    private final BooleanSupplier maySend;
    private final BooleanSupplier isReading;
    private volatile boolean doubtful;
    private volatile long sentNanos;
    private volatile CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    /**
     * @param maySend whether a reply is owed whose first bytes can go ahead
     */
    CloseCheck(
            Channel channel,
            ReplyWriter writer,
            BooleanSupplier maySend,
            BooleanSupplier isReading) {
        this.channel = channel;
        this.writer = writer;
        this.maySend = maySend;
        this.isReading = isReading;
    }

    void onReadingStopped() {
        if (!doubtful) {
            sentNanos = System.nanoTime();
            doubtful = true;
        }
    }

    void onReplySent(long nowNanos) {
        if (doubtful) {
            sentNanos = nowNanos;
        }
    }

    /** Completes normally when a write may start. Callable from any thread. */
    CompletableFuture<Void> beforeWrite() {
        if (!doubtful || isRecent()) {
            return latest;
        }
        // It fails only if the event loop has ended, which has closed the connection.
        return latest.thenComposeAsync(
                        done -> isRecent() ? latest : run(MAX_AHEAD_BYTES), channel.eventLoop())
                .exceptionally(ended -> null);
    }

    private boolean isRecent() {
        return System.nanoTime() - sentNanos < RECENT_NANOS;
    }

    /**
     * Gets a byte even if writes have used up theirs. A probe then has its bytes again once one of
     * those writes is answered.
     */
    void onInputShutdown() {
        onReadingStopped();
        run(MAX_AHEAD_BYTES + 1);
    }

    private CompletableFuture<Void> run(int maxAheadBytes) {
        if (channel.isActive() && maySend.getAsBoolean() && writer.aheadBytes() < maxAheadBytes) {
            writer.sendAhead();
        }
        long waitMicros = closeIfReset();
        if (waitMicros > 0) {
            CompletableFuture<Void> checked = new CompletableFuture<>();
            latest = checked;
            channel.eventLoop()
                    .schedule(this::closeIfReset, waitMicros, TimeUnit.MICROSECONDS)
                    .addListener(done -> checked.complete(null));
        }
        sentNanos = System.nanoTime();
        doubtful = !isReading.getAsBoolean();
        return latest;
    }

    /** Returns for how many microseconds a reset may still be on its way. */
    private long closeIfReset() {
        if (!channel.isActive() || !(channel instanceof EpollSocketChannel socket)) {
            return 0;
        }
        EpollTcpInfo tcp = socket.tcpInfo();
        if (ClientProbe.isReset(tcp)) {
            channel.close();
            return 0;
        }
        return tcp.unacked() == 0 ? 0 : Math.min(2 * tcp.rtt(), MAX_WAIT_MICROS);
    }
}
