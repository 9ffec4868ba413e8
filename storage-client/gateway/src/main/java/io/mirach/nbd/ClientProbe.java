package io.mirach.nbd;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import io.netty.channel.socket.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Finds out once whether a client still holds its connection open. The input cannot tell: its end
 * waits behind all that is unread, on TCP even at the client's host. NBD has no ping either. But
 * all replies begin alike, so the first bytes of the next one can go ahead of it. A closed unix
 * socket refuses them, and a closed TCP socket answers with a reset instead of an acknowledgement.
 */
// Confined to the session's event loop.
final class ClientProbe {
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    // The coarsest step of the times in tcp_info.
    private static final long TICK_MS = 10;

    // From linux/tcp_states.h.
    private static final int TCP_ESTABLISHED = 1;
    private static final int TCP_CLOSE_WAIT = 8;

    private final Channel channel;
    private final ReplyWriter writer;
    private final BooleanSupplier owesReply;
    private final CompletableFuture<Void> outcome = new CompletableFuture<>();
    private long begunNanos = System.nanoTime();
    private long pauseNanos;
    private int sentBytes;
    // Null until a byte is sent.
    private ChannelFuture lastByte;

    /**
     * @param owesReply whether a request is unanswered; without one, nothing is left to ask about
     */
    ClientProbe(Channel channel, ReplyWriter writer, BooleanSupplier owesReply) {
        this.channel = channel;
        this.writer = writer;
        this.owesReply = owesReply;
        this.pauseNanos =
                channel instanceof EpollSocketChannel ? FIRST_PAUSE_NANOS : MAX_PAUSE_NANOS;
    }

    void start() {
        // Not at once: the session may be in the middle of a request or a reply.
        channel.eventLoop().execute(this::look);
    }

    /** Only bytes that are sent from now on count. */
    void restart() {
        begunNanos = System.nanoTime();
        sentBytes = 0;
    }

    /** See {@link ClientPresence#confirm}. */
    CompletableFuture<Void> outcome() {
        return outcome;
    }

    /** Whether it is the client's turn. */
    boolean awaitsClient() {
        return sentBytes > 0;
    }

    /** Whether its byte waits behind replies that the client leaves unread. */
    boolean isStuck() {
        return lastByte != null && !lastByte.isDone();
    }

    void onInactive() {
        outcome.completeExceptionally(
                new MirachException(ErrorCode.NOT_ATTACHED, "the client has left"));
    }

    private void look() {
        if (!channel.isActive()) {
            onInactive();
        } else if (!owesReply.getAsBoolean() || hasArrived() || (sendByte() && hasArrived())) {
            outcome.complete(null);
        } else {
            channel.eventLoop().schedule(this::look, pauseNanos, TimeUnit.NANOSECONDS);
            pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
        }
    }

    /** One at each look: Linux delays its acknowledgement of one small segment, but not of two. */
    private boolean sendByte() {
        if (!writer.canSendAhead() || (sentBytes > 0 && !lastByte.isSuccess())) {
            return false;
        }
        // Counted first: sending may free memory for a write, which restarts this probe.
        sentBytes++;
        lastByte = writer.sendAhead();
        return true;
    }

    private boolean hasArrived() {
        if (sentBytes == 0 || !lastByte.isSuccess() || !channel.isActive()) {
            return false;
        }
        if (channel instanceof EpollSocketChannel tcp) {
            return isAcknowledged(tcp.tcpInfo());
        }
        // NIO shows no acknowledgements. There the reset fails a second byte, a pause later.
        return !(channel instanceof SocketChannel) || sentBytes > 1;
    }

    private boolean isAcknowledged(EpollTcpInfo tcp) {
        if (isReset(tcp)) {
            channel.close();
            return false;
        }
        // Bytes that wait for the client's window do not count as unacknowledged.
        long sinceMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos);
        return tcp.unacked() == 0 && tcp.lastDataSent() <= sinceMs + TICK_MS;
    }

    static boolean isReset(EpollTcpInfo tcp) {
        return tcp.state() != TCP_ESTABLISHED && tcp.state() != TCP_CLOSE_WAIT;
    }
}
