package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ExtentRecord;
import java.util.Optional;
import java.util.function.Function;

/**
 * Which of the layers below a head shows each block of one extent. Each layer is looked at once,
 * and only when a block is asked for that no newer one has. Confined to the apply thread.
 */
final class BelowHead {
    private static final int UNKNOWN = 0;
    private static final int HOLE = -1;

    private final LayerChain chain;
    private final Function<LayerId, ExtentRecord> records;
    // By block: the depth in the chain of the layer that has its value.
    private final int[] depths;
    private int nextDepth = 1;

    BelowHead(LayerChain chain, int blocksPerExtent, Function<LayerId, ExtentRecord> records) {
        this.records = records;
        this.chain = chain;
        this.depths = new int[blocksPerExtent];
    }

    boolean isOf(LayerChain other) {
        return chain.equals(other);
    }

    boolean has(LayerId layer) {
        return chain.from(layer).isPresent();
    }

    /** The layer with the value of a block; empty if it is a hole. */
    Optional<LayerId> layerOf(int bit) {
        for (; depths[bit] == UNKNOWN && nextDepth < chain.size(); nextDepth++) {
            ExtentRecord record = records.apply(chain.get(nextDepth));
            note(record.present(), nextDepth);
            note(record.zero(), HOLE);
        }
        return depths[bit] > 0 ? Optional.of(chain.get(depths[bit])) : Optional.empty();
    }

    private void note(Bitmap blocks, int depth) {
        for (int bit = blocks.nextSet(0); bit < depths.length; bit = blocks.nextSet(bit + 1)) {
            if (depths[bit] == UNKNOWN) {
                depths[bit] = depth;
            }
        }
    }
}
