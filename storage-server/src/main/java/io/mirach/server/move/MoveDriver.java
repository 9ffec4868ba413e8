package io.mirach.server.move;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveChanges;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.move.MoveMessages.Address;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.SlotChoice;
import io.mirach.server.placement.SlotPlan;
import io.mirach.server.store.format.SlotState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins moves and takes them through their phases, on the meta leader. Its plans are confined to
 * the reconciler's thread; never blocks.
 */
public final class MoveDriver {
    private static final Logger LOG = LoggerFactory.getLogger(MoveDriver.class);
    // Fences and snapshots wait for both groups.
    private static final long UNLED_MS = 5_000;
    // Requests by a map from before the last move still find the group.
    private static final long EMPTY_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long SETTLED_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long NOT_YET_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final MetaGroup meta;
    private final NodeObservations seen;
    private final MoveNotes notes = new MoveNotes();
    private final MoveSteps steps;
    private final MoveStarts starts;

    // The steps that are under way, or ended a moment ago, with the time when they may be taken
    // again.
    private final Map<String, Long> taken = new ConcurrentHashMap<>();
    private final Map<PlacementGroupId, Long> restsUntilNanos = new ConcurrentHashMap<>();
    private final Map<PlacementGroupId, Long> emptyAtNanos = new HashMap<>();
    private final Set<Long> keptCopies = ConcurrentHashMap.newKeySet();

    public MoveDriver(MetaGroup meta, GroupOrders groups, NodeObservations seen) {
        this.meta = meta;
        this.seen = seen;
        this.starts = new MoveStarts(meta, groups, notes);
        this.steps = new MoveSteps(meta, groups, notes, starts);
    }

    public MoveNotes notes() {
        return notes;
    }

    /** Goes on with the moves under way; with each plan. */
    public void tend(MetaState state) {
        long now = Scheduler.nanoTime();
        taken.values()
                .removeIf(againNanos -> againNanos != Long.MAX_VALUE && now - againNanos >= 0);
        for (SlotMove move : state.moves().underWay().values()) {
            Optional<String> objection =
                    move.phase().canBeCancelled() ? objection(state, move) : Optional.empty();
            if (objection.isPresent()) {
                take("cancel move " + move.id(), () -> steps.cancel(move, objection.get()));
            } else if (!keptCopies.contains(move.changedIn())) {
                take(
                        "move " + move.id() + " " + move.phase() + " " + move.changedIn(),
                        () ->
                                steps.take(state, move)
                                        .thenRun(
                                                () -> {
                                                    if (move.phase() == SlotMove.Phase.DIFFERS) {
                                                        keptCopies.add(move.changedIn());
                                                    }
                                                }));
            }
        }
    }

    private Optional<String> objection(MetaState state, SlotMove move) {
        ClusterImage image = state.image().orElseThrow();
        if (Layout.of(image).levelling() == Layout.Levelling.STOPPED) {
            return Optional.of("rebalancing was stopped");
        }
        return move.groups().stream()
                .filter(group -> seen.unledMs(Address.of(image, group).raftGroupId()) > UNLED_MS)
                .findFirst()
                .map(group -> group + " has no leader")
                .or(() -> MoveChanges.objection(state, move));
    }

    /**
     * Begins moves, and retires and removes groups; with each plan for the groups. Returns whether
     * there is anything to do.
     */
    public boolean plan(MetaState state, ClusterSight sight) {
        ClusterImage image = state.image().orElseThrow();
        long now = Scheduler.nanoTime();
        notes.forgetOld(state.moves());
        restsUntilNanos.values().removeIf(untilNanos -> now - untilNanos >= 0);
        RecoveryHold hold = RecoveryHold.of(state);
        SlotPlan plan = new SlotPlan(state, sight, root -> canMove(state, hold, root));
        for (SlotMove move : plan.overfilling()) {
            take(
                    "cancel move " + move.id(),
                    () -> steps.cancel(move, "a disk of " + move.target() + " is nearly full"));
        }
        List<SlotChoice> choices = plan.choices(restsUntilNanos::containsKey);
        if (!choices.isEmpty()) {
            Set<String> overBudget = seen.disks().snapshotBudget(image).nodesFrom(100).keySet();
            // Retirement frees the tables of a whole group.
            choices.removeIf(
                    choice ->
                            choice.reason() != SlotMove.Reason.RETIREMENT
                                    && requireNonNull(image.placementGroups().get(choice.target()))
                                            .replicaSet()
                                            .replicas()
                                            .stream()
                                            .anyMatch(
                                                    replica ->
                                                            overBudget.contains(replica.node())));
        }
        choices.forEach(
                choice ->
                        take(
                                "begin a move from "
                                        + choice.source()
                                        + " after "
                                        + image.volumes().slotsIn(choice.source()),
                                () -> begin(image, hold, choice)));
        List<PlacementGroupId> surplus = plan.surplus();
        if (!surplus.isEmpty()) {
            take("retire groups", () -> steps.log(new MoveCommand.RetireGroups(surplus)));
        }
        removeEmptyGroups(state, hold, now);
        return !choices.isEmpty()
                || !state.moves().retirement().groups().isEmpty()
                || !state.moves().poolChanges().isEmpty();
    }

    private boolean canMove(MetaState state, RecoveryHold hold, Volume root) {
        return !notes.rests(root.id()) && MoveChanges.obstacle(state, hold, root).isEmpty();
    }

    private CompletableFuture<?> begin(ClusterImage image, RecoveryHold hold, SlotChoice choice) {
        return starts.begin(
                        image,
                        choice,
                        root ->
                                canMove(meta.state(), hold, root)
                                        && (choice.root().isPresent()
                                                || !meta.state()
                                                        .moves()
                                                        .poolChanges()
                                                        .containsKey(root.id())))
                .thenAccept(
                        outcome -> {
                            if (outcome == MoveStarts.Outcome.NO_SLOT_FITS) {
                                choice.root()
                                        .ifPresent(
                                                root ->
                                                        notes.setBack(
                                                                root,
                                                                "its next slot does not fit into "
                                                                        + choice.target()));
                            }
                            // Each try of rebalancing reads the records of two whole groups.
                            if (outcome != MoveStarts.Outcome.BEGUN && choice.root().isEmpty()) {
                                restsUntilNanos.put(
                                        choice.source(),
                                        Scheduler.nanoTime()
                                                + (outcome == MoveStarts.Outcome.NOT_YET
                                                        ? NOT_YET_NANOS
                                                        : SETTLED_NANOS));
                            }
                        });
    }

    private void removeEmptyGroups(MetaState state, RecoveryHold hold, long now) {
        ClusterImage image = state.image().orElseThrow();
        List<PlacementGroupId> empty =
                state.moves().retirement().groups().stream()
                        .filter(group -> image.volumes().slotsIn(group) == 0 && !hold.covers(group))
                        .filter(
                                group ->
                                        state.moves().underWay().values().stream()
                                                .noneMatch(move -> move.groups().contains(group)))
                        .toList();
        emptyAtNanos.keySet().retainAll(empty);
        for (PlacementGroupId group : empty) {
            if (now - emptyAtNanos.computeIfAbsent(group, first -> now) >= EMPTY_NANOS) {
                take("remove " + group, () -> steps.removeIfEmpty(Address.of(image, group), 0));
            }
        }
    }

    /**
     * Deletes what a group has of a volume beyond its slots, if the map has nothing else in mind
     * for it. A recovery or a late order leaves such things.
     *
     * @param state may lag
     */
    public CompletableFuture<?> tidy(
            MetaState state, PlacementGroup group, HeldVolumes.Entry held) {
        ClusterImage image = state.image().orElseThrow();
        Volume volume = image.volumes().get(held.volume());
        if (volume == null || volume.state() != Volume.State.AVAILABLE || !state.moves().begun()) {
            return CompletableFuture.completedFuture(null);
        }
        long slotBits = SlotBits.in(volume, group.id());
        boolean isTidy =
                held.slotBits() == slotBits
                        && held.slots().phase()
                                == (slotBits == 0 ? SlotState.Phase.GONE : SlotState.Phase.SETTLED);
        if (isTidy || state.moves().moveOf(image, volume).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        RecoveryHold hold = RecoveryHold.of(state);
        if (hold.covers(volume) || hold.covers(group.id())) {
            return CompletableFuture.completedFuture(null);
        }
        return steps.purge(new Address(group.id(), group.raftGroupId()), volume, image.version());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The next plan repeats what has failed.
    private void take(String key, Supplier<CompletableFuture<?>> step) {
        if (taken.putIfAbsent(key, Long.MAX_VALUE) == null) {
            CompletableFuture.completedFuture(step)
                    .thenCompose(Supplier::get)
                    .whenComplete(
                            (done, failure) -> {
                                taken.put(key, Scheduler.nanoTime() + AGAIN_NANOS);
                                Throwable cause =
                                        failure == null ? null : FutureFailure.cause(failure);
                                if (cause instanceof MirachException) {
                                    LOG.debug("not done, tried again: {}", key, cause);
                                } else if (cause != null) {
                                    LOG.error("cannot {}", key, cause);
                                }
                            });
        }
    }
}
