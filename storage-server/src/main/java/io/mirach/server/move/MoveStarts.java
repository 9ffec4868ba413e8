package io.mirach.server.move;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.move.MoveMessages.Address;
import io.mirach.server.move.MoveMessages.Survey;
import io.mirach.server.move.MoveMessages.Surveyed;
import io.mirach.server.placement.SlotChoice;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Chooses the slots of a planned move by what its groups hold, and begins it. Thread-safe; never
 * blocks.
 */
final class MoveStarts {
    enum Outcome {
        BEGUN,
        NOT_YET,
        NO_SLOT_FITS
    }

    private final MetaGroup meta;
    private final GroupOrders groups;
    private final MoveNotes notes;

    MoveStarts(MetaGroup meta, GroupOrders groups, MoveNotes notes) {
        this.meta = meta;
        this.groups = groups;
        this.notes = notes;
    }

    CompletableFuture<Outcome> begin(
            ClusterImage image, SlotChoice choice, Predicate<Volume> canMove) {
        return survey(image, choice.source(), choice.root())
                .thenCompose(
                        source ->
                                survey(image, choice.target(), choice.root())
                                        .thenCompose(
                                                target ->
                                                        beginFirst(
                                                                choice, source, target, canMove)));
    }

    CompletableFuture<Surveyed> survey(
            ClusterImage image, PlacementGroupId group, Optional<VolumeId> root) {
        return groups.call(
                        group,
                        Opcode.SURVEY_SLOTS,
                        new Survey(Address.of(image, group), root),
                        meta::leads)
                .thenApply(body -> JsonBody.decode(body, Surveyed.class));
    }

    private CompletableFuture<Outcome> beginFirst(
            SlotChoice choice, Surveyed source, Surveyed target, Predicate<Volume> canMove) {
        Outcome outcome = Outcome.NO_SLOT_FITS;
        for (SlotChoice.Pick pick :
                choice.picks(
                        meta.state(),
                        source.families(),
                        source.bytes(),
                        target.bytes(),
                        notes.arrivedBytes(choice.target()))) {
            Volume root = pick.root();
            if (canMove.test(root) && !pick.family().merging() && !merges(target, root.id())) {
                return meta.propose(
                                new MoveCommand.BeginMove(
                                        root.id(),
                                        choice.source(),
                                        choice.target(),
                                        pick.slotBits(),
                                        choice.reason(),
                                        pick.bytes()))
                        .thenAccept(MetaReply::orThrow)
                        .thenApply(begun -> Outcome.BEGUN);
            }
            outcome = Outcome.NOT_YET;
        }
        return CompletableFuture.completedFuture(outcome);
    }

    private static boolean merges(Surveyed group, VolumeId root) {
        return group.families().stream()
                .anyMatch(family -> family.root().equals(root) && family.merging());
    }
}
