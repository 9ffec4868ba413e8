package io.mirach.server.store.read;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.BlockValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What {@link RecentWrites} had of a run of blocks at one moment.
 *
 * @param values of each block; null in the gaps, which RocksDB has
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record RecentRun(LayerId layer, long firstBlock, byte[][] values, long generation) {
    boolean hasGaps() {
        return Arrays.asList(values).contains(null);
    }

    /** Leaves the layers of the gaps only. What the other blocks were before may be damaged. */
    void hide(long[] layers) {
        for (int i = 0; i < values.length; i++) {
            if (values[i] != null) {
                layers[i] = BlockLayers.HOLE;
            }
        }
    }

    /** The whole run, verified. Takes ownership of what was read for the gaps. */
    BlocksRead over(BlocksRead gaps, ByteBufAllocator allocator) {
        try {
            verify();
            long[] present = gaps.present();
            int[] crcs = new int[values.length];
            int count = 0;
            int taken = 0;
            // A further copy of the gaps, which only reads beside the newest writes need.
            ByteBuf data = allocator.directBuffer(values.length * Block.BYTES);
            for (int i = 0; i < values.length; i++) {
                if (values[i] != null) {
                    data.writeBytes(values[i], BlockValue.HEADER_BYTES, Block.BYTES);
                    crcs[count++] = ByteBuffer.wrap(values[i]).getInt(1);
                    present[i >>> 6] |= 1L << i;
                } else if ((present[i >>> 6] & 1L << i) != 0) {
                    data.writeBytes(gaps.data(), Block.BYTES);
                    crcs[count++] = gaps.crcs()[taken++];
                }
            }
            return new BlocksRead(values.length, present, Arrays.copyOf(crcs, count), data);
        } finally {
            gaps.data().release();
        }
    }

    private void verify() {
        for (int i = 0; i < values.length; i++) {
            if (values[i] != null && !BlockValue.isIntact(values[i])) {
                throw new DamagedBlockException(layer, firstBlock + i, "fails its checksum");
            }
        }
    }
}
