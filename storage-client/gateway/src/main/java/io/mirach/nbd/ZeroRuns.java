package io.mirach.nbd;

import io.mirach.model.Block;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds where the data of a read is zero for so long that saying so is cheaper than sending it.
 * What is not zero is mostly told by its first bytes, so ordinary data costs one look per block.
 */
final class ZeroRuns {
    /** Shorter ones are sent as data, unless nothing else was read. */
    static final int MIN_BYTES = 32 << 10;

    private static final ByteBuffer ZEROES = ByteBuffer.allocateDirect(Block.BYTES);

    /**
     * @param startBytes from the beginning of the data
     */
    record Run(int startBytes, int lengthBytes) {
        int endBytes() {
            return startBytes + lengthBytes;
        }
    }

    private final List<Run> runs = new ArrayList<>(0);
    private final int totalBytes;
    private int runStart;
    private int position;

    private ZeroRuns(int totalBytes) {
        this.totalBytes = totalBytes;
    }

    /** The runs in the readable bytes, ascending. */
    static List<Run> in(ByteBuf data) {
        ZeroRuns found = new ZeroRuns(data.readableBytes());
        if (data.nioBufferCount() == 1) {
            found.scan(data.nioBuffer());
        } else {
            for (ByteBuffer part : data.nioBuffers()) {
                found.scan(part);
            }
        }
        found.endRun();
        return found.runs;
    }

    private void scan(ByteBuffer part) {
        int end = part.limit();
        for (int from = part.position(); from < end; ) {
            int length = Math.min(Block.BYTES, end - from);
            if (!isZero(part, from, length)) {
                endRun();
                runStart = position + length;
            }
            from += length;
            position += length;
        }
    }

    private void endRun() {
        int lengthBytes = position - runStart;
        if (lengthBytes >= MIN_BYTES || (lengthBytes == totalBytes && lengthBytes > 0)) {
            runs.add(new Run(runStart, lengthBytes));
        }
    }

    private static boolean isZero(ByteBuffer part, int from, int length) {
        if (length >= Long.BYTES && part.getLong(from) != 0) {
            return false;
        }
        return part.slice(from, length).mismatch(ZEROES.slice(0, length)) < 0;
    }
}
