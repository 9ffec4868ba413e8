package io.mirach.server.move;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.UnlessRecovered;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMove.Phase;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.move.MoveMessages.Address;
import io.mirach.server.move.MoveMessages.Goal;
import io.mirach.server.move.MoveMessages.Progress;
import io.mirach.server.move.MoveMessages.Stage;
import io.mirach.server.move.MoveMessages.Surveyed;
import io.mirach.server.move.MoveMessages.Task;
import io.mirach.server.reconcile.VolumeOrders;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a move through one phase, on the meta leader. Each step may be done again. Thread-safe;
 * never blocks.
 */
final class MoveSteps {
    private static final Logger LOG = LoggerFactory.getLogger(MoveSteps.class);

    private final MetaGroup meta;
    private final GroupOrders groups;
    private final MoveNotes notes;
    private final MoveStarts starts;

    MoveSteps(MetaGroup meta, GroupOrders groups, MoveNotes notes, MoveStarts starts) {
        this.starts = starts;
        this.meta = meta;
        this.groups = groups;
        this.notes = notes;
    }

    /**
     * @param state has the move in its phase
     */
    CompletableFuture<?> take(MetaState state, SlotMove move) {
        ClusterImage image = state.image().orElseThrow();
        return switch (move.phase()) {
            case JOINING ->
                    join(image, move)
                            .thenCompose(joined -> advance(move, Phase.COPYING))
                            .exceptionallyCompose(failure -> cancelIfRefused(move, failure));
            case COPYING ->
                    tend(image, move, Goal.COPY)
                            .thenCompose(progress -> decide(move, progress))
                            .exceptionallyCompose(failure -> cancelIfRefused(move, failure));
            case DECIDED ->
                    tend(image, move, Goal.CUT_OVER)
                            .thenCompose(progress -> release(image, move, progress));
            case CONFIRMING ->
                    confirm(image, move).thenCompose(placed -> advance(move, Phase.ENDING));
            case ENDING ->
                    end(image, move)
                            .thenCompose(
                                    purged ->
                                            log(
                                                    MoveCommand.AdvanceMove.ending(
                                                            move, Optional.empty())));
            case DIFFERS ->
                    inBoth(
                            move,
                            group ->
                                    place(
                                            Address.of(image, group),
                                            requireNonNull(image.volumes().get(move.root())),
                                            move.changedIn(),
                                            false));
            case STOPPING -> stop(image, move);
        };
    }

    private CompletableFuture<Void> confirm(ClusterImage image, SlotMove move) {
        Volume root = requireNonNull(image.volumes().get(move.root()));
        return place(Address.of(image, move.owner(root)), root, move.changedIn(), true);
    }

    /** The other copy goes only when the owner of the slots has shown that it is still there. */
    private CompletableFuture<Void> end(ClusterImage image, SlotMove move) {
        Volume root = requireNonNull(image.volumes().get(move.root()));
        return confirm(image, move)
                .thenCompose(
                        placed ->
                                inBoth(
                                        move,
                                        group ->
                                                purge(
                                                        Address.of(image, group),
                                                        root,
                                                        move.changedIn())));
    }

    private static CompletableFuture<Void> inBoth(
            SlotMove move, Function<PlacementGroupId, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(step.apply(move.source()), step.apply(move.target()));
    }

    private CompletableFuture<Void> join(ClusterImage image, SlotMove move) {
        List<Volume> family =
                SlotMoves.family(image, move.root()).stream()
                        .filter(volume -> volume.id().value() < move.firstNewVolume())
                        .toList();
        Volume root = family.get(0);
        Map<VolumeId, CompletableFuture<Void>> opened = new HashMap<>();
        for (Volume volume : root.slots().contains(move.target()) ? List.<Volume>of() : family) {
            CompletableFuture<Void> parent =
                    volume.origin()
                            .map(origin -> opened.get(origin.volume()))
                            .orElse(CompletableFuture.completedFuture(null));
            opened.put(
                    volume.id(),
                    parent.thenCompose(
                            done ->
                                    order(
                                            image,
                                            move,
                                            VolumeOrders.joining(
                                                    volume,
                                                    image.accessTo(volume.id()),
                                                    move.target(),
                                                    move.id()))));
        }
        List<VolumeId> ids = family.stream().map(Volume::id).toList();
        return CompletableFuture.allOf(opened.values().toArray(CompletableFuture[]::new))
                .thenCompose(
                        known ->
                                inBoth(
                                        move,
                                        group ->
                                                order(
                                                        image,
                                                        move,
                                                        new SlotOrder.BeginMove(
                                                                group,
                                                                move.root(),
                                                                move.id(),
                                                                group.equals(move.target()),
                                                                SlotBits.in(root, group),
                                                                move.slotBits(),
                                                                ids))));
    }

    private CompletableFuture<Void> order(ClusterImage image, SlotMove move, GroupOrder order) {
        return groups.log(
                order,
                Address.of(image, order.placementGroup()).raftGroupId(),
                () -> isCurrent(move));
    }

    private boolean isCurrent(SlotMove move) {
        return meta.leads() && move.equals(meta.state().moves().underWay().get(move.root()));
    }

    private CompletableFuture<Progress> tend(ClusterImage image, SlotMove move, Goal goal) {
        return untilEnded(
                new Task(
                        Address.of(image, move.target()),
                        move.root(),
                        move.id(),
                        goal,
                        Optional.of(new Address(move.source(), move.sourceRaftGroup()))),
                () -> isCurrent(move),
                progress -> notes.copied(move, progress.copiedBytes()));
    }

    private CompletableFuture<Progress> untilEnded(
            Task task, BooleanSupplier wanted, Consumer<Progress> heard) {
        CompletableFuture<Progress> ended = new CompletableFuture<>();
        ask(task, wanted, heard, ended);
        return ended;
    }

    /** Not by a chain of stages, which would grow with each second. */
    @SuppressWarnings("FutureReturnValueIgnored") // All goes to 'ended'.
    private void ask(
            Task task,
            BooleanSupplier wanted,
            Consumer<Progress> heard,
            CompletableFuture<Progress> ended) {
        groups.call(task.at().group(), Opcode.TEND_MOVE, task, wanted)
                .thenApply(body -> JsonBody.decode(body, Progress.class))
                .whenComplete(
                        (progress, failure) -> {
                            if (failure != null) {
                                ended.completeExceptionally(failure);
                                return;
                            }
                            heard.accept(progress);
                            if (progress.stage() == Stage.WORKING) {
                                ask(task, wanted, heard, ended);
                            } else {
                                ended.complete(progress);
                            }
                        });
    }

    private CompletableFuture<Void> decide(SlotMove move, Progress progress) {
        if (progress.stage() == Stage.DONE) {
            return advance(move, Phase.DECIDED);
        }
        if (progress.stage() == Stage.FULL) {
            return cancel(move, "a disk of " + move.target() + " is full");
        }
        if (progress.stage() == Stage.DEGRADED) {
            return cancel(move, "a replica of " + move.target() + " is down or behind");
        }
        return isRealDifference(move, progress)
                ? cancel(move, "its copy differed from the original")
                : again();
    }

    private CompletableFuture<Void> release(ClusterImage image, SlotMove move, Progress progress) {
        notes.arrived(move);
        boolean isEqual = progress.stage() == Stage.DONE;
        if (!isEqual && !(progress.stage() == Stage.DIFFERS && isRealDifference(move, progress))) {
            return again();
        }
        return permitsEnded(image, move)
                .thenCompose(
                        ended ->
                                advance(
                                        move,
                                        isEqual
                                                ? Phase.afterCopying(meta.state().level())
                                                : Phase.DIFFERS));
    }

    /**
     * A source that has lost its last slots is told of no more fences. So the permits that it gave
     * before the freeze must end first.
     */
    private CompletableFuture<Void> permitsEnded(ClusterImage image, SlotMove move) {
        ClusterImage now = meta.state().image().orElseThrow();
        boolean mayHaveAny =
                !requireNonNull(image.volumes().get(move.root())).slots().contains(move.source())
                        && SlotMoves.family(now, move.root()).stream()
                                .map(volume -> now.accessTo(volume.id()))
                                .anyMatch(
                                        access ->
                                                !access.admitted()
                                                        || access.held().findAny().isPresent());
        return mayHaveAny
                ? CompletableFuture.runAsync(
                        () -> {},
                        Scheduler.delayed(Permit.SURELY_ENDED_NANOS, TimeUnit.NANOSECONDS))
                : CompletableFuture.completedFuture(null);
    }

    /** One group may have dropped a deleted volume before the other. */
    private boolean isRealDifference(SlotMove move, Progress progress) {
        MoveCursor at = progress.differing().orElseThrow();
        boolean isReal =
                isCurrent(move)
                        && meta.state()
                                .image()
                                .orElseThrow()
                                .volumes()
                                .find(new VolumeId(at.volume()))
                                .filter(volume -> volume.state() != Volume.State.DELETING)
                                .isPresent();
        if (isReal) {
            LOG.error(
                    "{} and {} differ in block {} of version {} of volume {}; the copy in {} is kept",
                    move.source(),
                    move.target(),
                    at.block(),
                    at.version(),
                    at.volume(),
                    move.source());
        }
        return isReal;
    }

    private static CompletableFuture<Void> again() {
        return CompletableFuture.failedFuture(
                new MirachException(ErrorCode.NOT_READY, "the comparison is repeated"));
    }

    private CompletableFuture<Void> cancelIfRefused(SlotMove move, Throwable failure) {
        boolean isRefused =
                FutureFailure.cause(failure) instanceof MirachException e
                        && e.code().handling() != ErrorCode.Handling.UNKNOWN
                        && e.code() != ErrorCode.NOT_READY
                        && e.code() != ErrorCode.SHUTTING_DOWN;
        return isRefused && isCurrent(move)
                ? cancel(move, FutureFailure.cause(failure).getMessage())
                : CompletableFuture.failedFuture(failure);
    }

    CompletableFuture<Void> cancel(SlotMove move, @Nullable String why) {
        notes.setBack(move.root(), String.valueOf(why));
        return advance(move, Phase.afterCopying(meta.state().level()))
                .thenRun(
                        () ->
                                LOG.info(
                                        "The move of {} from {} to {} is cancelled: {}",
                                        move.root(),
                                        move.source(),
                                        move.target(),
                                        why));
    }

    /**
     * Leaves a group only the slots that a version of the map gives it, and completes when the rest
     * is deleted.
     */
    CompletableFuture<?> purge(Address at, Volume volume, long mapVersion) {
        return place(at, volume, mapVersion, true)
                .thenCompose(
                        placed ->
                                untilEnded(
                                        new Task(
                                                at,
                                                volume.id(),
                                                mapVersion,
                                                Goal.PURGE,
                                                Optional.empty()),
                                        meta::leads,
                                        progress -> {}));
    }

    private CompletableFuture<Void> place(
            Address at, Volume volume, long mapVersion, boolean discards) {
        return groups.log(
                new SlotOrder.Place(
                        at.group(),
                        volume.id(),
                        mapVersion,
                        SlotBits.in(volume, at.group()),
                        discards),
                at.raftGroupId());
    }

    private CompletableFuture<Void> stop(ClusterImage image, SlotMove move) {
        List<UUID> asked =
                move.groups().stream()
                        .map(group -> Address.of(image, group).raftGroupId())
                        .toList();
        return bestCopy(image, move)
                .thenCompose(owner -> permitsEnded(image, move).thenApply(ended -> owner))
                .thenCompose(
                        owner ->
                                log(
                                        new UnlessRecovered(
                                                asked,
                                                MoveCommand.AdvanceMove.ending(
                                                        move, Optional.of(owner)))));
    }

    /**
     * The target has the slots if it has opened them. Else the source has all that was
     * acknowledged, unless that was recovered. A source gets them only once it has answered: it may
     * be lost, and await its own recovery.
     */
    private CompletableFuture<PlacementGroupId> bestCopy(ClusterImage image, SlotMove move) {
        boolean isRecovered =
                !Address.of(image, move.source()).raftGroupId().equals(move.sourceRaftGroup());
        Volume root = requireNonNull(image.volumes().get(move.root()));
        if (!isRecovered && move.owner(root).equals(move.source())) {
            return survey(image, move, move.source()).thenApply(answered -> move.source());
        }
        // Unlike a list of volumes, a survey names the Raft group that it is for.
        return survey(image, move, move.target())
                .thenCompose(answered -> hasOpened(move))
                .thenCompose(
                        opened ->
                                opened
                                        ? CompletableFuture.completedFuture(true)
                                        : stopTarget(image, move, isRecovered)
                                                .thenCompose(stopped -> hasOpened(move)))
                .thenApply(opened -> opened ? move.target() : move.source());
    }

    private CompletableFuture<Void> stopTarget(
            ClusterImage image, SlotMove move, boolean sourceIsRecovered) {
        return survey(image, move, move.source())
                // A recovered log goes on behind all that its survivor had.
                .thenApply(source -> sourceIsRecovered ? source.index() : Long.MAX_VALUE)
                .thenCompose(
                        index ->
                                order(
                                        image,
                                        move,
                                        new SlotOrder.StopMoves(
                                                move.target(), move.id(), move.id(), index)));
    }

    private CompletableFuture<Surveyed> survey(
            ClusterImage image, SlotMove move, PlacementGroupId group) {
        return starts.survey(image, group, Optional.of(move.root()));
    }

    /** At an older version, a recovered target serves what it had before an earlier move. */
    private CompletableFuture<Boolean> hasOpened(SlotMove move) {
        return groups.volumes(new HeldVolumes.Query(move.target(), move.root().value() - 1))
                .thenApply(
                        held ->
                                held.volumes().stream()
                                        .filter(entry -> entry.volume().equals(move.root()))
                                        .filter(entry -> entry.slots().version() >= move.id())
                                        .anyMatch(
                                                entry ->
                                                        (entry.slotBits() & move.slotBits()) != 0));
    }

    /** Removes a retired group from the map, if its own tables have nothing left either. */
    CompletableFuture<Void> removeIfEmpty(Address at, long after) {
        return groups.volumes(new HeldVolumes.Query(at.group(), after))
                .thenCompose(
                        page -> {
                            if (page.volumes().stream()
                                    .anyMatch(
                                            entry ->
                                                    entry.slots().phase()
                                                            != SlotState.Phase.GONE)) {
                                return CompletableFuture.failedFuture(
                                        new MirachException(
                                                ErrorCode.NOT_READY,
                                                at.group() + " still holds a volume"));
                            }
                            return page.more()
                                    ? removeIfEmpty(
                                            at,
                                            page.volumes()
                                                    .get(page.volumes().size() - 1)
                                                    .volume()
                                                    .value())
                                    : log(
                                            new MoveCommand.RemoveGroup(
                                                    at.group(), at.raftGroupId()));
                        });
    }

    private CompletableFuture<Void> advance(SlotMove move, Phase next) {
        return log(MoveCommand.AdvanceMove.of(move, next));
    }

    CompletableFuture<Void> log(MetaCommand command) {
        return meta.propose(command).thenAccept(MetaReply::orThrow);
    }
}
