package io.mirach.server.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Descriptions;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.FollowerChanges;
import io.mirach.server.metadata.backup.Retention;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.server.metadata.backup.SplitBrains;
import io.mirach.server.metadata.backup.WrappingKey;
import io.mirach.server.time.AgreedTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/** What workers have to do in one state of the meta group. Pure. */
public record BackupPlan(Backups backups, ClusterImage image, AgreedTime time, RecoveryHold hold) {
    private static final long MIN_POLL_MS = 2_000;
    private static final long MAX_POLL_MS = 60_000;
    private static final long SEALING_MS = 5_000;
    private static final long URGENT_MS = Long.MAX_VALUE / 4;

    /**
     * Each store has lanes of its own at each worker. So long jobs do not keep the rest from
     * starting.
     */
    enum Lane {
        WHOLE(2),
        INCREMENT(4),
        RESTORE(3),
        STANDBY(4),
        READING(1),
        UPKEEP(2),
        KEYS(1),
        RECORD(4),
        QUESTION(4);

        final int width;

        Lane(int width) {
            this.width = width;
        }
    }

    /**
     * A job that is due.
     *
     * @param holder the worker that the log names for it
     * @param pauseMs between two jobs of its subject
     * @param overdueMs how long it has been due, as far as the log shows
     * @param job empty for a backup, whose attempt is logged first
     */
    record Due(
            JobId id,
            int width,
            Optional<String> holder,
            long pauseMs,
            long overdueMs,
            Optional<Schedule> schedule,
            Supplier<Optional<BackupJob>> job) {
        Due numbered(long attempt) {
            return new Due(
                    new JobId(id.subject(), id.lane(), attempt),
                    width,
                    holder,
                    pauseMs,
                    overdueMs,
                    schedule,
                    job);
        }

        static Due of(String subject, Lane lane, String store, Supplier<BackupJob> job) {
            return new Due(
                    idOf(subject, lane, store),
                    lane.width,
                    Optional.empty(),
                    0,
                    URGENT_MS,
                    Optional.empty(),
                    () -> Optional.of(job.get()));
        }
    }

    private static JobId idOf(String subject, Lane lane, String store) {
        return new JobId(subject, lane + " " + store, 0);
    }

    /** Empty for a question about a key. */
    static String storeOf(JobId job) {
        return job.lane().substring(job.lane().indexOf(' ') + 1);
    }

    static String storeOf(BackupJob question) {
        if (question instanceof BackupJob.ExchangeMarks marks) {
            return marks.store().name();
        }
        if (question instanceof BackupJob.MarkReopened marks) {
            return marks.store().name();
        }
        if (question instanceof BackupJob.TryStore store) {
            return store.name();
        }
        if (question instanceof BackupJob.ListKeys list) {
            return list.store().name();
        }
        if (question instanceof BackupJob.ListChains list) {
            return list.store().name();
        }
        if (question instanceof BackupJob.ListBackups list) {
            return list.store().name();
        }
        return question instanceof BackupJob.Find find ? find.store().name() : "";
    }

    public static String subjectOf(Schedule schedule) {
        return "schedule/" + schedule.id();
    }

    public static String subjectOf(Follower follower) {
        return "follower/" + follower.id();
    }

    public static String subjectOf(Chain chain, BackupJob.Chore chore) {
        return "chain/" + chain.id() + " " + chore;
    }

    /**
     * The chores of a chain exclude each other: a verification must not miss what has just expired.
     */
    static String turnOf(String subject) {
        return subject.split(" ", 2)[0];
    }

    List<Due> due() {
        return due(backups.schedules().values(), backups.chains().values());
    }

    /** The same for all followers, but only for the schedules and chains of these jobs. */
    List<Due> dueAmong(List<JobId> jobs) {
        Map<Long, Schedule> schedules = new TreeMap<>();
        Map<UUID, Chain> chains = new TreeMap<>();
        for (JobId job : jobs) {
            // A subject is KIND/ID. Only chains have UUIDs, and all other ids come from one
            // counter.
            String id = turnOf(job.subject()).split("/", 2)[1];
            if (id.contains("-")) {
                UUID chain = UUID.fromString(id);
                chains.computeIfAbsent(chain, backups.chains()::get);
                backups.scheduleOf(chain).ifPresent(own -> schedules.put(own.id(), own));
            } else {
                schedules.computeIfAbsent(Long.valueOf(id), backups.schedules()::get);
            }
        }
        return due(schedules.values(), chains.values());
    }

    private List<Due> due(Collection<Schedule> schedules, Collection<Chain> chains) {
        List<Due> due = new ArrayList<>();
        backups.followers().values().stream()
                .filter(
                        each ->
                                each.phase() == Follower.Phase.FOLLOWING
                                        && FollowerChanges.isSettled(image, each.volumes()))
                .forEach(each -> due.add(due(each)));
        schedules.stream().filter(this::isDue).forEach(each -> due.add(due(each)));
        schedules.forEach(each -> marks(each).ifPresent(due::add));
        for (Chain chain : chains) {
            if (lacksRecord(chain)) {
                due.add(
                        Due.of(
                                subjectOfRecord(chain),
                                Lane.RECORD,
                                chain.store(),
                                () -> describe(chain)));
            }
            chores(chain)
                    .forEach(
                            (chore, number) ->
                                    due.add(
                                            Due.of(
                                                    subjectOf(chain, chore),
                                                    chore == BackupJob.Chore.VERIFY_SHARE
                                                            ? Lane.READING
                                                            : Lane.UPKEEP,
                                                    chain.store(),
                                                    () -> upkeep(chain, chore, number))));
        }
        return due;
    }

    private List<BackupJob.Watch> watches(Schedule schedule) {
        return backups.chainsOf(schedule).stream()
                .map(chain -> SplitBrains.watch(backups, chain))
                .toList();
    }

    /**
     * Each backup exchanges marks. This job stands in during a pause, and before a later chain's
     * first backup.
     */
    private Optional<Due> marks(Schedule schedule) {
        boolean needed =
                pause(schedule).isPresent()
                        || backups.chainsOf(schedule).stream()
                                .filter(chain -> chain.kept().isEmpty())
                                .anyMatch(
                                        chain ->
                                                !SplitBrains.watch(backups, chain)
                                                        .earlier()
                                                        .isEmpty());
        if (!needed) {
            return Optional.empty();
        }
        return Optional.of(
                new Due(
                        idOf("marks/" + schedule.chains().get(0), Lane.UPKEEP, schedule.store()),
                        Lane.UPKEEP.width,
                        Optional.empty(),
                        MAX_POLL_MS,
                        URGENT_MS,
                        Optional.empty(),
                        () ->
                                Optional.of(
                                        new BackupJob.ExchangeMarks(
                                                backups.store(schedule.store()),
                                                watches(schedule)))));
    }

    /** Not a chore, since a rename must not wait for a verification. */
    public static String subjectOfRecord(Chain chain) {
        return "record/" + chain.id();
    }

    public boolean lacksRecord(Chain chain) {
        return descriptions().isDue(chain);
    }

    private Descriptions descriptions() {
        return new Descriptions(backups, image, time.toSchedule());
    }

    private BackupJob describe(Chain chain) {
        return new BackupJob.Describe(
                backups.store(chain.store()),
                chain.id(),
                chain.key().orElseThrow(),
                descriptions().next(chain));
    }

    /** Whether a job that a worker runs can still lead to something. */
    boolean wants(JobId job) {
        String[] parts = job.subject().split("/", 2);
        if (parts.length < 2 || !parts[1].matches("\\d{1,18}")) {
            return true;
        }
        long id = Long.parseLong(parts[1]);
        return parts[0].equals("schedule")
                ? Optional.ofNullable(backups.schedules().get(id))
                        .flatMap(Schedule::run)
                        .filter(run -> run.attempt() == job.attempt())
                        .isPresent()
                : Optional.ofNullable(backups.followers().get(id))
                        .filter(follower -> follower.phase() == Follower.Phase.FOLLOWING)
                        .isPresent();
    }

    /**
     * Why a schedule is paused, if it is. A backup of a recovered volume would expire the good
     * ones, and every standby and restore would take it for the newest data.
     */
    public Optional<Problem> pause(Schedule schedule) {
        return backups.chainsOf(schedule).stream()
                .flatMap(chain -> held(chain).stream())
                .findFirst()
                .map(this::pause);
    }

    private Problem pause(Volume volume) {
        String name = volume.name();
        Optional<Doubt> doubt = Doubt.of(volume).filter(Doubt::concernsContent);
        if (doubt.isPresent()) {
            return new Problem(
                    ErrorCode.CONFLICT.name(),
                    "backups are paused, since " + doubt.get().detail(name),
                    doubt.get().remedy(name)
                            + (hold.covers(volume) ? "; " + hold.commandsToEnd(volume) : ""));
        }
        return new Problem(
                ErrorCode.CONFLICT.name(),
                "backups are paused until the recovery is ended, since volume "
                        + volume.name()
                        + " may have lost writes",
                "check the volume, or restore it from a backup; then: "
                        + hold.commandsToEnd(volume));
    }

    private Optional<Volume> held(Chain chain) {
        return image.volumes()
                .find(chain.volume())
                .filter(
                        volume ->
                                hold.covers(volume)
                                        || Doubt.of(volume)
                                                .filter(Doubt::concernsContent)
                                                .isPresent());
    }

    private boolean isDue(Schedule schedule) {
        if (pause(schedule).isPresent()) {
            return false;
        }
        if (schedule.run().isPresent()) {
            // A snapshot that waits for a placement group gives up its place in the lane.
            return isSealed(schedule)
                    || Math.abs(time.toSchedule() - schedule.uploads().get(0).backup().takenAtMs())
                            < SEALING_MS;
        }
        return Retention.isDue(backups, schedule, time.toSchedule())
                && FollowerChanges.isSettled(
                        image, backups.chainsOf(schedule).stream().map(Chain::volume).toList());
    }

    /** Whether the snapshots of its backup can be read. */
    boolean isSealed(Schedule schedule) {
        return schedule.uploads().stream()
                .allMatch(
                        upload ->
                                image.volumes()
                                        .find(upload.volume())
                                        .flatMap(volume -> volume.snapshot(upload.snapshot()))
                                        .filter(
                                                snapshot ->
                                                        snapshot.state() == Snapshot.State.READY)
                                        .isPresent());
    }

    private long overdueMs(Schedule schedule) {
        if (schedule.wish()) {
            return URGENT_MS;
        }
        long everyMs = BackupRule.shortest(schedule.rules()).everyMs();
        Chain chain = backups.chain(schedule.chains().get(0));
        return time.toSchedule()
                - chain.newest()
                        .map(newest -> newest.takenAtMs() + everyMs)
                        .orElse(chain.terms().begunAtMs());
    }

    private Due due(Schedule schedule) {
        Lane lane =
                backups.chainsOf(schedule).stream().allMatch(chain -> chain.base().isPresent())
                        ? Lane.INCREMENT
                        : Lane.WHOLE;
        return new Due(
                idOf(subjectOf(schedule), lane, schedule.store()),
                lane.width,
                schedule.run().filter(run -> run.attempt() > 0).map(Schedule.Run::worker),
                0,
                overdueMs(schedule),
                Optional.of(schedule),
                Optional::empty);
    }

    /** Empty if the attempt is not the present one. */
    Optional<BackupJob> backUp(long id, long attempt) {
        return Optional.ofNullable(backups.schedules().get(id))
                .flatMap(
                        schedule ->
                                schedule.run()
                                        .filter(run -> run.attempt() == attempt)
                                        .map(
                                                run ->
                                                        new BackupJob.BackUp(
                                                                backups.store(schedule.store()),
                                                                id,
                                                                attempt,
                                                                run.complete(),
                                                                run.uploads().stream()
                                                                        .map(this::source)
                                                                        .toList(),
                                                                watches(schedule))));
    }

    private BackupJob.Source source(Schedule.Upload upload) {
        Chain chain = backups.chain(upload.chain());
        return new BackupJob.Source(
                upload.backup(),
                upload.volume(),
                upload.snapshot(),
                descriptions().last(chain),
                chain.key(),
                backups.key(chain.terms().key()).rotation(),
                chain.base(),
                upload.rewrite(),
                upload.regions(),
                sampleFor(chain));
    }

    private Optional<WrappedKey> sampleFor(Chain chain) {
        return Optional.ofNullable(backups.keys().get(chain.terms().key()))
                .flatMap(key -> KeySurveys.sampleInUse(backups, key));
    }

    private Due due(Follower follower) {
        Lane lane = follower.checked() ? Lane.STANDBY : Lane.RESTORE;
        long everyMs =
                BackupRule.shortest(follower.members().get(0).content().backup().rules()).everyMs();
        return new Due(
                idOf(subjectOf(follower), lane, follower.store()),
                lane.width,
                follower.claim().map(Follower.Claim::worker),
                Math.max(MIN_POLL_MS, Math.min(MAX_POLL_MS, everyMs / 6)),
                URGENT_MS,
                Optional.empty(),
                () ->
                        Optional.of(
                                new BackupJob.Follow(
                                        backups.store(follower.store()),
                                        follower.id(),
                                        follower.attempt(),
                                        follower.standby(),
                                        follower.members().stream()
                                                .map(
                                                        member ->
                                                                new BackupJob.Target(
                                                                        member.volume(),
                                                                        member.content()
                                                                                .backup()
                                                                                .id(),
                                                                        member.content().checked(),
                                                                        member.content().base()))
                                                .toList(),
                                        false)));
    }

    /** Those that are due, each with its number. */
    public Map<BackupJob.Chore, Long> chores(Chain chain) {
        Map<BackupJob.Chore, Long> due = new EnumMap<>(BackupJob.Chore.class);
        boolean sweep =
                chain.sweeps().atMs() == 0
                        || (time.expires()
                                && chain.sweeps().dueAt(time.nowMs())
                                && held(chain).isEmpty());
        if (chain.phase() == Chain.Phase.REMOVING && sweep) {
            due.put(BackupJob.Chore.REMOVE, 0L);
        }
        if (chain.key().isEmpty()) {
            return due;
        }
        WrappingKey key = backups.keys().get(chain.terms().key());
        if (key != null && key.checked() && chain.key().get().rotation() < key.rotation()) {
            due.put(BackupJob.Chore.WRAP_AGAIN, (long) key.rotation());
        }
        boolean frozen = chain.phase() == Chain.Phase.FROZEN;

        if (!frozen && !chain.expired().isEmpty()) {
            due.put(BackupJob.Chore.UNPUBLISH, 0L);
        }
        chain.verifying().ifPresent(number -> due.put(BackupJob.Chore.VERIFY, number));
        if ((frozen || !chain.kept().isEmpty()) && chain.shares().dueAt(time.nowMs())) {
            due.put(BackupJob.Chore.VERIFY_SHARE, chain.shares().count() + 1);
        }
        if (!frozen && sweep) {
            due.put(BackupJob.Chore.SWEEP, chain.sweeps().count() + 1);
        }
        return due;
    }

    private BackupJob upkeep(Chain chain, BackupJob.Chore chore, long number) {
        boolean running = backups.scheduleOf(chain.id()).flatMap(Schedule::run).isPresent();
        long newest = chain.newest().map(Chain.Kept::number).orElse(0L);
        return new BackupJob.Upkeep(
                backups.store(chain.store()),
                chain.id(),
                chain.key(),
                chore,
                number,
                chore == BackupJob.Chore.UNPUBLISH
                        ? chain.expired()
                        : chain.kept().stream().map(Chain.Kept::number).toList(),
                // A frozen chain may keep backups that only its store remembered.
                Math.max(chain.lastNumber() - (running ? 1 : 0), newest),
                chain.kept().stream().mapToLong(Chain.Kept::lockedUntilMs).max().orElse(0),
                sampleFor(chain),
                chain.damaged());
    }
}
