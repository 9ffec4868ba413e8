package io.mirach.server.store.segment;

import io.mirach.model.LayerId;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** What cleaning and defragmenting need of their store. On the reclaimer's thread. */
@NullMarked
public interface Mover {
    /**
     * Stores blocks elsewhere, but for those that are something else by then. Blocks.
     *
     * @param outputs the blocks of each new segment, in the order in which they are to lie there
     * @return the blocks that stay since they are damaged; these are reported for repair
     */
    List<PlacedBlock> move(List<List<PlacedBlock>> outputs);

    boolean isSealed(LayerId layer);

    /** Runs a short task while no batch is under way. */
    <T> T betweenBatches(Supplier<T> task);
}
