package io.mirach.server.simulation.backup;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.JobId;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.worker.BackupWorker;
import io.mirach.backup.worker.SimulatedWorker;
import io.mirach.client.MirachClient;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A machine with key files and a backup worker, which can crash or stall in the middle of a job.
 */
final class WorkerHost {
    // Longer than the leader waits before it gives the jobs to another worker.
    private static final long STALL_NANOS = 40 * World.SECOND;

    final Site site;
    final Path keys;
    boolean reachesStore = true;
    long storeDelayNanos;
    long clockAheadMs;

    /** The worker stalls at such a report, and leaves its delivery to the caller. */
    Predicate<JobReport> pausesAt = report -> false;

    Consumer<JobId> onJob = job -> {};

    private final World world;
    private final Ledger ledger;
    private final String name;
    private Optional<Life> life = Optional.empty();
    private int changesUntilFault;
    private long stalledUntilNanos;

    WorkerHost(World world, Ledger ledger, Site site, Path keys) {
        this.world = world;
        this.ledger = ledger;
        this.site = site;
        this.keys = keys;
        this.name = keys.getFileName().toString();
    }

    void start() {
        life = life.or(() -> Optional.of(new Life()));
    }

    void stop() {
        life.ifPresent(
                last -> {
                    last.process.freeze(0);
                    last.process.start(last.worker::close);
                });
        life = Optional.empty();
        stalledUntilNanos = 0;
    }

    /** After that many changes in the store or the log; 0 for never. */
    void failAfter(int changes) {
        changesUntilFault = changes;
    }

    void unwatch() {
        pausesAt = report -> false;
        onJob = job -> {};
    }

    boolean isHealthy() {
        return life.isPresent()
                && reachesStore
                && changesUntilFault == 0
                && world.now() >= stalledUntilNanos;
    }

    @Override
    public String toString() {
        return name;
    }

    private final class Life implements SimulatedWorker.Surroundings {
        final SimulatedProcess process = new SimulatedProcess(world, name);
        final ObjectStore store = ledger.bucket.connect(this::storeAnswers, this::changed);
        final BackupWorker worker = SimulatedWorker.start(process, keys, this);

        private boolean isAlive() {
            return life.equals(Optional.of(this));
        }

        private boolean storeAnswers() {
            if (storeDelayNanos > 0) {
                world.pause(storeDelayNanos);
            }
            return isAlive() && reachesStore;
        }

        private void requireAlive() {
            if (!isAlive()) {
                throw new MirachException(ErrorCode.SHUTTING_DOWN, name + " has crashed");
            }
        }

        private void changed() {
            if (changesUntilFault == 0 || --changesUntilFault > 0) {
                return;
            }
            if (world.chance(0.3)) {
                stall();
            } else {
                world.trace("crashes");
                stop();
            }
        }

        private void stall() {
            world.trace("stalls");
            process.freeze(STALL_NANOS);
            stalledUntilNanos = world.now() + STALL_NANOS;
        }

        @Override
        public WorkView work(WorkRequest request) {
            requireAlive();
            WorkView work;
            try {
                work = site.desk().work(request);
            } catch (RuntimeException e) {
                // The worker would only ask again.
                if (!(e instanceof MirachException)) {
                    world.fail(e);
                }
                throw e;
            }
            requireAlive();
            for (WorkView.Given given : work.jobs()) {
                onJob.accept(given.id());
                if (given.job() instanceof BackupJob.BackUp job) {
                    ledger.begun(site, job);
                }
            }
            return work;
        }

        @Override
        public void report(JobReport report) {
            requireAlive();
            if (pausesAt.test(report)) {
                stall();
                return;
            }
            site.desk().report(report);
            if (report.step().orElse(null) instanceof JobStep.Published published) {
                ledger.acknowledged(site, published.schedule());
            }
            report.step().ifPresent(step -> changed());
        }

        @Override
        public long clockAheadMs() {
            return clockAheadMs;
        }

        @Override
        public ObjectStore store() {
            return store;
        }

        @Override
        public MirachClient client(String ownerProofSha256) {
            requireAlive();
            return new MemoryClient(site, name, ownerProofSha256);
        }
    }
}
