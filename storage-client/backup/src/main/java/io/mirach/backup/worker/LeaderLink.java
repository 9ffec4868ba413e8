package io.mirach.backup.worker;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A worker's calls to the meta leader, which a simulation overrides. It stays with a node that
 * answers. Thread-safe; blocks.
 */
class LeaderLink {
    // Well below the silence after which others get this worker's jobs.
    private static final Duration TIMEOUT = Duration.ofSeconds(12);

    private final Supplier<List<HttpEndpoint>> nodes;
    private final Credentials credentials;
    private final Map<HttpEndpoint, AdminClient> clients = new ConcurrentHashMap<>();
    private final AtomicInteger turn = new AtomicInteger();

    LeaderLink(Supplier<List<HttpEndpoint>> nodes, Credentials credentials) {
        this.nodes = nodes;
        this.credentials = credentials;
    }

    WorkView work(WorkRequest request) {
        return call(
                calls ->
                        calls.one(
                                AdminCall.repeatablePost(BackupPaths.WORK, request),
                                WorkView.class));
    }

    /** Until a leader accepts or refuses it. */
    void report(JobReport report) throws InterruptedException {
        while (true) {
            try {
                call(calls -> calls.call(AdminCall.repeatablePost(BackupPaths.REPORTS, report)));
                return;
            } catch (MirachException e) {
                if (e.code().handling() == ErrorCode.Handling.FAIL
                        && e.code() != ErrorCode.NOT_INITIALISED) {
                    throw e;
                }
                pause(Duration.ofMillis(500));
            }
        }
    }

    private <T> T call(Function<AdminCalls, T> request) {
        int now = turn.get();
        List<HttpEndpoint> all = nodes.get();
        try {
            return request.apply(
                    clients.computeIfAbsent(
                                    all.get(Math.floorMod(now, all.size())),
                                    node ->
                                            new AdminClient(
                                                    List.of(node), credentials, TIMEOUT, TIMEOUT))
                            .calls());
        } catch (MirachException e) {
            turn.compareAndSet(now, now + 1);
            throw e;
        }
    }

    static void pause(Duration time) throws InterruptedException {
        Scheduler.pause(time.toNanos());
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }
}
