package io.mirach.server.probation;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * A probe and its answer, the same on both networks: a u32 length, a {@link JsonBody} of that
 * length, and padding. The answer is as long as the probe.
 */
final class ProbeMessages {
    /** More than a jumbo frame. */
    static final int SMALL_BYTES = 10_000;

    /** Takes 20 ms there and back at 100 Mbit/s. */
    static final int LARGE_BYTES = 128 << 10;

    private static final int MAX_JSON_BYTES = 1 << 20;

    /**
     * @param from the prober's node, unless it passes on a complaint
     * @param verdicts what it holds against that data dir's node
     * @param doubts whether its last probes of that dir were slow
     */
    record Probe(String from, UUID dataDir, List<Finding> verdicts, boolean doubts) {}

    /**
     * @param run random, drawn when the data dir is opened
     * @param ageMs since then
     * @param catchingUp see {@link ServingDir#isCatchingUp}
     * @param findings that count against it
     * @param doubted whether a prober doubts it, so that the others look closely too
     * @param bytesPerSecond that its node moves for clients
     */
    record Answer(
            long run,
            long ageMs,
            boolean catchingUp,
            List<Finding> findings,
            boolean doubted,
            long bytesPerSecond) {}

    private ProbeMessages() {}

    static byte[] encode(Object message, int leastBytes) {
        ByteBuf json = JsonBody.encode(message, ByteBufAllocator.DEFAULT);
        try {
            int length = json.readableBytes();
            byte[] padded = new byte[Math.max(leastBytes, Integer.BYTES + length)];
            ByteBuffer.wrap(padded).putInt(length);
            json.readBytes(padded, Integer.BYTES, length);
            return padded;
        } finally {
            json.release();
        }
    }

    /** Fails with MALFORMED. */
    static <T> T decode(byte[] message, Class<T> type) {
        int length = message.length < Integer.BYTES ? -1 : ByteBuffer.wrap(message).getInt();
        if (length < 0 || length > message.length - Integer.BYTES) {
            throw new MirachException(ErrorCode.MALFORMED, "a probe is shorter than it says");
        }
        ByteBuf json = Unpooled.wrappedBuffer(message, Integer.BYTES, length);
        if (JsonBody.unpackedBytes(json) > MAX_JSON_BYTES) {
            throw new MirachException(ErrorCode.MALFORMED, "a probe says too much");
        }
        return JsonBody.decode(json, type);
    }
}
