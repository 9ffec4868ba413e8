package io.mirach.server.metadata;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.pcollections.PMap;

/**
 * The phases of moves. Each change raises the map's version, since that names moves and orders
 * them. Pure.
 */
@NullMarked
public final class MoveChanges {
    private MoveChanges() {}

    static MetaTransition to(MetaState state, ClusterImage image, SlotMoves moves) {
        return MetaTransition.to(
                state.with(moves), image.at(Math.max(image.version(), state.version() + 1)));
    }

    /** Why no move of this family can begin now. */
    public static Optional<String> obstacle(MetaState state, RecoveryHold hold, Volume root) {
        ClusterImage image = state.image().orElseThrow();
        if (root.origin().isPresent()) {
            return Optional.of("it is still being flattened");
        }
        if (state.moves().underWay().containsKey(root.id())) {
            return Optional.of("some of its slots are moving");
        }
        for (Volume volume : SlotMoves.family(image, root.id())) {
            if (hold.covers(volume)) {
                return Optional.of("a recovery is not finished");
            }
            if (volume.origin().filter(Origin::flattens).isPresent()) {
                return Optional.of("a clone is being flattened");
            }
            // Orders for these may be on their way, and would reach only one of the two groups.
            if (volume.state() != Volume.State.AVAILABLE
                    || volume.isShrinking()
                    || !image.unneededSnapshots(volume).isEmpty()) {
                return Optional.of("it or a clone is being changed");
            }
        }
        return Optional.empty();
    }

    /** Why a move that is not decided has to be given up. */
    public static Optional<String> objection(MetaState state, SlotMove move) {
        ClusterImage image = state.image().orElseThrow();
        List<Volume> family = SlotMoves.family(image, move.root());
        if (family.get(0).state() == Volume.State.DELETING
                || family.stream().anyMatch(Volume::isShrinking)) {
            return Optional.of("a volume is being deleted or shrunk");
        }
        if (state.moves().retirement().groups().contains(move.target())) {
            return Optional.of(move.target() + " is being retired");
        }
        Optional<PoolChange> change =
                Optional.ofNullable(state.moves().poolChanges().get(move.root()));
        String pool = requireNonNull(image.placementGroups().get(move.target())).poolName();
        if (!pool.equals(change.map(PoolChange::to).orElseGet(() -> image.poolOf(family.get(0))))) {
            return Optional.of("the volume is not to be in pool " + pool);
        }
        long left = change.map(each -> each.bitsLeft(image)).orElse(0L);
        return (left & move.slotBits() & 1) != 0 && left != move.slotBits()
                ? Optional.of("slot 0 changes its pool last")
                : Optional.empty();
    }

    static MetaTransition begin(MetaState state, ClusterImage image, MoveCommand.BeginMove order) {
        Volume root = image.volumes().get(order.root());
        if (root == null) {
            return VolumeChanges.noSuchVolume(state, order.root());
        }
        RecoveryHold hold = RecoveryHold.of(state);
        for (PlacementGroupId id : List.of(order.source(), order.target())) {
            PlacementGroup group = image.placementGroups().get(id);
            if (group == null
                    || group.state() != PlacementGroup.State.ACTIVE
                    || hold.covers(id)
                    || state.moves().busyGroups().contains(id)) {
                return conflict(state, id + " cannot take part in a move now");
            }
        }
        if (order.source().equals(order.target())
                || order.slotBits() == 0
                || (order.slotBits() & ~SlotBits.in(root, order.source())) != 0) {
            return conflict(state, "those slots are not in " + order.source());
        }
        long id = image.version() + 1;
        SlotMove move =
                new SlotMove(
                        id,
                        root.id(),
                        order.source(),
                        order.target(),
                        order.slotBits(),
                        order.reason(),
                        requireNonNull(image.placementGroups().get(order.source())).raftGroupId(),
                        state.counters().nextVolume(),
                        order.bytes(),
                        SlotMove.Phase.JOINING,
                        id);
        return obstacle(state, hold, root)
                .or(() -> objection(state, move))
                .map(why -> conflict(state, root.id() + " cannot move now: " + why))
                .orElseGet(
                        () ->
                                MetaTransition.to(
                                        state.with(state.moves().with(move)),
                                        image.at(id),
                                        state.counters(),
                                        id));
    }

    static MetaTransition advance(
            MetaState state, ClusterImage image, MoveCommand.AdvanceMove order) {
        SlotMove move = state.moves().underWay().get(order.root());
        if (move == null || move.id() != order.move() || move.phase() != order.from()) {
            return conflict(state, "move " + order.move() + " has gone on meanwhile");
        }
        Optional<String> objection =
                order.to()
                        .filter(SlotMove.Phase.DECIDED::equals)
                        .flatMap(decided -> objection(state, move));
        if (objection.isPresent()) {
            return conflict(state, objection.get());
        }
        ClusterImage next =
                order.givesSlotsTo().map(owner -> withSlotsIn(owner, image, move)).orElse(image);
        return to(
                state,
                next,
                order.to()
                        .map(phase -> state.moves().with(move.in(phase, image.version() + 1)))
                        .orElseGet(
                                () ->
                                        PoolChanges.withoutFinished(
                                                state.moves().withoutMove(move.root()),
                                                next,
                                                move.root())));
    }

    private static ClusterImage withSlotsIn(
            PlacementGroupId owner, ClusterImage image, SlotMove move) {
        List<Volume> family = SlotMoves.family(image, move.root());
        List<PlacementGroupId> changed = new ArrayList<>(family.get(0).slots());
        SlotBits.slots(move.slotBits()).forEach(slot -> changed.set(slot, owner));
        List<PlacementGroupId> slots = List.copyOf(changed);
        return ImageEdit.put(
                image, family.stream().map(volume -> volume.withSlots(slots)).toList());
    }

    /**
     * A recovery of a group interrupts the moves of all families that it holds. Their volumes are
     * then opened anew, which sets their slots. What other groups have left of them stays until the
     * recovery is ended.
     */
    static MetaState interrupted(MetaState state, ClusterImage image, PlacementGroupId recovered) {
        SlotMoves moves = state.moves();
        for (SlotMove move : state.moves().underWay().values()) {
            Volume root = requireNonNull(image.volumes().get(move.root()));
            boolean isOfMove = move.groups().contains(recovered);
            if (move.phase() == SlotMove.Phase.DIFFERS
                    || (!isOfMove && !root.slots().contains(recovered))) {
                continue;
            }
            // A move that was cancelled because its source died may have the better copy.
            boolean wasCancelled =
                    move.phase() == SlotMove.Phase.ENDING
                            && move.source().equals(recovered)
                            && (SlotBits.in(root, recovered) & move.slotBits()) != 0;
            boolean isOpen =
                    move.phase().isShared()
                            || move.phase() == SlotMove.Phase.STOPPING
                            || wasCancelled;
            // Its owner may be lost too, and be recovered later.
            boolean isUnconfirmed = move.phase() == SlotMove.Phase.CONFIRMING;
            boolean mayLose =
                    isUnconfirmed ? move.owner(root).equals(recovered) : isOpen && isOfMove;
            moves =
                    isOpen || isUnconfirmed
                            ? moves.with(move.in(SlotMove.Phase.STOPPING, image.version()))
                            : PoolChanges.withoutFinished(
                                    moves.withoutMove(move.root()), image, move.root());
            for (Volume volume : mayLose ? SlotMoves.family(image, root.id()) : List.<Volume>of()) {
                moves =
                        moves.withInterrupted(
                                moves.interrupted()
                                        .plus(
                                                volume.id(),
                                                new SlotMoves.Interrupted(
                                                        volume.id(), move.groups())));
            }
        }
        return state.with(moves);
    }

    /**
     * Whether a volume may lose something by a group's recovery, in a state that {@link
     * #interrupted} has made.
     */
    public static boolean isHit(MetaState state, Volume volume, PlacementGroupId recovered) {
        SlotMoves.Interrupted interrupted = state.moves().interrupted().get(volume.id());
        return volume.slots().contains(recovered)
                || (interrupted != null && interrupted.groups().contains(recovered));
    }

    /** Forgets the interruptions whose recoveries have all been ended. */
    static MetaTransition afterDiscard(MetaTransition done) {
        MetaState state = done.next();
        RecoveryHold hold = RecoveryHold.of(state);
        PMap<VolumeId, SlotMoves.Interrupted> all = state.moves().interrupted();
        List<VolumeId> over =
                all.values().stream()
                        .filter(each -> each.groups().stream().noneMatch(hold::covers))
                        .map(SlotMoves.Interrupted::volume)
                        .toList();
        return new MetaTransition(
                state.with(state.moves().withInterrupted(all.minusAll(over))), done.reply());
    }

    /**
     * What any command has made, with the moves fitted to volumes that have gone or were flattened.
     */
    static MetaTransition followingVolumes(MetaState before, MetaTransition done) {
        SlotMoves moves = done.next().moves();
        if (moves.underWay().isEmpty()
                && moves.poolChanges().isEmpty()
                && moves.interrupted().isEmpty()) {
            return done;
        }
        ClusterImage was = before.image().orElseThrow();
        ClusterImage now = done.next().image().orElseThrow();
        for (VolumeId id : now.volumes().changedSince(was.volumes())) {
            Volume old = was.volumes().get(id);
            Volume volume = now.volumes().get(id);
            if (volume == null) {
                moves =
                        moves.withoutMove(id)
                                .withoutPoolChange(id)
                                .withInterrupted(moves.interrupted().minus(id));
            } else if (old != null && old.origin().isPresent() && volume.origin().isEmpty()) {
                PoolChange change = moves.poolChangeOf(was, old).orElse(null);
                if (change != null) {
                    moves =
                            PoolChanges.withoutFinished(
                                    moves.with(
                                            new PoolChange(
                                                    id,
                                                    change.from(),
                                                    change.to(),
                                                    change.orderedAtMs(),
                                                    change.slots(),
                                                    change.bytes(),
                                                    change.returns())),
                                    now,
                                    id);
                }
            }
        }
        return new MetaTransition(done.next().with(moves), done.reply());
    }

    private static MetaTransition conflict(MetaState state, String why) {
        return MetaTransition.refuse(state, ErrorCode.CONFLICT, why);
    }
}
