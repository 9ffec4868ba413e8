package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.Project;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Orders for volumes to change their pool. Pure. */
@NullMarked
final class PoolChanges {
    private PoolChanges() {}

    static MetaTransition order(MetaState state, ClusterImage image, MoveCommand.ChangePool order) {
        Volume volume = image.volumes().get(order.volume());
        if (volume == null || !volume.exists()) {
            return VolumeChanges.noSuchVolume(state, order.volume());
        }
        if (Layout.of(image).pool(order.pool()).isEmpty()
                || state.moves().retirement().pools().contains(order.pool())) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.NO_SUCH_POOL,
                    "there is no pool '" + order.pool() + "'",
                    "mirach pool ls");
        }
        PoolChange running = state.moves().poolChangeOf(image, volume).orElse(null);
        if (order.pool().equals(running == null ? image.poolOf(volume) : running.to())) {
            return MetaTransition.unchanged(state);
        }
        if (running != null) {
            return running.volume().equals(volume.id()) && order.pool().equals(running.from())
                    ? begin(state, image, running.to(), order, !running.returns())
                    : MetaTransition.refuse(
                            state,
                            ErrorCode.CONFLICT,
                            "volume "
                                    + volume.name()
                                    + " is moving to pool "
                                    + running.to()
                                    + (running.volume().equals(volume.id())
                                            ? ""
                                            : " with its parent"),
                            "wait for that, or cancel it: mirach volume move --cancel");
        }
        Optional<MetaTransition> refusal = refusal(state, image, volume, order);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        MetaTransition flattening =
                volume.origin().isPresent()
                        ? CloneChanges.flatten(state, image, volume.id())
                        : MetaTransition.unchanged(state);
        if (flattening.reply().code() != ErrorCode.OK) {
            return flattening;
        }
        MetaTransition made =
                begin(
                        state,
                        flattening.next().image().orElseThrow(),
                        image.poolOf(volume),
                        order,
                        false);
        return SlotMoves.family(image, volume.id()).stream()
                .collect(
                        Collectors.toMap(
                                Volume::project,
                                each -> each,
                                (first, other) -> first,
                                TreeMap::new))
                .values()
                .stream()
                .flatMap(
                        each ->
                                ProjectChanges.poolFull(
                                        state, made.next(), each.project(), order.pool())
                                        .stream())
                .findFirst()
                .orElse(made);
    }

    private static Optional<MetaTransition> refusal(
            MetaState state, ClusterImage image, Volume volume, MoveCommand.ChangePool order) {
        List<Volume> clones =
                SlotMoves.family(image, volume.id()).stream()
                        .skip(1)
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .toList();
        if (volume.origin().filter(origin -> !origin.flattens() && !order.flatten()).isPresent()) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.CONFLICT,
                            "volume " + volume.name() + " is a clone, and reads from its parent",
                            "add --flatten to make it independent first, or move the parent with --with-clones"));
        }
        if (!clones.isEmpty() && !order.withClones()) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.HAS_CLONES,
                            "volume "
                                    + volume.name()
                                    + " has clones, in use or in the trash: "
                                    + clones.size(),
                            "add --with-clones to move them too, or flatten them first"));
        }
        if (clones.stream()
                .anyMatch(clone -> state.moves().poolChanges().containsKey(clone.id()))) {
            return Optional.of(
                    MetaTransition.refuse(
                            state,
                            ErrorCode.CONFLICT,
                            "a clone of volume " + volume.name() + " is about to move by itself",
                            "repeat the command when that clone is flattened"));
        }
        RecoveryHold hold = RecoveryHold.of(state);
        return hold.covers(volume)
                ? Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.CONFLICT,
                                "volume "
                                        + volume.name()
                                        + " is part of a recovery that is not finished",
                                hold.commandsToEnd(volume)))
                : Optional.empty();
    }

    private static MetaTransition begin(
            MetaState state,
            ClusterImage image,
            String from,
            MoveCommand.ChangePool order,
            boolean returns) {
        int slots =
                Long.bitCount(
                        new PoolChange(order.volume(), from, order.pool(), 0, 0, 0, returns)
                                .bitsLeft(image));
        SlotMoves moves =
                state.moves()
                        .with(
                                new PoolChange(
                                        order.volume(),
                                        from,
                                        order.pool(),
                                        order.atMs(),
                                        slots,
                                        order.bytes() / Slot.COUNT * slots,
                                        returns));
        return MoveChanges.to(state, image, withoutFinished(moves, image, order.volume()));
    }

    /**
     * A change is finished when no slot is left to move, and no group has a copy left to delete.
     */
    static SlotMoves withoutFinished(SlotMoves moves, ClusterImage image, VolumeId volume) {
        PoolChange change = moves.poolChanges().get(volume);
        return change == null || change.bitsLeft(image) != 0 || moves.underWay().containsKey(volume)
                ? moves
                : moves.withoutPoolChange(volume);
    }

    /** The sizes that a pool's quotas count for volumes that the map names another pool for. */
    static long bytesInTransit(MetaState state, String pool, Predicate<Volume> counted) {
        ClusterImage image = state.image().orElseThrow();
        return state.moves().poolChanges().values().stream()
                .filter(
                        change ->
                                image.volumes().containsKey(change.volume())
                                        && change.otherPool(image).equals(pool))
                .flatMap(change -> SlotMoves.family(image, change.volume()).stream())
                .filter(counted)
                .mapToLong(Project.Use::bytesOf)
                .sum();
    }
}
