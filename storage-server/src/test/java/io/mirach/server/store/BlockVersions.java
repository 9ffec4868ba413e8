package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.server.store.read.BlocksRead;
import java.util.BitSet;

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
}
