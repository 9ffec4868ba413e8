package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.RecoveryHold;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Plans for the volumes that have changed, are due, or have steps under way; never for all. It
 * remembers only what follows from the map, so a new meta leader begins with an empty one. Confined
 * to one thread.
 */
public final class VolumeAgenda {
    /**
     * Schedules make all volumes due in the same second. So many are begun at once, lest orders of
     * people wait behind them, and seals miss their time limit.
     */
    static final int MAX_BEGUN = 64;

    // After so long, a volume whose groups do not answer makes way for others.
    private static final long BEGUN_MS = 5_000;
    private static final long AGAIN_MS = 1_000;
    private static final long OVER_BUDGET_MS = 10_000;

    private record Due(long atMs, VolumeId volume) {}

    private final Function<ClusterImage, SnapshotBudget> budgets;
    private final Set<VolumeId> busy = new HashSet<>();
    private final NavigableSet<Due> queue =
            new TreeSet<>(Comparator.comparingLong(Due::atMs).thenComparing(Due::volume));
    private final Map<VolumeId, Due> queued = new HashMap<>();
    private final Map<VolumeId, Long> begunAtMs = new HashMap<>();
    private final Map<String, Set<VolumeId>> overQuota = new HashMap<>();
    private final Set<VolumeId> held = new HashSet<>();
    private Optional<ClusterImage> last = Optional.empty();
    // Of the last image, once a snapshot is due.
    private Optional<SnapshotBudget> budget = Optional.empty();
    private long lastMs;
    private boolean expires = true;
    private RecoveryHold hold = RecoveryHold.NONE;

    public VolumeAgenda() {
        this(image -> new SnapshotBudget(image, Map.of()));
    }

    /** The same with schedules that wait while a node has no memory for their snapshots. */
    public VolumeAgenda(Function<ClusterImage, SnapshotBudget> budgets) {
        this.budgets = budgets;
    }

    /** Whether the plans that follow may delete things for their age. */
    public void letExpire(boolean allowed) {
        if (allowed && !expires) {
            // What fell due meanwhile is in no queue.
            last.ifPresent(image -> image.volumes().keySet().forEach(id -> enqueue(id, lastMs)));
        }
        expires = allowed;
    }

    /** What the plans that follow must keep, whatever its age and its schedule's count. */
    public void keep(RecoveryHold next) {
        if (!next.equals(hold)) {
            held.forEach(id -> enqueue(id, lastMs));
            held.clear();
            hold = next;
        }
    }

    /**
     * The steps that are new since the last call.
     *
     * @param nowMs the cluster's time
     * @param again also those that were planned before and are not done; to be asked for about once
     *     a second
     */
    public List<Step> plan(ClusterImage image, long nowMs, boolean again) {
        Set<VolumeId> changed = concerned(last.orElseGet(image::topology), image);
        if (nowMs < lastMs) {
            // The clock was set back.
            changed.addAll(image.volumes().keySet());
            begunAtMs.clear();
        }
        last = Optional.of(image);
        budget = Optional.empty();
        lastMs = nowMs;
        List<Step> steps = new ArrayList<>();
        changed.forEach(id -> enqueue(id, nowMs));
        if (again) {
            changed.addAll(busy);
            begunAtMs.values().removeIf(atMs -> nowMs - atMs >= BEGUN_MS);
            for (String project : List.copyOf(overQuota.keySet())) {
                if (Upkeep.hasQuota(image, project)) {
                    overQuota.remove(project).forEach(id -> enqueue(id, nowMs));
                }
            }
        }
        changed.forEach(id -> steps.addAll(follow(image, id)));
        // In waves, whose commands share entries of the log, and whose orders share packets.
        int limit = begunAtMs.size() <= MAX_BEGUN / 2 ? MAX_BEGUN : 0;
        while (begunAtMs.size() < limit && !queue.isEmpty() && queue.first().atMs() <= nowMs) {
            VolumeId id = queue.pollFirst().volume();
            queued.remove(id);
            image.volumes()
                    .find(id)
                    .ifPresent(volume -> steps.addAll(upkeep(image, volume, nowMs)));
        }
        return steps;
    }

    /** The volumes that have changed, and the parents and clones whose plans depend on that. */
    private static Set<VolumeId> concerned(ClusterImage older, ClusterImage newer) {
        Set<VolumeId> concerned = newer.volumesChangedSince(older);
        for (VolumeId id : List.copyOf(concerned)) {
            Optional<Volume> before = older.volumes().find(id);
            Optional<Volume> after = newer.volumes().find(id);
            if (!before.flatMap(Volume::origin).equals(after.flatMap(Volume::origin))) {
                before.flatMap(Volume::origin).map(Origin::volume).ifPresent(concerned::add);
            }
            if (!before.map(Volume::state).equals(after.map(Volume::state))) {
                newer.clonesOf(id).map(Volume::id).forEach(concerned::add);
            } else if (before.flatMap(Volume::sealing).isPresent()) {
                newer.clonesOf(id)
                        .filter(clone -> clone.state() == Volume.State.CREATING)
                        .map(Volume::id)
                        .forEach(concerned::add);
            }
        }
        return concerned;
    }

    private List<Step> follow(ClusterImage image, VolumeId id) {
        Optional<Volume> volume = image.volumes().find(id);
        List<Step> steps = volume.map(known -> VolumePlan.steps(image, known)).orElse(List.of());
        if (steps.isEmpty()) {
            begunAtMs.remove(id);
        }
        if (steps.isEmpty() && volume.flatMap(Volume::sealing).isEmpty()) {
            busy.remove(id);
        } else {
            busy.add(id);
        }
        return steps;
    }

    private List<Step> upkeep(ClusterImage image, Volume volume, long nowMs) {
        List<Step> steps = Upkeep.due(image, volume, nowMs, expires, hold);
        if (hold.covers(volume)) {
            held.add(volume.id());
        }
        if (steps.removeIf(
                step -> step instanceof VolumeStep.TakeScheduled && !hasBudget(image, volume))) {
            enqueue(volume.id(), nowMs + OVER_BUDGET_MS);
        }
        if (steps.isEmpty()) {
            Upkeep.nextMs(volume, nowMs).ifPresent(atMs -> enqueue(volume.id(), atMs));
        } else {
            begunAtMs.put(volume.id(), nowMs);
            enqueue(volume.id(), nowMs + AGAIN_MS);
        }
        if (volume.lifecycle().schedule().isPresent()
                && !Upkeep.hasQuota(image, volume.project())) {
            overQuota
                    .computeIfAbsent(volume.project(), project -> new HashSet<>())
                    .add(volume.id());
        }
        return steps;
    }

    private boolean hasBudget(ClusterImage image, Volume volume) {
        budget = budget.or(() -> Optional.of(budgets.apply(image)));
        return budget.orElseThrow().allows(volume);
    }

    /** A volume that waits already does not lose its place. */
    private void enqueue(VolumeId id, long atMs) {
        Due before = queued.get(id);
        if (before != null && before.atMs() <= atMs) {
            return;
        }
        if (before != null) {
            queue.remove(before);
        }
        Due due = new Due(atMs, id);
        queued.put(id, due);
        queue.add(due);
    }
}
