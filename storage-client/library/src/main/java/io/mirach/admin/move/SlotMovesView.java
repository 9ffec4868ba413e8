package io.mirach.admin.move;

import java.util.List;

/**
 * The parts of volumes that move between placement groups.
 *
 * @param moving those under way
 * @param poolChanges how many volumes are on their way to another pool, without their clones
 * @param retiringGroups the placement groups that are emptied and then removed
 */
public record SlotMovesView(List<Slots> moving, int poolChanges, List<Integer> retiringGroups) {
    public static final SlotMovesView NONE = new SlotMovesView(List.of(), 0, List.of());

    public SlotMovesView {
        moving = List.copyOf(moving);
        retiringGroups = List.copyOf(retiringGroups);
    }

    /**
     * Some of the 64 slots of a volume and its clones, on their way.
     *
     * @param bytes what they held at the beginning
     */
    public record Slots(
            String volume,
            Reason reason,
            Stage stage,
            int fromGroup,
            int toGroup,
            int slots,
            long bytes,
            long leftBytes) {}

    /** Why slots move. */
    public enum Reason {
        POOL_CHANGE,
        REBALANCE,
        RETIREMENT
    }

    /** How far a move is. */
    public enum Stage {
        COPYING,
        /** The new group takes over. */
        SWITCHING,
        /** The copy that is not needed is deleted, also after a cancellation. */
        CLEANING,
        /** The two copies differed after the switch, so the old one is kept. */
        DIFFERS
    }
}
