package io.mirach.admin.pool;

import io.mirach.model.Layout;
import java.util.List;
import java.util.Optional;

/**
 * The moves that level the disks.
 *
 * @param moving those under way
 * @param waiting how many more are planned
 * @param leftBytes still to be copied by both
 * @param secondsLeft an estimate; empty while it is paused, or nothing is to move
 */
public record LevellingView(
        Layout.Levelling state,
        List<Moving> moving,
        int waiting,
        long leftBytes,
        Optional<Long> secondsLeft) {
    /**
     * A replica on its way.
     *
     * @param fromPath of its disk; empty if that is not known, as is {@code toPath}
     * @param bytes what the replica holds
     */
    public record Moving(
            int placementGroup,
            String fromNode,
            String fromPath,
            String toNode,
            String toPath,
            long bytes,
            long leftBytes) {}

    public LevellingView {
        moving = List.copyOf(moving);
    }
}
