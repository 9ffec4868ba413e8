package io.mirach.server.telemetry;

import com.codahale.metrics.Timer;
import io.mirach.metrics.Metrics;
import io.mirach.raft.CommandTimes;
import io.mirach.server.history.LoadReport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Where the time of writes goes in the placement groups that one data dir leads. Each write counts
 * once in each stage. Thread-safe.
 */
final class StageMetrics implements CommandTimes {
    private final List<Supplier<LoadReport.Stage>> reports = new ArrayList<>();
    private final Timer queue;
    private final Timer log;
    private final Timer sync;
    private final Timer apply;

    StageMetrics(Metrics metrics, String dir) {
        this.queue = timer(metrics, dir, "queue");
        this.log = timer(metrics, dir, "log");
        this.sync = timer(metrics, dir, "sync");
        this.apply = timer(metrics, dir, "apply");
    }

    private Timer timer(Metrics metrics, String dir, String stage) {
        Timer timer =
                metrics.timer(
                        "mirach_stage_duration_seconds",
                        "Time that a write spent in a stage of its way.",
                        "stage",
                        stage,
                        "dir",
                        dir);
        Unreported unreported = new Unreported();
        reports.add(() -> LoadReport.Stage.of(dir, stage, unreported.take(timer, 0)));
        return timer;
    }

    /** What was measured since the last call. For one thread. */
    Stream<LoadReport.Stage> takeUnreported() {
        return reports.stream().map(Supplier::get).filter(stage -> stage.writes() > 0);
    }

    @Override
    public void queued(long nanos) {
        queue.update(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void applied(int commands, long logNanos, long syncNanos, long applyNanos) {
        for (int i = 0; i < commands; i++) {
            log.update(logNanos, TimeUnit.NANOSECONDS);
            sync.update(syncNanos, TimeUnit.NANOSECONDS);
            apply.update(applyNanos, TimeUnit.NANOSECONDS);
        }
    }
}
