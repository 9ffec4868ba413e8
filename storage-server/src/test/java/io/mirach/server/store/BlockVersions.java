package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.read.BlocksRead;
import io.mirach.server.store.read.PendingRead;
import io.netty.buffer.ByteBufAllocator;
import java.util.BitSet;
import java.util.Optional;

/** For tests whose blocks begin with a number. */
public final class BlockVersions {
    private BlockVersions() {}

    /** The number of each block; 0 for a hole. Takes ownership of the data. */
    public static int[] of(BlocksRead read) {
        try {
            BitSet present = BitSet.valueOf(read.present());
            int[] versions = new int[read.blockCount()];
            present.stream()
                    .forEach(i -> versions[i] = read.data().readSlice(Block.BYTES).readInt());
            return versions;
        } finally {
            read.data().release();
        }
    }

    /** Empty unless places and data are in memory. */
    public static Optional<int[]> inMemory(ChunkStore store, BlockRun run) {
        PendingRead read = store.reader().tryBegin(run, ByteBufAllocator.DEFAULT);
        if (read != null && !read.fromDisk().hasArrived()) {
            read.discard();
            return Optional.empty();
        }
        return Optional.ofNullable(read).map(whole -> of(whole.finish()));
    }
}
