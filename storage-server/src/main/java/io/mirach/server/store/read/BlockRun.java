package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import java.util.List;

/**
 * What one read asks for: blocks in a row within one extent.
 *
 * @param chain the layer to read and its older ones, newest first
 */
public record BlockRun(List<LayerId> chain, int blocksPerExtent, long firstBlock, int blockCount) {
    public BlockRun {
        if (blockCount <= 0
                || firstBlock / blocksPerExtent
                        != (firstBlock + blockCount - 1) / blocksPerExtent) {
            throw new IllegalArgumentException(
                    "read of " + blockCount + " blocks at " + firstBlock + " leaves an extent");
        }
    }
}
