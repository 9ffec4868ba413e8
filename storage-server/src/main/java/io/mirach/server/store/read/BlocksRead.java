package io.mirach.server.store.read;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * The blocks of a run that are not holes, as read and verified.
 *
 * @param present one bit per block of the run, bit 0 of word 0 first; a clear bit is a hole
 * @param crcs CRC32C of each present block, in order
 * @param data the present blocks, in order, 4096 bytes each; owned by whoever holds this
 */
public record BlocksRead(int blockCount, long[] present, int[] crcs, ByteBuf data) {
    static BlocksRead holes(int blockCount) {
        return new BlocksRead(
                blockCount,
                new long[(blockCount + Long.SIZE - 1) / Long.SIZE],
                new int[0],
                Unpooled.EMPTY_BUFFER);
    }
}
