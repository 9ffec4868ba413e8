package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Gear;
import java.util.Set;

/** One sector of a node's disk answers EIO to every read, for good; all others are well. */
interface UnreadableSector extends Fault {
    @Override
    default Set<Gear> gear() {
        return Set.of(Gear.DISK_ERRORS);
    }

    @Override
    default boolean touchesDisk() {
        return true;
    }

    @Override
    default boolean mayLoseReplicas() {
        return true;
    }
}
