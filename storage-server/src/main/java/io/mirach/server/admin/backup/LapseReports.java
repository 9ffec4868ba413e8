package io.mirach.server.admin.backup;

import io.mirach.model.Volume;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.EndedSchedules;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Lapse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The volumes whose backups do not continue by themselves. Never blocks. */
final class LapseReports {
    // Such a volume may well need no backups, so the warning ends by itself.
    private static final long WARNING_MS = Duration.ofDays(7).toMillis();

    private final BackupPlan plan;
    private final Backups backups;
    private final EndedSchedules lapses;

    LapseReports(BackupPlan plan) {
        this.plan = plan;
        this.backups = plan.backups();
        this.lapses = new EndedSchedules(backups, plan.image());
    }

    boolean anyWaits() {
        return backups.lapses().values().stream()
                .anyMatch(each -> lapses.waiting(each).isPresent());
    }

    List<Problem> problems() {
        return Stream.of(
                        backups.lapses().values().stream().flatMap(each -> blocked(each).stream()),
                        backups.followers().values().stream()
                                .flatMap(each -> uncovered(each).stream()),
                        backups.chains().values().stream()
                                .flatMap(each -> unmatched(each).stream()))
                .flatMap(some -> some)
                .distinct()
                .toList();
    }

    private Optional<Problem> blocked(Lapse lapse) {
        return lapses.obstacle(lapse)
                .map(
                        why ->
                                new Problem(
                                        why.code(),
                                        "the backups of %s to store %s cannot continue: %s"
                                                .formatted(
                                                        lapses.waiting(lapse).orElseThrow().name(),
                                                        lapse.store(),
                                                        why.message()),
                                        why.remedy()));
    }

    private Optional<Problem> unmatched(Chain chain) {
        return chain.unmatchedAtMs()
                .filter(atMs -> plan.time().nowMs() - atMs < WARNING_MS && !chain.kept().isEmpty())
                .flatMap(any -> plan.image().volumes().find(chain.volume()))
                .filter(
                        volume ->
                                volume.exists()
                                        && backups.schedulesOf(volume.id()).isEmpty()
                                        && backups.followerOf(volume.id()).isEmpty())
                .map(
                        volume ->
                                new Problem(
                                        ErrorCode.NO_SUCH_BACKUP.name(),
                                        "the backups of %s to store %s have ended, since no policy matches it any more"
                                                .formatted(volume.name(), chain.store()),
                                        "check its tags and project; if it needs no backups: mirach backup schedule "
                                                + chain.name()
                                                + " --off"));
    }

    /** Another cluster's schedule is not taken over: a rehearsal must not write to the store. */
    private Optional<Problem> uncovered(Follower restore) {
        if (restore.standby()
                || restore.phase() != Follower.Phase.OVER
                || Stream.ofNullable(backups.stores().get(restore.store()))
                        .noneMatch(BackupStore::writable)) {
            return Optional.empty();
        }
        return plan.image()
                .volumes()
                .find(restore.volumes().get(0))
                .filter(Volume::exists)
                .filter(volume -> volume.name().equals(restore.backups().get(0).volume().name()))
                .filter(volume -> plan.time().nowMs() - volume.createdAtMs() < WARNING_MS)
                .filter(volume -> !isCaredFor(volume))
                .map(
                        volume ->
                                new Problem(
                                        ErrorCode.NO_SUCH_BACKUP.name(),
                                        "volume "
                                                + volume.name()
                                                + " was restored under its old name, and has no backup schedule",
                                        "mirach backup schedule %s --to %s --every 1h --keep 7d"
                                                .formatted(volume.name(), restore.store())));
    }

    private boolean isCaredFor(Volume volume) {
        return !backups.chainsOf(volume.id()).isEmpty()
                || backups.followerOf(volume.id()).isPresent()
                || backups.stores().keySet().stream()
                        .anyMatch(store -> backups.lapse(volume.id(), store).isPresent())
                || backups.policies().values().stream()
                        .anyMatch(policy -> policy.matches(volume.lifecycle().labels()));
    }
}
