package io.mirach.server.store.read;

import io.mirach.model.Block;
import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.SegmentGoneException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.segment.PlacedRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A read whose blocks are found, and have come as far as they are in memory. It ends with {@link
 * #finish} or {@link #discard}. For one thread at a time.
 */
public final class PendingRead {
    private final CachedBlocks cached;
    private final BlocksRead result;
    private final List<PlacedBlock> missing = new ArrayList<>();
    private final PlacedRead fromDisk;

    PendingRead(
            BlockLookup found,
            CachedBlocks cached,
            KeptSegments segments,
            ByteBufAllocator allocator) {
        this.cached = cached;
        this.result = allocate(found, allocator);
        int k = 0;
        for (int i = 0; i < result.blockCount(); i++) {
            LoggedBlock place = found.places[i];
            byte[] value = found.values[i];
            int index = k * Block.BYTES;
            if (place != null) {
                result.crcs()[k++] = place.crc();
                if (!cached.get(
                        found.layer(i).value(), found.block(i), place, result.data(), index)) {
                    missing.add(new PlacedBlock(found.layer(i), found.block(i), place, index));
                }
            } else if (value != null) {
                result.crcs()[k++] = ByteBuffer.wrap(value).getInt(1);
                result.data().setBytes(index, value, BlockValue.HEADER_BYTES, Block.BYTES);
            }
        }
        this.fromDisk = new PlacedRead(segments, missing, result.data());
    }

    private static BlocksRead allocate(BlockLookup found, ByteBufAllocator allocator) {
        BlocksRead holes = BlocksRead.holes(found.run.blockCount());
        long[] present = holes.present();
        int count = 0;
        for (int i = 0; i < holes.blockCount(); i++) {
            if (found.places[i] != null || found.values[i] != null) {
                present[i >>> 6] |= 1L << i;
                count++;
            }
        }
        if (count == 0) {
            return holes;
        }
        ByteBuf data = allocator.directBuffer(count * Block.BYTES).writerIndex(count * Block.BYTES);
        return new BlocksRead(holes.blockCount(), present, new int[count], data);
    }

    long missingBytes() {
        return (long) missing.size() * Block.BYTES;
    }

    /** The blocks that were not in memory. */
    public PlacedRead fromDisk() {
        return fromDisk;
    }

    public void discard() {
        result.data().release();
    }

    /**
     * Verifies the blocks. Reads those that have not arrived, and blocks only then.
     *
     * @throws DamagedBlockException if one is not intact
     * @throws SegmentGoneException if they have to be looked up again
     */
    public BlocksRead finish() {
        try {
            fromDisk.finish();
        } catch (RuntimeException e) {
            discard();
            throw e;
        }
        for (PlacedBlock each : missing) {
            cached.offer(
                    each.layer().value(), each.block(), each.place(), result.data(), each.index());
        }
        return result;
    }
}
