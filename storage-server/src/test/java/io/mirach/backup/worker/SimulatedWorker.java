package io.mirach.backup.worker;

import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.Pace;
import io.mirach.backup.store.ObjectStore;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.protocol.Json;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.SimulatedThread;
import io.mirach.tls.Credentials;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A real {@link BackupWorker} on virtual time. Its jobs take turns where they call the leader. */
public final class SimulatedWorker {
    // Shared, since each has a large buffer. No job holds a part of it while another one runs.
    private static final Pace PACE = new Pace(0, 0, ImmediateEventExecutor.INSTANCE);

    /** All that a worker reaches, except its key files. */
    public interface Surroundings {
        WorkView work(WorkRequest request);

        void report(JobReport report);

        long clockAheadMs();

        ObjectStore store();

        MirachClient client(String ownerProofSha256);
    }

    private SimulatedWorker() {}

    public static BackupWorker start(SimulatedProcess process, Path keys, Surroundings around) {
        InstantSource time = () -> Scheduler.now().plusMillis(around.clockAheadMs());
        return new BackupWorker(
                        process.name(),
                        link(around),
                        shop(process.name(), keys, around),
                        time.withZone(ZoneOffset.UTC),
                        task -> thread(process.newThread(), task))
                .start();
    }

    private static LeaderLink link(Surroundings around) {
        return new LeaderLink(List::of, Credentials.NONE) {
            @Override
            WorkView work(WorkRequest request) {
                return Json.mapper().convertValue(around.work(request), WorkView.class);
            }

            @Override
            void report(JobReport report) throws InterruptedException {
                pause(Duration.ofMillis(Scheduler.random().nextInt(1, 50)));
                around.report(Json.mapper().convertValue(report, JobReport.class));
                pause(Duration.ofMillis(Scheduler.random().nextInt(1, 50)));
            }
        };
    }

    private static Workshop shop(String name, Path keys, Surroundings around) {
        // No socket is ever opened for this address.
        MirachClientConfig owner =
                MirachClientConfig.of(
                        List.of("127.0.0.1:1"), name, name, Scheduler.randomId().toString());
        BackupSettings settings = BackupSettings.ofEnvironment(Optional.of(keys), Map.of());
        return new Workshop(new WorkerConfig(settings, 0, 0), owner) {
            @Override
            Pace pace() {
                return PACE;
            }

            @Override
            ObjectStore unchecked(String store, String address) {
                return around.store();
            }

            @Override
            MirachClient client() {
                return around.client(ownerProofSha256());
            }
        };
    }

    private static Thread thread(SimulatedThread simulated, Runnable task) {
        return new Thread() {
            @Override
            public synchronized void start() {
                simulated.execute(task);
            }

            @Override
            public void interrupt() {
                simulated.shutdownNow();
            }
        };
    }
}
