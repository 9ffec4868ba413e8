package io.mirach.server.admin.backup;

import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.admin.backup.BackupSummaryView;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.UnprotectedView;
import io.mirach.admin.backup.VolumeBackupsView;
import io.mirach.admin.backup.work.Problems;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.KeyReports;
import io.mirach.server.backup.KeySurveys;
import io.mirach.server.backup.Workers;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Erasure;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Retention;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.metadata.backup.WrappingKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The views of backups at one moment. A tenant gets only what is of its project. Never blocks. */
public final class BackupReports {
    // A backup may take a period, and this long beyond it.
    private static final long GRACE_MS = 60_000;

    private final BackupPlan plan;
    private final Backups backups;
    private final Workers workers;
    private final Optional<String> tenant;

    public BackupReports(BackupPlan plan, Workers workers, Optional<String> tenant) {
        this.plan = plan;
        this.backups = plan.backups();
        this.workers = workers;
        this.tenant = tenant;
    }

    public List<BackupStore> stores() {
        return List.copyOf(backups.stores().values());
    }

    /** Whether there is work, and nobody to do it. */
    public boolean lacksWorker() {
        return (!backups.schedules().isEmpty()
                        || !backups.policies().isEmpty()
                        || new LapseReports(plan).anyWaits()
                        || backups.followers().values().stream()
                                .anyMatch(each -> each.phase() == Follower.Phase.FOLLOWING))
                && workers.areMissing();
    }

    private boolean sees(String project) {
        return tenant.orElse(project).equals(project);
    }

    /** One that is being removed may be of an earlier project of that name. */
    private boolean sees(Chain chain) {
        return sees(chain.project()) && (tenant.isEmpty() || !chain.mayBeRemoving());
    }

    Stream<Chain> visibleChains() {
        return backups.chains().values().stream().filter(this::sees);
    }

    Chain visible(UUID id) {
        return Optional.ofNullable(backups.chains().get(id))
                .filter(this::sees)
                .orElseThrow(() -> Backups.missing("chain " + id, "mirach backup ls"));
    }

    public static String placeOf(ChainView chain) {
        return chain.volume() + " " + chain.store() + " " + chain.begunAtMs() + " " + chain.id();
    }

    /** By volume and store, the oldest first. */
    public List<ChainView> chains() {
        return sorted(visibleChains());
    }

    private List<ChainView> sorted(Stream<Chain> chains) {
        Map<String, ChainView> byPlace = new TreeMap<>();
        chains.map(this::view).forEach(view -> byPlace.put(placeOf(view), view));
        return List.copyOf(byPlace.values());
    }

    VolumeBackupsView ofVolume(VolumeId volume) {
        Optional<Follower> follower =
                backups.followerOf(volume)
                        .filter(each -> each.members().stream().anyMatch(this::sees));
        return new VolumeBackupsView(
                sorted(backups.chainsOf(volume).stream().filter(this::sees)),
                follower.filter(Follower::standby).map(this::standby),
                follower.filter(each -> !each.standby()).map(this::restore));
    }

    public ChainView chain(UUID id) {
        return view(visible(id));
    }

    List<ChainView> chainsOf(Stream<Schedule> schedules) {
        return schedules.flatMap(schedule -> schedule.chains().stream()).map(this::chain).toList();
    }

    /** The chains in which backups that the cluster does not remember were found since then. */
    public Set<UUID> revertedSince(long sinceMs) {
        return visibleChains()
                .filter(chain -> chain.phase() == Chain.Phase.FROZEN)
                .filter(chain -> chain.revertedAtMs().filter(atMs -> atMs > sinceMs).isPresent())
                .map(Chain::id)
                .collect(Collectors.toSet());
    }

    /** The chains that get no backups until a recovery is ended. */
    public Set<UUID> paused() {
        return backups.schedules().values().stream()
                .filter(schedule -> pause(schedule).isPresent())
                .flatMap(schedule -> schedule.chains().stream())
                .collect(Collectors.toSet());
    }

    Optional<Problem> pause(Schedule schedule) {
        return plan.pause(schedule)
                .map(
                        why ->
                                tenant.isEmpty()
                                        ? why
                                        : new Problem(
                                                why.code(),
                                                "backups are paused until a recovery is ended",
                                                "ask an operator"));
    }

    static BackupView view(Chain.Kept kept) {
        return new BackupView(
                kept.number(),
                kept.takenAtMs(),
                kept.sizeBytes(),
                kept.dataBytes(),
                kept.addedBytes(),
                kept.lockedUntilMs(),
                kept.verifiedAtMs(),
                kept.damaged());
    }

    private ChainView view(Chain chain) {
        return view(chain, chain.lastNumber());
    }

    ChainView view(Chain chain, long lastNumber) {
        Optional<Schedule> schedule = backups.scheduleOf(chain.id());
        Optional<String> subject = schedule.map(BackupPlan::subjectOf);
        List<String> chores =
                Stream.concat(
                                plan.chores(chain).keySet().stream()
                                        .map(chore -> BackupPlan.subjectOf(chain, chore)),
                                Stream.of(chain)
                                        .filter(plan::lacksRecord)
                                        .map(BackupPlan::subjectOfRecord))
                        .toList();
        boolean backingUp =
                schedule.filter(
                                own ->
                                        own.run().isPresent()
                                                || Retention.isDue(
                                                        backups, own, plan.time().toSchedule()))
                        .isPresent();
        ChainView.State state =
                schedule.map(
                                own ->
                                        own.demoted()
                                                ? ChainView.State.DEMOTED
                                                : ChainView.State.SCHEDULED)
                        .orElse(
                                chain.phase() == Chain.Phase.REMOVING
                                        ? ChainView.State.REMOVING
                                        : ChainView.State.ENDED);
        List<BackupRule> rules = schedule.map(Schedule::rules).orElse(List.of());
        long nowMs = plan.time().toSchedule();
        var grace = schedule.flatMap(own -> Retention.graceInForce(own, plan.time().earliestMs()));
        return new ChainView(
                chain.id(),
                chain.store(),
                chain.name(),
                chain.volume().value(),
                chain.project(),
                chain.terms().key(),
                state,
                chain.terms().begunAtMs(),
                rules,
                schedule.map(backups::chainsOf).orElse(List.of()).stream()
                        .filter(other -> !other.id().equals(chain.id()) && sees(other))
                        .map(Chain::name)
                        .toList(),
                chain.kept().size(),
                chain.newest().map(BackupReports::view),
                lastNumber,
                backingUp,
                backingUp
                        && isLate(
                                chain.newest()
                                        .map(Chain.Kept::takenAtMs)
                                        .orElse(chain.terms().begunAtMs()),
                                rules),
                chain.split().map(Chain.Split::successor),
                !chores.isEmpty(),
                subject.filter(any -> backingUp).flatMap(workers::progress),
                chores.stream().flatMap(each -> workers.progress(each).stream()).findFirst(),
                schedule.flatMap(this::pause)
                        .or(() -> subject.filter(any -> backingUp).flatMap(this::problem)),
                chores.stream().flatMap(each -> problem(each).stream()).findFirst(),
                schedule.map(Schedule::policies).orElse(List.of()),
                grace,
                grace.flatMap(
                        any -> new ScheduleComparison(backups, backups, nowMs).expiring(chain)),
                chain.damaged(),
                chain.expiry().map(Chain.Deleted::keepMs),
                chain.expiry().flatMap(Chain.Deleted::expiresFromMs));
    }

    private boolean isLate(long takenAtMs, List<BackupRule> rules) {
        return plan.time().nowMs() - takenAtMs
                > 2 * BackupRule.shortest(rules).everyMs() + GRACE_MS;
    }

    private Optional<Problem> problem(String subject) {
        return workers.problem(subject).map(this::told);
    }

    /** Its words may name a store's address, or another project's volume. */
    Problem told(Problem problem) {
        return tenant.isEmpty()
                ? problem
                : new Problem(
                        problem.code(),
                        "the work has failed with " + problem.code(),
                        "ask an operator");
    }

    /** By name. */
    private Stream<Volume> ownVolumes() {
        return plan.image()
                .volumes()
                .byNameFrom("")
                .filter(
                        volume ->
                                volume.exists()
                                        && sees(volume.project())
                                        && backups.followerOf(volume.id()).isEmpty());
    }

    public List<BackupPolicyView> policies() {
        return tenant.isPresent() ? List.of() : new PolicyReports(plan, workers).all();
    }

    /** Why volumes that should have a schedule have none. */
    public List<Problem> unscheduled() {
        return tenant.isPresent() ? List.of() : new LapseReports(plan).problems();
    }

    public Stream<UnprotectedView> unprotected() {
        PolicyReports policies = new PolicyReports(plan, workers);
        return ownVolumes()
                .filter(
                        volume ->
                                backups.chainsOf(volume.id()).stream()
                                        .noneMatch(
                                                chain ->
                                                        chain.phase() == Chain.Phase.SCHEDULED
                                                                && !chain.kept().isEmpty()))
                .map(
                        volume ->
                                new UnprotectedView(
                                        volume.name(),
                                        volume.project(),
                                        volume.sizeBytes(),
                                        !backups.schedulesOf(volume.id()).isEmpty(),
                                        policies.problem(volume).map(this::told)));
    }

    public BackupSummaryView summary() {
        int without = (int) unprotected().count();
        return new BackupSummaryView(
                workers.alive(),
                backups.stores().size(),
                (int) ownVolumes().count() - without,
                without,
                standbys().size());
    }

    private Optional<Volume> volumeOf(Follower.Member member) {
        return plan.image().volumes().find(member.volume());
    }

    private Stream<Follower> followers(boolean standby) {
        return backups.followers().values().stream()
                .filter(
                        each ->
                                each.standby() == standby
                                        && !(standby && each.phase() == Follower.Phase.OVER)
                                        && each.members().stream().anyMatch(this::sees));
    }

    private boolean sees(Follower.Member member) {
        return sees(member.project())
                && sees(volumeOf(member).map(Volume::project).orElse(member.project()));
    }

    /** The oldest first. */
    public List<RestoreView> restores() {
        return followers(false).map(this::restore).toList();
    }

    public RestoreView restore(long volume) {
        return restore(restoring(volume));
    }

    Follower restoring(long volume) {
        return followers(false)
                .filter(each -> each.volumes().get(0).value() == volume)
                .findFirst()
                .orElseThrow(() -> Backups.missing("restore " + volume, "mirach volume ls"));
    }

    RestoreView restore(Follower follower) {
        Follower.Member member = follower.members().get(0);
        Backup backup = member.content().backup();
        String subject = BackupPlan.subjectOf(follower);
        boolean over = follower.phase() == Follower.Phase.OVER;
        RestoreView.State ended =
                follower.problem().isPresent() ? RestoreView.State.FAILED : RestoreView.State.DONE;
        Optional<Problem> problem =
                follower.phase() == Follower.Phase.SUSPENDED
                        ? Optional.of(Problems.SUSPENDED_RESTORE)
                        : follower.problem()
                                .map(this::told)
                                .or(
                                        () ->
                                                problem(subject)
                                                        .filter(
                                                                any ->
                                                                        follower.phase()
                                                                                == Follower.Phase
                                                                                        .FOLLOWING));
        return new RestoreView(
                member.volume().value(),
                volumeOf(member).map(Volume::name).orElse(member.name()),
                member.project(),
                follower.store(),
                backup.id(),
                backup.takenAtMs(),
                over ? ended : RestoreView.State.RUNNING,
                workers.progress(subject).filter(any -> !over),
                problem,
                Optional.empty());
    }

    /** The oldest first. */
    public List<StandbyView> standbys() {
        return followers(true).map(this::standby).toList();
    }

    StandbyView standby(Follower follower) {
        StandbyView.State state =
                switch (follower.phase()) {
                    case FOLLOWING -> StandbyView.State.FOLLOWING;
                    case SUSPENDED -> StandbyView.State.SUSPENDED;
                    case FENCING, ROLLING_BACK, SHRINKING, OVER -> StandbyView.State.OPENING;
                };
        String subject = BackupPlan.subjectOf(follower);
        return new StandbyView(
                follower.id(),
                follower.store(),
                state,
                follower.members().stream().filter(this::sees).map(this::member).toList(),
                follower.members().stream()
                        .map(member -> member.content().backup())
                        .anyMatch(
                                backup ->
                                        !backup.last()
                                                && isLate(backup.takenAtMs(), backup.rules())),
                workers.progress(subject).filter(any -> follower.claim().isPresent()),
                problem(subject)
                        .or(() -> Promotions.missingVolumes(follower.backups()).map(this::told)),
                List.of());
    }

    private StandbyView.Member member(Follower.Member member) {
        Backup backup = member.content().backup();
        Optional<Volume> volume = volumeOf(member);
        return new StandbyView.Member(
                volume.map(Volume::name).orElse(member.name()),
                volume.map(Volume::project).orElse(member.project()),
                backup.id().chain(),
                member.content()
                        .whole()
                        .filter(any -> member.content().checked())
                        .flatMap(id -> volume.flatMap(own -> own.snapshot(id)))
                        .map(
                                snapshot ->
                                        new StandbyView.Held(
                                                backup.id().number(),
                                                backup.takenAtMs(),
                                                snapshot.name(),
                                                backup.last())));
    }

    /** By name, going by the surveys of at most that age. */
    public List<KeyView> keys(long maxAgeMs) {
        return new KeyReports(backups, new KeySurveys(backups, workers), maxAgeMs)
                .all(this::volumeOf);
    }

    /** The name that a key's volume has, or had last. */
    Optional<String> volumeOf(WrappingKey key) {
        return key.volume()
                .map(
                        id ->
                                plan.image()
                                        .volumes()
                                        .find(id)
                                        .map(Volume::name)
                                        .or(
                                                () ->
                                                        backups.chainsOf(id).stream()
                                                                .map(Chain::name)
                                                                .findFirst())
                                        .or(
                                                () ->
                                                        key.erasure()
                                                                .flatMap(
                                                                        erasure ->
                                                                                backups.erasure(
                                                                                                erasure)
                                                                                        .volume()))
                                        .orElse("(deleted)"));
    }

    /** The oldest first. */
    public Stream<ErasureView> erasures() {
        return backups.erasures().values().stream().map(BackupReports::view);
    }

    public static ErasureView view(Erasure erasure) {
        return new ErasureView(
                erasure.id(),
                erasure.project(),
                erasure.volume(),
                erasure.keys(),
                erasure.chains().stream().map(Erasure.Erased::chain).toList(),
                erasure.ordered().atMs(),
                erasure.confirmed().isPresent());
    }
}
