package io.mirach.server.metadata;

import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The records of {@link SlotMoves}, from level 6 on:
 *
 * <pre>
 * moves-begun  move/VOLUME  pool-change/VOLUME  interrupted-move/VOLUME  retirement
 * </pre>
 */
@NullMarked
final class MoveRecords {
    private static final String BEGUN = "moves-begun";
    private static final String MOVE = "move";
    private static final String POOL_CHANGE = "pool-change";
    private static final String INTERRUPTED = "interrupted-move";
    private static final String RETIREMENT = "retirement";

    private MoveRecords() {}

    static void between(SlotMoves from, SlotMoves to, MetaRecords.Changes changes) {
        if (from.begun() != to.begun()) {
            changes.put(BEGUN, to.begun());
        }
        if (!from.retirement().equals(to.retirement())) {
            changes.put(RETIREMENT, to.retirement());
        }
        changes.between(MOVE, from.underWay(), to.underWay());
        changes.between(POOL_CHANGE, from.poolChanges(), to.poolChanges());
        changes.between(INTERRUPTED, from.interrupted(), to.interrupted());
    }

    /** Empty if the record is of another kind. */
    static Optional<SlotMoves> with(SlotMoves moves, String kind, byte[] value) {
        return Optional.ofNullable(
                switch (kind) {
                    case BEGUN ->
                            new SlotMoves(
                                    MetaRecords.read(value, Boolean.class),
                                    moves.underWay(),
                                    moves.poolChanges(),
                                    moves.interrupted(),
                                    moves.retirement());
                    case MOVE -> moves.with(MetaRecords.read(value, SlotMove.class));
                    case POOL_CHANGE -> moves.with(MetaRecords.read(value, PoolChange.class));
                    case INTERRUPTED -> {
                        SlotMoves.Interrupted one =
                                MetaRecords.read(value, SlotMoves.Interrupted.class);
                        yield moves.withInterrupted(moves.interrupted().plus(one.volume(), one));
                    }
                    case RETIREMENT -> moves.with(MetaRecords.read(value, Retirement.class));
                    default -> null;
                });
    }
}
