package io.mirach.raft.ratis.peer;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds what one connection has sent and its peer has not read, to a quarter of a second. The
 * heartbeats and votes of all groups queue behind it, and the sockets alone would hold seconds for
 * a peer that lacks CPU or bandwidth. Not thread-safe.
 */
@NullMarked
final class UnreadBytes {
    // Also the least limit: so a connection without room always waits for a mark.
    private static final long MARK_BYTES = 512 << 10;
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /**
     * A request that the peer answers as soon as it reads it.
     *
     * @param aheadBytes what was unread before it
     */
    record Mark(long sentBytes, long aheadBytes, long sentNanos) {}

    private long sentBytes;
    private long markedBytes;
    private long readBytes;
    private long limitBytes = 4 * MARK_BYTES;

    boolean hasRoom() {
        return sentBytes - readBytes < limitBytes;
    }

    /** Returns the mark that has to follow these bytes, if any. */
    Optional<Mark> sent(int bytes, long nowNanos) {
        sentBytes += bytes;
        if (sentBytes - markedBytes < MARK_BYTES) {
            return Optional.empty();
        }
        markedBytes = sentBytes;
        return Optional.of(new Mark(sentBytes, sentBytes - readBytes, nowNanos));
    }

    /** The limit falls at once, and at most doubles in a round trip. */
    void answered(Mark mark, long nowNanos) {
        double tookNanos = Math.max(1.0, (double) (nowNanos - mark.sentNanos()));
        long inTimeBytes = (long) (mark.aheadBytes() * (QUEUE_NANOS / tookNanos));
        // Marks overtake each other if a write lets another user send.
        long newBytes = Math.max(0, mark.sentBytes() - readBytes);
        limitBytes = Math.max(MARK_BYTES, Math.min(limitBytes + newBytes, inTimeBytes));
        readBytes += newBytes;
    }
}
