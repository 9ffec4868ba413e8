package io.mirach.server.store.failure;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The background jobs of one data dir that fail again and again, for the cluster's health. Jobs
 * retry at their own pace, from every second to every ten minutes, and some never report a success.
 * So a job also counts as well once its next failure is overdue. Thread-safe; never blocks.
 */
@NullMarked
public final class FailingJobs {
    private static final int LASTING_FAILURES = 3;
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);
    // More than 2, since retries may back off by doubling.
    private static final int OVERDUE_PAUSES = 3;
    private static final long FORGOTTEN_NANOS = TimeUnit.MINUTES.toNanos(30);

    /** A job that keeps failing, with its last error. */
    public record Failure(String job, String error, long forMs) {}

    /** The failures of a job since its last success. */
    private record Streak(
            Job job, String error, long count, long firstNanos, long lastNanos, long pauseNanos) {
        boolean isOver(long now) {
            return job.ended.getAsBoolean() || now - lastNanos > FORGOTTEN_NANOS;
        }

        boolean isLasting(long now) {
            return count >= LASTING_FAILURES
                    && lastNanos - firstNanos >= LASTING_NANOS
                    && now - lastNanos <= Math.max(LASTING_NANOS, OVERDUE_PAUSES * pauseNanos);
        }
    }

    private final LongSupplier nanoTime;
    // By the job's name. Under itself.
    private final Map<String, Streak> streaks = new TreeMap<>();

    public FailingJobs(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * A job of the whole data dir. Equal names mean the same job, so the result need not be kept.
     *
     * @param name for operators, such as "growing the ballast"
     */
    public Job job(String name) {
        return job(name, () -> false);
    }

    /**
     * @param ended whether what the job works on is closed; must not block
     */
    public Job job(String name, BooleanSupplier ended) {
        return new Job(name, ended);
    }

    /** Those that have failed three times and for half a minute, and still do; by name. */
    public List<Failure> lasting() {
        synchronized (streaks) {
            long now = nanoTime.getAsLong();
            streaks.values().removeIf(streak -> streak.isOver(now));
            return streaks.values().stream()
                    .filter(streak -> streak.isLasting(now))
                    .map(
                            streak ->
                                    new Failure(
                                            streak.job.name,
                                            streak.error,
                                            TimeUnit.NANOSECONDS.toMillis(now - streak.firstNanos)))
                    .toList();
        }
    }

    /** Where one job tells how its attempts end. */
    public final class Job {
        private final String name;
        private final BooleanSupplier ended;

        private Job(String name, BooleanSupplier ended) {
            this.name = name;
            this.ended = ended;
        }

        public void failed(Throwable cause) {
            failed(cause.toString());
        }

        public void failed(String error) {
            if (ended.getAsBoolean()) {
                return;
            }
            synchronized (streaks) {
                long now = nanoTime.getAsLong();
                Streak before = streaks.get(name);
                streaks.put(
                        name,
                        before == null || before.isOver(now)
                                ? new Streak(this, error, 1, now, now, 0)
                                : new Streak(
                                        this,
                                        error,
                                        before.count + 1,
                                        before.firstNanos,
                                        now,
                                        Math.max(before.pauseNanos, now - before.lastNanos)));
            }
        }

        /** Only for the work that may have failed: a step that skips it would hide the failures. */
        public void succeeded() {
            synchronized (streaks) {
                streaks.remove(name);
            }
        }
    }
}
