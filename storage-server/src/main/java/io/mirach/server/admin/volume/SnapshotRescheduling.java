package io.mirach.server.admin.volume;

import io.mirach.admin.ExpiringView;
import io.mirach.admin.SchedulePreview;
import io.mirach.config.WrittenTime;
import io.mirach.model.ClusterImage;
import io.mirach.model.RetentionGrace;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.server.metadata.backup.RuleChange;
import io.mirach.server.placement.Upkeep;
import io.mirach.server.time.AgreedTime;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** A change of a volume's snapshot schedule. Pure. */
public record SnapshotRescheduling(
        Volume volume, Optional<SnapshotSchedule> asked, Optional<Long> graceMs, AgreedTime time) {
    /** The schedule to store, with its grace period. */
    public Optional<SnapshotSchedule> next() {
        RuleChange change = new RuleChange(time.passedMs(), time.latestMs());
        return asked.map(
                next ->
                        next.with(
                                change.grace(
                                        before(),
                                        next.rules(),
                                        RuleChange.Cause.SCHEDULE,
                                        graceMs)));
    }

    private List<RuleChange.Old> before() {
        Optional<SnapshotSchedule> old = volume.lifecycle().schedule();
        // While the schedule was off, all its snapshots were retained.
        var rules = old.map(SnapshotSchedule::rules).orElse(List.of());
        return volume.snapshots().stream()
                .filter(snapshot -> snapshot.visible() && snapshot.scheduled())
                .map(Snapshot::createdAtMs)
                .max(Long::compare)
                .map(
                        newestMs ->
                                new RuleChange.Old(
                                        rules, old.flatMap(SnapshotSchedule::grace), newestMs))
                .stream()
                .toList();
    }

    public SchedulePreview preview(ClusterImage image) {
        long nowMs = time.toSchedule();
        Optional<SnapshotSchedule> old = volume.lifecycle().schedule();
        Set<Snapshot> lost = new HashSet<>();
        asked.ifPresent(
                next ->
                        Upkeep.expired(next.with(Optional.empty()), image, volume, nowMs)
                                .forEach(lost::add));
        old.ifPresent(
                present -> Upkeep.expired(present, image, volume, nowMs).forEach(lost::remove));
        int total = (int) volume.snapshots().stream().filter(Snapshot::visible).count();
        String options =
                old.map(
                                present ->
                                        present.rules().stream()
                                                .map(SnapshotRescheduling::asOptions)
                                                .collect(Collectors.joining(" ")))
                        .orElse("--off");
        boolean replaces =
                (old.isPresent() || !lost.isEmpty())
                        && !old.map(SnapshotSchedule::rules)
                                .equals(asked.map(SnapshotSchedule::rules));
        return new SchedulePreview(
                ExpiringView.of(
                                volume.name(),
                                total,
                                lost.stream().mapToLong(Snapshot::createdAtMs))
                        .stream()
                        .toList(),
                next().flatMap(next -> next.at(nowMs).grace()).map(RetentionGrace::firstEndMs),
                List.of(),
                List.of(),
                replaces
                        ? List.of("mirach snapshot schedule " + volume.name() + " " + options)
                        : List.of());
    }

    private static String asOptions(SnapshotSchedule.Rule rule) {
        return WrittenTime.asOptions(rule.everyMs(), rule.keepMs());
    }
}
