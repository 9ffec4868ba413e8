package io.mirach.server.admin.pool;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.StatusView;
import io.mirach.admin.move.SlotMovesView;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveChanges;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.move.MoveNotes;
import java.util.List;
import java.util.Optional;

/** How far moves are, by one state of the metadata group. Any thread. */
public record MoveReport(MetaState state, MoveNotes notes) {
    // The first part begins within a plan or two.
    private static final long START_MS = 5_000;
    private static final String TURN =
            "the next part needs healthy placement groups whose disks have space and no other move";

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    /** The moves between placement groups. */
    public SlotMovesView slots() {
        SlotMoves moves = state.moves();
        return new SlotMovesView(
                moves.underWay().values().stream().map(this::view).toList(),
                moves.poolChanges().size(),
                moves.retirement().groups().stream().map(PlacementGroupId::value).toList());
    }

    /** A warning for each move that keeps its old copy. */
    public List<StatusView.Reason> reasons() {
        return state.moves().underWay().values().stream()
                .filter(move -> move.phase() == SlotMove.Phase.DIFFERS)
                .map(this::view)
                .map(
                        move ->
                                new StatusView.Reason(
                                        StatusView.Health.WARN,
                                        "MOVE_DIFFERS",
                                        "a part of volume %s moved from pg%s to pg%s, and the new copy differed from the old one. The volume uses the new copy, so check its data and that of its snapshots and clones"
                                                .formatted(
                                                        move.volume(),
                                                        move.fromGroup(),
                                                        move.toGroup()),
                                        "mirach volume move " + move.volume() + " --discard-old",
                                        List.of()))
                .toList();
    }

    private SlotMovesView.Slots view(SlotMove move) {
        List<Volume> family = SlotMoves.family(image(), move.root());
        // Commands take any volume of the family, but none that is deleted.
        Volume named = family.stream().filter(Volume::exists).findFirst().orElse(family.get(0));
        SlotMovesView.Reason reason =
                switch (move.reason()) {
                    case POOL_CHANGE -> SlotMovesView.Reason.POOL_CHANGE;
                    case REBALANCE -> SlotMovesView.Reason.REBALANCE;
                    case RETIREMENT -> SlotMovesView.Reason.RETIREMENT;
                };
        SlotMovesView.Stage stage =
                switch (move.phase()) {
                    case JOINING, COPYING -> SlotMovesView.Stage.COPYING;
                    case DECIDED -> SlotMovesView.Stage.SWITCHING;
                    case CONFIRMING, ENDING, STOPPING -> SlotMovesView.Stage.CLEANING;
                    case DIFFERS -> SlotMovesView.Stage.DIFFERS;
                };
        return new SlotMovesView.Slots(
                named.name(),
                reason,
                stage,
                move.source().value(),
                move.target().value(),
                Long.bitCount(move.slotBits()),
                move.bytes(),
                move.phase().canBeCancelled() ? move.bytes() - notes.copiedBytes(move) : 0);
    }

    /**
     * A volume's way to another pool.
     *
     * @param tenant who learns nothing of other projects' volumes
     */
    VolumeMoveView of(Volume volume, Optional<String> tenant, long nowMs) {
        ClusterImage image = image();
        PoolChange change = state.moves().poolChangeOf(image, volume).orElse(null);
        if (change == null) {
            String pool = image.poolOf(volume);
            return new VolumeMoveView(
                    volume.id().value(),
                    volume.name(),
                    pool,
                    pool,
                    VolumeMoveView.State.DONE,
                    1,
                    0,
                    0,
                    0,
                    0,
                    Optional.of(0L),
                    Optional.empty());
        }
        int moved = Math.max(0, change.slots() - Long.bitCount(change.bitsLeft(image)));
        Optional<SlotMove> running =
                Optional.ofNullable(state.moves().underWay().get(change.volume()));
        double copying =
                running.filter(
                                move ->
                                        move.reason() == SlotMove.Reason.POOL_CHANGE
                                                && move.phase().canBeCancelled())
                        .map(
                                move ->
                                        (double) Long.bitCount(move.slotBits())
                                                * notes.copiedBytes(move)
                                                / Math.max(1, move.bytes()))
                        .orElse(0.0);
        double done = Math.min(1, (moved + copying) / Math.max(1, change.slots()));
        List<Volume> family = SlotMoves.family(image, change.volume());
        int seen =
                (int)
                        family.stream()
                                .filter(each -> tenant.map(each.project()::equals).orElse(true))
                                .count();
        long bytes = seen == family.size() ? change.bytes() : 0;
        long sinceMs = Math.max(0, nowMs - change.orderedAtMs());
        Optional<String> stop = stop(change, running);
        Optional<Long> secondsLeft =
                done == 0 || stop.isPresent()
                        ? Optional.empty()
                        : Optional.of((long) Math.ceil(sinceMs / 1000.0 * (1 - done) / done));
        return new VolumeMoveView(
                volume.id().value(),
                volume.name(),
                change.from(),
                change.to(),
                change.returns() ? VolumeMoveView.State.RETURNING : VolumeMoveView.State.MOVING,
                seen,
                change.slots(),
                moved,
                bytes,
                (long) (done * bytes),
                secondsLeft,
                stop.or(
                        () ->
                                Optional.of(TURN)
                                        .filter(why -> running.isEmpty() && sinceMs > START_MS)));
    }

    /** What keeps it from going on. */
    private Optional<String> stop(PoolChange change, Optional<SlotMove> running) {
        if (running.isPresent()) {
            return running.filter(move -> move.phase() == SlotMove.Phase.DIFFERS)
                    .map(move -> "a copy differed from its original; see 'mirach status'");
        }
        if (Layout.of(image()).levelling() != Layout.Levelling.ON) {
            return Optional.of("rebalancing is paused");
        }
        return notes.setback(change.volume())
                .or(
                        () ->
                                MoveChanges.obstacle(
                                        state,
                                        RecoveryHold.of(state),
                                        requireNonNull(image().volumes().get(change.volume()))));
    }
}
