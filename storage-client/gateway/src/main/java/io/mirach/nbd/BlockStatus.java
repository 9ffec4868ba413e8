package io.mirach.nbd;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;

/** The reply to a BLOCK_STATUS: one chunk for each metadata context. */
final class BlockStatus {
    /** Over all contexts; a reply has at most twice as many descriptors, and one more for each. */
    static final int MAX_RUNS = 16 << 10;

    /** Of the longer form, which extended headers bring. */
    private static final int CHUNK_BYTES = HeaderStyle.EXTENDED.chunkHeaderBytes() + 8;

    private static final int DESCRIPTOR_BYTES = 16;

    private final ByteBuf out;
    private final boolean extended;
    private final int maxDescriptors;
    private int descriptors;
    private long runBytes;
    private int runState;

    private BlockStatus(ByteBuf out, boolean extended, int maxDescriptors) {
        this.out = out;
        this.extended = extended;
        this.maxDescriptors = maxDescriptors;
    }

    /** How many runs each of so many contexts may tell. */
    static int maxRuns(int contexts) {
        return Math.max(1, MAX_RUNS / contexts);
    }

    /** The most bytes that a reply for so long a range takes. */
    static int maxReplyBytes(long lengthBytes, int contexts) {
        long runs = Math.min(maxRuns(contexts), lengthBytes / (2 * Block.BYTES) + 1);
        return (int) (contexts * (CHUNK_BYTES + DESCRIPTOR_BYTES * (2 * runs + 1)));
    }

    /**
     * Appends what one context says, as a chunk. The descriptors cover the range or a part of it
     * from its start. Runs are of whole blocks; the range may begin and end within one.
     *
     * @param contextId under which the context was announced
     * @param last whether no other chunk follows
     */
    static void encode(
            HeaderStyle style,
            Request request,
            int contextId,
            MetaContext.Status told,
            boolean last,
            ByteBuf out) {
        long startBytes = request.offsetBytes;
        long endBytes =
                Math.min(startBytes + request.lengthBytes, told.coveredEndBlock() << Block.SHIFT);
        if (endBytes <= startBytes) {
            throw new MirachException(ErrorCode.INTERNAL, "status covers nothing of the range");
        }
        boolean extended = style == HeaderStyle.EXTENDED;
        int chunkType =
                extended
                        ? NbdProtocol.REPLY_TYPE_BLOCK_STATUS_EXT
                        : NbdProtocol.REPLY_TYPE_BLOCK_STATUS;
        int headerIndex = out.writerIndex();
        style.writeChunkHeader(out, request, last, chunkType, 0).writeInt(contextId);
        int countIndex = out.writerIndex();
        if (extended) {
            out.writeInt(0);
        }
        int maxDescriptors = request.has(NbdProtocol.CMD_FLAG_REQ_ONE) ? 1 : Integer.MAX_VALUE;
        BlockStatus status = new BlockStatus(out, extended, maxDescriptors);
        long position = startBytes;
        for (MetaContext.Run run : told.runs()) {
            long runStart = clamp(run.blocks().firstBlock() << Block.SHIFT, position, endBytes);
            long runEnd = clamp(run.blocks().endBlock() << Block.SHIFT, position, endBytes);
            status.add(told.stateElsewhere(), runStart - position);
            status.add(run.state(), runEnd - runStart);
            position = runEnd;
        }
        status.add(told.stateElsewhere(), endBytes - position);
        status.endRun();
        if (extended) {
            out.setInt(countIndex, status.descriptors);
        }
        style.setPayloadBytes(out, headerIndex);
    }

    private static long clamp(long value, long low, long high) {
        return Math.max(low, Math.min(high, value));
    }

    private void add(int state, long lengthBytes) {
        if (lengthBytes == 0) {
            return;
        }
        // Runs may touch, at extent boundaries for one; clients like one descriptor better.
        if (state != runState) {
            endRun();
            runState = state;
        }
        runBytes += lengthBytes;
    }

    private void endRun() {
        if (runBytes > 0 && descriptors < maxDescriptors) {
            if (extended) {
                out.writeLong(runBytes).writeLong(runState);
            } else {
                out.writeInt((int) runBytes).writeInt(runState);
            }
            descriptors++;
        }
        runBytes = 0;
    }
}
