package io.mirach.protocol.data;

import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.util.Optional;

/**
 * What a request about blocks is for, as far as rights go.
 *
 * @param epoch 0 for none
 * @param base the snapshot that a block status compares with; 0 for none
 */
public record BlockUse(long volume, long epoch, long base) {
    // All of them begin with format, placement group, volume and epoch.
    private static final int VOLUME_AT = 1 + Integer.BYTES;
    private static final int EPOCH_AT = VOLUME_AT + Long.BYTES;

    public static boolean isOf(Opcode opcode) {
        return opcode == Opcode.WRITE
                || opcode == Opcode.ZERO
                || opcode == Opcode.READ
                || opcode == Opcode.BLOCK_STATUS
                || opcode == Opcode.GET_PERMIT
                || opcode == Opcode.RETURN_PERMIT;
    }

    /** The placement group of a request that {@link #of} accepts. Borrows the body likewise. */
    public static int groupOf(ByteBuf body) {
        return body.getInt(body.readerIndex() + 1);
    }

    /** Borrows the body, and moves no index. Empty if it is too short. */
    public static Optional<BlockUse> of(Opcode opcode, ByteBuf body) {
        if (!body.isReadable(EPOCH_AT + Long.BYTES)) {
            return Optional.empty();
        }
        int start = body.readerIndex();
        boolean hasBase =
                opcode == Opcode.BLOCK_STATUS
                        && body.isReadable(BlockStatusRequestCodec.BYTES + Long.BYTES)
                        && BlockStatusRequestCodec.hasBase(body);
        return Optional.of(
                new BlockUse(
                        body.getLong(start + VOLUME_AT),
                        body.getLong(start + EPOCH_AT),
                        hasBase ? body.getLong(start + BlockStatusRequestCodec.BYTES) : 0));
    }
}
