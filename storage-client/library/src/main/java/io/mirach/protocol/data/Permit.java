package io.mirach.protocol.data;

import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A leader's promise that its group admits no other writer for {@link #LASTS_NANOS}, from when it
 * was asked. Its holder knows all later writes, so it may read by {@link ReadPosition}. See {@code
 * docs/internals/permits.md}.
 *
 * @param raftGroup whose indexes count
 * @param floor a replica that has applied this entry has all that others wrote
 * @param leader the data dir that gave it
 * @param followers the other data dirs that may answer
 */
@NullMarked
public record Permit(UUID raftGroup, long floor, UUID leader, List<UUID> followers) {
    /** By its holder's clocks. */
    public static final long LASTS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** By a node's clock, which may run a tenth faster. */
    public static final long SURELY_ENDED_NANOS = LASTS_NANOS + LASTS_NANOS / 10;

    public Permit {
        followers = List.copyOf(followers);
    }

    /**
     * Who asks for a permit, or returns it.
     *
     * @param epoch empty for the reader of a snapshot
     */
    public record Reader(PlacementGroupId placementGroup, VolumeId volume, Optional<Epoch> epoch) {}
}
