package io.mirach.server.metadata.backup;

import io.mirach.admin.backup.work.Problems;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Compares what the policies ask for with the schedules that volumes have. Pure. */
public final class Coverage {
    /** Volumes that one log entry gives schedules to, which bounds the time that it takes. */
    private static final int MAX_PER_ENTRY = 1000;

    /** The schedule that a volume's policies for one store add up to. */
    record Wanted(List<String> policies, List<BackupRule> rules) {
        static Wanted of(List<BackupPolicy> policies) {
            return new Wanted(
                    policies.stream().map(BackupPolicy::name).toList(), rulesOf(policies));
        }
    }

    private final Backups backups;
    private final Map<String, List<WrappingKey>> projectKeys = new HashMap<>();
    private final Map<VolumeId, List<WrappingKey>> volumeKeys = new HashMap<>();

    public Coverage(Backups backups) {
        this.backups = backups;
        for (WrappingKey key : backups.keys().values()) {
            if (key.volume().isPresent()) {
                volumeKeys.computeIfAbsent(key.volume().get(), any -> new ArrayList<>()).add(key);
            } else {
                projectKeys.computeIfAbsent(key.project(), any -> new ArrayList<>()).add(key);
            }
        }
    }

    /** All their rules; of those that differ only in their retention, the longest. */
    static List<BackupRule> rulesOf(List<BackupPolicy> policies) {
        List<BackupRule> rules = new ArrayList<>();
        List<BackupRule> all =
                policies.stream()
                        .flatMap(policy -> policy.rules().stream())
                        .sorted(
                                Comparator.comparingLong(BackupRule::everyMs)
                                        .thenComparingLong(rule -> -rule.keepMs()))
                        .toList();
        for (BackupRule rule : all) {
            if (rules.stream()
                    .noneMatch(
                            longer ->
                                    longer.everyMs() == rule.everyMs()
                                            && longer.lock().equals(rule.lock()))) {
                rules.add(rule);
            }
        }
        return List.copyOf(rules);
    }

    /** By store. */
    Map<String, Wanted> wanted(Volume volume) {
        return backups.policies().values().stream()
                .filter(policy -> policy.matches(volume.lifecycle().labels()))
                .collect(
                        Collectors.groupingBy(
                                BackupPolicy::store,
                                TreeMap::new,
                                Collectors.collectingAndThen(Collectors.toList(), Wanted::of)));
    }

    public Optional<Schedule> schedule(Volume volume, String store) {
        return backups.schedulesOf(volume.id()).stream()
                .filter(each -> each.store().equals(store))
                .findFirst();
    }

    /** The next volumes whose schedules are to change. */
    public List<VolumeId> outdated(ClusterImage image) {
        if (backups.policies().isEmpty()
                && backups.schedules().values().stream()
                        .allMatch(each -> each.policies().isEmpty())) {
            return List.of();
        }
        return image.volumes()
                .byNameFrom("")
                .filter(volume -> volume.exists() && !changes(volume).isEmpty())
                .limit(MAX_PER_ENTRY)
                .map(Volume::id)
                .toList();
    }

    /**
     * By store: the schedule that the volume is to get there; empty if the present one is to end.
     */
    Map<String, Optional<Wanted>> changes(Volume volume) {
        Map<String, Wanted> wanted = wanted(volume);
        Map<String, Optional<Wanted>> changes = new TreeMap<>();
        for (Schedule present : backups.schedulesOf(volume.id())) {
            Optional<Wanted> next = Optional.ofNullable(wanted.remove(present.store()));
            if (!present.policies().isEmpty()
                    && !next.equals(Optional.of(new Wanted(present.policies(), present.rules())))
                    && (next.isPresent() || mayEnd(present))) {
                changes.put(present.store(), next);
            }
        }
        wanted.forEach(
                (store, next) -> {
                    if (delay(volume).isEmpty() && obstacle(volume, store).isEmpty()) {
                        changes.put(store, Optional.of(next));
                    }
                });
        return changes;
    }

    /** Its end would open a demoted volume, or hide a split brain. */
    private boolean mayEnd(Schedule schedule) {
        return !schedule.demoted()
                && backups.chainsOf(schedule).stream().allMatch(chain -> chain.split().isEmpty());
    }

    /** Why it is normal that a volume gets no new schedule at present. */
    public Optional<Problem> delay(Volume volume) {
        if (volume.lifecycle().labels().marksMappedSnapshot(volume.name())) {
            return Optional.of(
                    new Problem(
                            ErrorCode.CONFLICT.name(),
                            "volume " + volume.name() + " is a mapped snapshot",
                            "it needs no backup; 'mirach unmap' deletes it"));
        }
        if (volume.lifecycle().labels().has(VolumeLabels.UNFINISHED_IMPORT)) {
            return Optional.of(
                    new Problem(
                            ErrorCode.CONFLICT.name(),
                            "the import of volume " + volume.name() + " is not finished",
                            "wait for it; if it was interrupted, delete the volume"));
        }
        return refusal(() -> Holds.requireOpen(backups, volume));
    }

    /** What an administrator must fix before a volume's policies can schedule it in that store. */
    public Optional<Problem> obstacle(Volume volume, String store) {
        return obstacle(volume, store, Objects.requireNonNull(wanted(volume).get(store)).rules());
    }

    Optional<Problem> obstacle(Volume volume, String store, List<BackupRule> rules) {
        List<WrappingKey> own = volumeKeys.getOrDefault(volume.id(), List.of());
        if (own.stream().noneMatch(key -> key.serves(volume))) {
            // Else its data would return to the store, under the project's key.
            if (own.stream().anyMatch(key -> key.erasure().isPresent())) {
                return noKey(
                        "volume " + volume.name() + " was shredded",
                        "delete it, or run 'mirach key create --volume " + volume.name() + "'");
            }
            if (projectKeys.getOrDefault(volume.project(), List.of()).stream()
                    .noneMatch(key -> key.serves(volume))) {
                return noKey(
                        "neither volume " + volume.name() + " nor its project has a checked key",
                        "mirach key create --project " + volume.project());
            }
        }

        return refusal(() -> ScheduleChanges.requireFit(backups.store(store), rules));
    }

    private static Optional<Problem> noKey(String why, String remedy) {
        return Optional.of(
                new Problem(
                        ErrorCode.NO_SUCH_KEY.name(),
                        why,
                        remedy + ", then 'mirach key check' with the off-site copy"));
    }

    private static Optional<Problem> refusal(Runnable check) {
        try {
            check.run();
            return Optional.empty();
        } catch (MirachException e) {
            return Optional.of(Problems.of(e));
        }
    }
}
