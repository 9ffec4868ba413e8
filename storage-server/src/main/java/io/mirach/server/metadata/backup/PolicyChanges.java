package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterLevel;
import io.mirach.model.RetentionGrace;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupRule;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** Policies come and go, and give each of their volumes an ordinary schedule. */
record PolicyChanges(Edit edit, long atMs, UUID seed, Replacing replacing) {
    private static final int MAX_POLICIES = 1000;

    void set(BackupPolicy policy, Optional<Long> graceMs) {
        if (policy.project().isEmpty() && policy.tag().isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a policy needs a project, a tag, or both")
                    .withRemedy("add --project PROJECT or --tag KEY=VALUE");
        }
        ScheduleChanges.requireFit(edit.backups().store(policy.store()), policy.rules());
        if (!policy.project().map(edit.image()::hasProject).orElse(true)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT,
                    "there is no project '" + policy.project().orElseThrow() + "'");
        }
        // A recent change of tags must not pass as part of this change.
        catchUp();
        // Holds watches other commands only once an id was drawn.
        edit.drawId();
        edit.set(edit.backups().with(policy));
        requireWithinLimits(policy);
        DeletedVolumes.followPolicies(edit);
        Coverage coverage = new Coverage(edit.backups());
        for (Schedule schedule : edit.backups().schedules().values()) {
            if (schedule.policies().contains(policy.name())) {
                Volume volume = edit.volume(edit.backups().chainsOf(schedule).get(0).volume());
                Optional.ofNullable(coverage.wanted(volume).get(schedule.store()))
                        .ifPresent(
                                next -> change(schedule, next, RuleChange.Cause.POLICY, graceMs));
            }
        }
        catchUp();
    }

    private void requireWithinLimits(BackupPolicy policy) {
        if (edit.backups().policies().size() > MAX_POLICIES) {
            throw Edit.conflict(
                    "a cluster has at most " + MAX_POLICIES + " backup policies",
                    "mirach backup policy ls");
        }
        List<BackupPolicy> overlapping =
                edit.backups().policies().values().stream().filter(policy::mayOverlap).toList();
        try {
            BackupRule.check(Coverage.rulesOf(overlapping));
        } catch (IllegalArgumentException e) {
            throw Edit.conflict(
                    "the policies "
                            + overlapping.stream().map(BackupPolicy::name).toList()
                            + " can overlap, and together exceed a limit: "
                            + e.getMessage(),
                    "use fewer or shorter rules, or different values of one tag");
        }
    }

    void remove(String name) {
        if (!edit.backups().policies().containsKey(name)) {
            throw Backups.missing("backup policy '" + name + "'", "mirach backup policy ls");
        }
        edit.set(edit.backups().withPolicies(edit.backups().policies().minus(name)));
        DeletedVolumes.followPolicies(edit);
        catchUp();
    }

    private void catchUp() {
        applyTo(new Coverage(edit.backups()).outdated(edit.image()));
    }

    void applyTo(List<VolumeId> volumes) {
        Coverage coverage = new Coverage(edit.backups());
        // One that was deleted meanwhile must not hold up the others.
        volumes.stream()
                .distinct()
                .forEach(id -> edit.tries(() -> applyTo(edit.volume(id), coverage)));
    }

    private void applyTo(Volume volume, Coverage coverage) {
        for (var change : coverage.changes(volume).entrySet()) {
            Optional<Schedule> present = coverage.schedule(volume, change.getKey());
            if (change.getValue().isEmpty()) {
                end(present.orElseThrow());
                continue;
            }
            Coverage.Wanted next = change.getValue().get();
            Schedule schedule = present.orElseGet(() -> begin(volume, change.getKey(), next));
            change(schedule, next, RuleChange.Cause.COVERAGE, Optional.empty());
        }
    }

    /** Whoever removes a policy knows that its backups end. Whoever changes a tag may not. */
    private void end(Schedule schedule) {
        UUID chain = schedule.chains().get(0);
        if (edit.level() >= ClusterLevel.SAFE_DEFAULTS
                && schedule.policies().stream().anyMatch(edit.backups().policies()::containsKey)) {
            edit.change(chain, draft -> draft.unmatchedAtMs = Optional.of(atMs));
        }
        ScheduleChanges.end(edit, chain);
    }

    private Schedule begin(Volume volume, String store, Coverage.Wanted wanted) {
        long id =
                ScheduleChanges.set(
                        edit,
                        new BackupChange.SetSchedule(
                                List.of(volume.id()), store, wanted.rules(), false, atMs, seed));
        return Objects.requireNonNull(edit.backups().schedules().get(id));
    }

    private void change(
            Schedule old, Coverage.Wanted next, RuleChange.Cause cause, Optional<Long> graceMs) {
        DeletedVolumes.beforeHandover(edit, old, next.policies());
        Optional<RetentionGrace> grace =
                replacing.grace(
                        List.of(Retention.before(edit.backups(), old)),
                        Retention.periodsOf(next.rules()),
                        cause,
                        graceMs);
        edit.set(
                edit.backups()
                        .with(
                                old.with(old.chains(), next.rules())
                                        .governed(next.policies(), grace)));
    }

    /** The policy would at once begin another chain. */
    static void requireNotCovered(Edit edit, UUID id) {
        if (edit.backups().scheduleOf(id).filter(each -> !each.policies().isEmpty()).isEmpty()) {
            return;
        }
        Chain chain = edit.backups().chain(id);
        Coverage.Wanted wanted =
                new Coverage(edit.backups()).wanted(edit.volume(chain.volume())).get(chain.store());
        if (wanted != null) {
            throw Edit.conflict(
                    "volume "
                            + chain.name()
                            + " is backed up to "
                            + chain.store()
                            + " by policy "
                            + String.join(", ", wanted.policies()),
                    "remove the volume's tag, or exclude it with the policy's --except-tag; see 'mirach backup policy ls'");
        }
    }

    static void requireUnused(Backups all, String store) {
        for (BackupPolicy policy : all.policies().values()) {
            if (policy.store().equals(store)) {
                throw Edit.conflict(
                        "policy " + policy.name() + " uses backup store " + store,
                        "mirach backup policy rm " + policy.name());
            }
        }
    }

    /** The next project of that name must not inherit them. */
    static void removeOf(Edit edit, String project) {
        Backups all = edit.backups();
        List<String> names =
                all.policies().values().stream()
                        .filter(policy -> policy.project().equals(Optional.of(project)))
                        .map(BackupPolicy::name)
                        .toList();
        edit.set(all.withPolicies(all.policies().minusAll(names)));
    }
}
