package io.mirach.cli.backup;

import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.JobProgress;
import io.mirach.admin.backup.RestoreView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.CliClock;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Progress;
import io.mirach.cli.Wording;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Waits for a worker's job, however long it takes, unless it is stuck. Confined to one thread. */
public final class JobWatch {
    // Longer than another worker needs to take a job over.
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(500);
    private static final Duration LINE_INTERVAL = Duration.ofSeconds(2);
    private static final Problem NO_WORKER =
            new Problem(
                    ErrorCode.NO_BACKUP_WORKER.name(),
                    "no backup worker runs",
                    "start one: see docs/backup.md");

    /** How a job that is not done stands. */
    record Standing(Optional<JobProgress> progress, Optional<Problem> problem) {}

    private final BackupClient client;
    private final CliClock clock;
    private final Progress progress;

    public JobWatch(CommandSpec spec, BackupClient client) {
        this.client = client;
        clock = MirachCommand.contextOf(spec).clock();
        progress = new Progress(spec.commandLine().getErr(), clock);
    }

    /** Fails with the job's problem if that lasts while the job gets no further. */
    <T> T await(String what, Supplier<T> look, Predicate<T> done, Function<T, Standing> standing)
            throws InterruptedException {
        long soundAtNanos = clock.nanoTime();
        long toldAtNanos = soundAtNanos - LINE_INTERVAL.toNanos();
        long mostBytes = 0;
        while (true) {
            T sight = progress.watch(look, any -> true, any -> what, PATIENCE);
            if (done.test(sight)) {
                return sight;
            }
            Standing job = standing.apply(sight);
            Optional<Problem> problem =
                    job.progress().isEmpty() && lacksWorker()
                            ? Optional.of(NO_WORKER)
                            : job.problem();
            long doneBytes = job.progress().map(JobProgress::doneBytes).orElse(0L);
            long nowNanos = clock.nanoTime();
            if (problem.isEmpty() || doneBytes > mostBytes) {
                soundAtNanos = nowNanos;
            } else if (nowNanos - soundAtNanos >= PATIENCE.toNanos()) {
                throw failure(what + " is stuck, and the cluster keeps trying", problem.get());
            }
            // A new try begins from the start.
            mostBytes = problem.isEmpty() ? 0 : Math.max(mostBytes, doneBytes);
            if (nowNanos - toldAtNanos >= LINE_INTERVAL.toNanos()) {
                toldAtNanos = nowNanos;
                progress.tell(
                        what
                                + job.progress()
                                        .map(BackupWording::of)
                                        .or(() -> problem.map(Problem::message))
                                        .map(how -> ": " + how)
                                        .orElse(""));
            }
            clock.pause(problem.isEmpty() ? LOOK_INTERVAL : LINE_INTERVAL);
        }
    }

    private boolean lacksWorker() {
        try {
            return client.summary().workers().isEmpty();
        } catch (MirachException notKnown) {
            // A tenant may not ask. Any other failure shows at the next look.
            return false;
        }
    }

    /** Waits until its volume can be used. */
    public RestoreView restore(RestoreView ordered) throws InterruptedException {
        return unlessFailed(
                await(
                        "restoring " + ordered.volume(),
                        () -> client.restore(ordered.id()),
                        now -> now.state() != RestoreView.State.RUNNING,
                        now -> new Standing(now.progress(), now.problem())));
    }

    static RestoreView unlessFailed(RestoreView restore) {
        if (restore.state() == RestoreView.State.FAILED) {
            throw failure(
                    "the restore of " + restore.volume() + " failed, and left no volume",
                    restore.problem()
                            .orElse(
                                    new Problem(
                                            ErrorCode.CONFLICT.name(), "it was cancelled", "")));
        }
        return restore;
    }

    /** Waits for a backup with a higher number or in a later chain, and says what it is. */
    String backup(ChainView chain, long aboveNumber) throws InterruptedException {
        return backup(
                chain,
                now ->
                        now.newest().map(BackupView::number).orElse(0L)
                                > (now.id().equals(chain.id()) ? aboveNumber : 0));
    }

    String backup(ChainView chain, Predicate<ChainView> done) throws InterruptedException {
        ChainView last =
                await(
                        "backing up " + BackupSource.of(chain),
                        () -> present(chain, done),
                        done.or(now -> !BackupSource.hasSchedule(now)),
                        now -> new Standing(now.progress(), now.problem()));
        BackupView newest =
                last.newest()
                        .filter(any -> done.test(last))
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.CONFLICT,
                                                        "the chain of "
                                                                + BackupSource.of(chain)
                                                                + " ended before its backup was done")
                                                .withRemedy("mirach backup ls"));
        return "%s has backup %s of %s, which added %s"
                .formatted(
                        BackupSource.of(last),
                        newest.number(),
                        Wording.moment(newest.takenAtMs()),
                        ByteSize.format(newest.addedBytes()));
    }

    /** The chain, or the one that has replaced it before it was done, as after a change of key. */
    private ChainView present(ChainView chain, Predicate<ChainView> done) {
        ChainView now;
        try {
            now = client.chain(chain.id());
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SUCH_BACKUP) {
                throw e;
            }
            // A chain that ends without a backup is removed.
            return replacement(chain).orElseThrow(() -> e);
        }
        return BackupSource.hasSchedule(now) || done.test(now)
                ? now
                : replacement(chain).orElse(now);
    }

    private Optional<ChainView> replacement(ChainView chain) {
        return client.chains().stream()
                .filter(BackupSource::hasSchedule)
                .filter(
                        next ->
                                next.volumeId() == chain.volumeId()
                                        && next.store().equals(chain.store()))
                .findFirst();
    }

    void upkeep(String doing, ChainView chain, Predicate<ChainView> done)
            throws InterruptedException {
        record Sight(ChainView chain, boolean done) {}
        await(
                doing + " " + BackupSource.of(chain),
                () -> {
                    ChainView now = client.chain(chain.id());
                    return new Sight(now, done.test(now));
                },
                Sight::done,
                now -> new Standing(now.chain().upkeepProgress(), now.chain().upkeepProblem()));
    }

    static MirachException failure(String what, Problem problem) {
        ErrorCode code =
                Arrays.stream(ErrorCode.values())
                        .filter(
                                known ->
                                        known != ErrorCode.OK
                                                && known.name().equals(problem.code()))
                        .findFirst()
                        .orElse(ErrorCode.INTERNAL);
        return new MirachException(code, what + ": " + problem.message())
                .withRemedy(problem.remedy());
    }
}
