package io.mirach.server.maintenance;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.placement.ClusterSight;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes deleted volumes from the placement groups that still hold them, on the meta leader. A
 * late copy of an OpenVolume can bring one back. A recovered group may have missed deletions, and
 * the flattening of clones, which is repeated. Either would keep the parents from being deleted or
 * moved. It also has the slots tidied that a group should not have. Thread-safe; never blocks.
 */
public final class MissedDeletions {
    private static final Logger LOG = LoggerFactory.getLogger(MissedDeletions.class);
    // A deletion that takes longer may be waiting for a clone that the map does not have.
    private static final long STUCK_NANOS = Duration.ofSeconds(5).toNanos();
    // Longer than an order is retried.
    private static final long AGAIN_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long REST_NANOS = Duration.ofMinutes(10).toNanos();
    // Bounds the cost in a large cluster. Recovered groups and stuck deletions do not wait for it.
    private static final int ROUTINE_CHECKS_AT_ONCE = 2;

    /**
     * @param clean completes with whether there was nothing to do
     */
    private record Check(long atNanos, CompletableFuture<Boolean> clean) {}

    /** Removes what a group has of a volume beyond its slots, if anything. */
    public interface Tidying {
        CompletableFuture<?> tidy(MetaState state, PlacementGroup group, HeldVolumes.Entry held);
    }

    private final Supplier<MetaState> state;
    private final Function<HeldVolumes.Query, CompletableFuture<HeldVolumes>> volumes;
    private final Function<GroupOrder, CompletableFuture<Void>> orders;
    private final Tidying tidying;
    private final LongSupplier nanoTime;

    // All guarded by this. The last check of each Raft group.
    private final Map<UUID, Check> checks = new HashMap<>();
    private Map<VolumeId, Long> deletingSince = Map.of();
    private long mapVersion = -1;
    private long changedNanos;

    /**
     * @param state may lag
     * @param volumes asks a group what it holds
     * @param orders has a group log an order
     */
    public MissedDeletions(
            Supplier<MetaState> state,
            Function<HeldVolumes.Query, CompletableFuture<HeldVolumes>> volumes,
            Function<GroupOrder, CompletableFuture<Void>> orders,
            LongSupplier nanoTime,
            Tidying tidying) {
        this.tidying = tidying;
        this.state = state;
        this.volumes = volumes;
        this.orders = orders;
        this.nanoTime = nanoTime;
    }

    /** This node has begun to lead the meta group. */
    public synchronized void begin() {
        checks.clear();
        mapVersion = -1;
    }

    /** Checks the groups that are due; called by the leader with each plan for the groups. */
    public synchronized void tend(ClusterImage current, ClusterSight sight) {
        long now = nanoTime.getAsLong();
        observe(current, now);
        Map<PlacementGroupId, Long> stuckSince = new HashMap<>();
        deletingSince.forEach(
                (volume, since) -> {
                    if (now - since >= STUCK_NANOS) {
                        current.volumes()
                                .get(volume)
                                .slots()
                                .forEach(
                                        group ->
                                                stuckSince.merge(
                                                        group, since + STUCK_NANOS, Math::min));
                    }
                });
        List<PlacementGroup> routine = new ArrayList<>();
        for (PlacementGroup group : current.placementGroups().values()) {
            Optional<Long> stuck = Optional.ofNullable(stuckSince.get(group.id()));
            if (group.state() == PlacementGroup.State.ACTIVE
                    && sight.leaders().containsKey(group.id())
                    && isDue(group, stuck, now)) {
                if (stuck.isPresent() || group.recovery().isPresent()) {
                    check(group, now);
                } else {
                    routine.add(group);
                }
            }
        }
        routine.sort(
                Comparator.comparingLong(
                        group ->
                                last(group)
                                        .map(check -> check.atNanos() - now)
                                        .orElse(Long.MIN_VALUE)));
        routine.stream().limit(ROUTINE_CHECKS_AT_ONCE).forEach(group -> check(group, now));
    }

    private void observe(ClusterImage current, long now) {
        if (current.version() == mapVersion) {
            return;
        }
        mapVersion = current.version();
        changedNanos = now;
        Map<VolumeId, Long> before = deletingSince;
        deletingSince =
                deleting(current)
                        .collect(
                                Collectors.toMap(
                                        Volume::id,
                                        volume -> before.getOrDefault(volume.id(), now)));
    }

    private static Stream<Volume> deleting(ClusterImage current) {
        return current.volumes().existing() == current.volumes().size()
                ? Stream.empty()
                : current.volumes().values().stream()
                        .filter(volume -> volume.state() == Volume.State.DELETING);
    }

    private Optional<Check> last(PlacementGroup group) {
        return Optional.ofNullable(checks.get(group.raftGroupId()));
    }

    private boolean isDue(PlacementGroup group, Optional<Long> stuckSince, long now) {
        Check last = last(group).orElse(null);
        if (last == null) {
            return true;
        }
        if (!last.clean().isDone()) {
            return false;
        }
        boolean rests =
                Scheduler.join(last.clean())
                        && stuckSince.isEmpty()
                        && last.atNanos() - changedNanos >= AGAIN_NANOS;
        return now - last.atNanos() >= (rests ? REST_NANOS : AGAIN_NANOS)
                || stuckSince.filter(since -> since - last.atNanos() > 0).isPresent();
    }

    private void check(PlacementGroup group, long now) {
        CompletableFuture<Boolean> clean =
                list(group.id(), new ArrayList<>())
                        .thenCompose(held -> free(state.get(), group, held))
                        .exceptionally(
                                failure -> {
                                    LOG.debug("{} is checked again later", group.id(), failure);
                                    return false;
                                });
        checks.put(group.raftGroupId(), new Check(now, clean));
    }

    private CompletableFuture<List<HeldVolumes.Entry>> list(
            PlacementGroupId group, List<HeldVolumes.Entry> held) {
        long after = held.isEmpty() ? 0 : held.get(held.size() - 1).volume().value();
        return volumes.apply(new HeldVolumes.Query(group, after))
                .thenCompose(
                        page -> {
                            held.addAll(page.volumes());
                            return page.more()
                                    ? list(group, held)
                                    : CompletableFuture.completedFuture(held);
                        });
    }

    /**
     * No id is used twice, so a volume was deleted if the map has issued its id and lacks it. A map
     * that is behind has not issued the ids that it missed. A recovered map skips them, and knows
     * them only once it has taken stock.
     */
    private static boolean wasDeleted(MetaState known, VolumeId volume) {
        return known.recovery().map(MetaRecovery::stockTaken).orElse(true)
                && volume.value() < known.counters().nextVolume()
                && !known.image().orElseThrow().volumes().containsKey(volume);
    }

    /** Whether the map has freed a clone that still reads from its parent in a group. */
    private static boolean missedFlatten(
            MetaState known, PlacementGroupId group, HeldVolumes.Entry held) {
        return held.parent().isPresent()
                && known.recovery().map(MetaRecovery::stockTaken).orElse(true)
                && known.image()
                        .orElseThrow()
                        .volumes()
                        .find(held.volume())
                        .filter(volume -> volume.state() != Volume.State.DELETING)
                        .filter(volume -> volume.origin().isEmpty())
                        .filter(volume -> volume.slots().contains(group))
                        .isPresent();
    }

    /** Completes with whether there was nothing to do. */
    private CompletableFuture<Boolean> free(
            MetaState known, PlacementGroup group, List<HeldVolumes.Entry> held) {
        // By parent, whether its clones are as the map has them. They are newer, and go first.
        Map<VolumeId, CompletableFuture<Boolean>> clones = new HashMap<>();
        CompletableFuture<Boolean> yes = CompletableFuture.completedFuture(true);
        CompletableFuture<Boolean> clean = yes;
        for (int i = held.size() - 1; i >= 0; i--) {
            HeldVolumes.Entry entry = held.get(i);
            CompletableFuture<Boolean> done =
                    clones.getOrDefault(entry.volume(), yes)
                            .thenCompose(inOrder -> catchUp(known, group, entry, inOrder));
            entry.parent().ifPresent(parent -> clones.merge(parent, done, MissedDeletions::both));
            boolean exists = !wasDeleted(known, entry.volume());
            clean = both(clean, done.thenApply(inOrder -> inOrder && exists));
        }
        return clean;
    }

    private static CompletableFuture<Boolean> both(
            CompletableFuture<Boolean> one, CompletableFuture<Boolean> other) {
        return one.thenCombine(other, Boolean::logicalAnd);
    }

    /** Completes with whether the volume and its clones are as the map has them now. */
    private CompletableFuture<Boolean> catchUp(
            MetaState known, PlacementGroup group, HeldVolumes.Entry held, boolean clonesInOrder) {
        VolumeId volume = held.volume();
        if (wasDeleted(known, volume)) {
            LOG.info(
                    "{} still holds volume {}, which was deleted: it is removed",
                    group.id(),
                    volume);
            // A group never drops a volume that another rests on.
            return succeeds(orders.apply(new GroupOrder.DropVolume(group.id(), volume)));
        }
        // The order fails until all is copied.
        CompletableFuture<Boolean> freed =
                missedFlatten(known, group.id(), held)
                        ? succeeds(orders.apply(new GroupOrder.Flatten(group.id(), volume)))
                        : CompletableFuture.completedFuture(true);
        return freed.thenCompose(
                isFree -> {
                    boolean inOrder = isFree && clonesInOrder;
                    // A purge spares what a tied clone reads, so it waits for the flatten. But the
                    // remains of a move pause that flatten.
                    return inOrder || held.slots().phase().holdsLayers()
                            ? succeeds(tidying.tidy(known, group, held))
                                    .thenApply(tidied -> tidied && inOrder)
                            : CompletableFuture.completedFuture(false);
                });
    }

    private static CompletableFuture<Boolean> succeeds(CompletableFuture<?> step) {
        return step.thenApply(done -> true)
                .exceptionally(
                        failure -> {
                            LOG.debug("the next check repeats this", failure);
                            return false;
                        });
    }
}
