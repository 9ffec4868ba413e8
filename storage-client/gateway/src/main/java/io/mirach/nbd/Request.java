package io.mirach.nbd;

import io.mirach.serving.Reservation;
import io.netty.buffer.ByteBuf;

/** A transmission request from its header to its reply. */
// Confined to the session's event loop, except that the outcome is set by whoever completes the
// volume's future, before the request goes through FinishedRequests.
final class Request extends Reservation {
    final long cookie;
    final int type;
    final int flags;
    final long offsetBytes;

    /** Of the payload, or of the range; negative if it is beyond 63 bits. */
    final long lengthBytes;

    /** Whether as many bytes follow the header. */
    final boolean hasPayload;

    /** The reply's payload; owned by this until the reply is written. */
    ByteBuf replyData;

    /** Null if the volume did as asked. */
    Throwable failure;

    /** Links finished requests. */
    Request next;

    Request(
            long cookie,
            int type,
            int flags,
            long offsetBytes,
            long lengthBytes,
            boolean hasPayload) {
        this.cookie = cookie;
        this.type = type;
        this.flags = flags;
        this.offsetBytes = offsetBytes;
        this.lengthBytes = lengthBytes;
        this.hasPayload = hasPayload;
    }

    boolean has(int flag) {
        return (flags & flag) != 0;
    }

    /** Whether its payload is not longer than clients are told to keep to. */
    boolean hasOrdinaryPayload() {
        return lengthBytes >= 0 && lengthBytes <= NbdProtocol.MAX_PAYLOAD_BYTES;
    }

    /** Whether it runs in steps, and so may take minutes. */
    boolean isLong() {
        return (type == NbdProtocol.CMD_TRIM || type == NbdProtocol.CMD_WRITE_ZEROES)
                && lengthBytes > NbdProtocol.MAX_PAYLOAD_BYTES;
    }

    /**
     * For its payload, that of its reply, or its parts.
     *
     * @param contexts how many a BLOCK_STATUS is answered for
     */
    long memoryBytes(int contexts) {
        return switch (type) {
            case NbdProtocol.CMD_READ, NbdProtocol.CMD_WRITE -> lengthBytes;
            case NbdProtocol.CMD_BLOCK_STATUS ->
                    BlockStatus.maxReplyBytes(lengthBytes, contexts)
                            + contexts * bytesForRange(lengthBytes);
            case NbdProtocol.CMD_TRIM, NbdProtocol.CMD_WRITE_ZEROES -> bytesForRange(lengthBytes);
            case NbdProtocol.CMD_CACHE -> Math.min(lengthBytes, Prefetch.STEP_BYTES);
            default -> 0;
        };
    }

    /** Offset and length are unsigned on the wire; nothing here may wrap. */
    boolean liesWithin(long sizeBytes) {
        return offsetBytes >= 0
                && lengthBytes >= 0
                && offsetBytes <= sizeBytes
                && lengthBytes <= sizeBytes - offsetBytes;
    }

    @Override
    public String toString() {
        return "command "
                + type
                + " at "
                + Long.toUnsignedString(offsetBytes)
                + " + "
                + Long.toUnsignedString(lengthBytes);
    }
}
