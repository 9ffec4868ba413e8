package io.mirach.server.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection whose peer takes no replies: it must not hold the node's memory. Confined to
 * the channel's event loop.
 */
final class StalledReplies {
    private static final Logger LOG = LoggerFactory.getLogger(StalledReplies.class);

    private final Channel channel;
    private final Duration timeout;
    // Of replies, since the connection was made.
    private long enqueuedBytes;
    private long sentBytesSeen;
    private boolean watchingPeer;

    StalledReplies(Channel channel, Duration timeout) {
        this.channel = channel;
        this.timeout = timeout;
    }

    void enqueued(long bytes) {
        enqueuedBytes += bytes;
    }

    void watch(String peer) {
        if (watchingPeer || pendingBytes() == 0) {
            return;
        }
        watchingPeer = true;
        sentBytesSeen = enqueuedBytes - pendingBytes();
        channel.eventLoop()
                .schedule(() -> closeIfStalled(peer), timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void closeIfStalled(String peer) {
        watchingPeer = false;
        long pending = pendingBytes();
        if (pending > 0 && enqueuedBytes - pending <= sentBytesSeen) {
            LOG.warn(
                    "closing {} {}: it took none of {} bytes for {} s",
                    channel.remoteAddress(),
                    peer,
                    pending,
                    timeout.toSeconds());
            channel.close();
            return;
        }
        watch(peer);
    }

    /** Written and not taken by the socket; with the frames' headers, so rather too many. */
    private long pendingBytes() {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        return buffer == null ? 0 : buffer.totalPendingWriteBytes();
    }
}
