package io.mirach.server.admin.alert;

import io.mirach.admin.NodeSummary;
import io.mirach.admin.alert.AddAlertRequest;
import io.mirach.admin.alert.AlertTargetView;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AlertCommand;
import io.mirach.server.metadata.alert.SealedTargets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The admin API's part about alert targets, on the meta leader. Blocks. Thread-safe. */
public final class AlertAdmin {
    // A message and a heartbeat may take 30 s each.
    private static final long TEST_MS = 70_000;
    private static final long POLL_MS = 100;

    private final MetaLeader leader;
    private final NodeObservations observations;

    public AlertAdmin(MetaLeader leader, NodeObservations observations) {
        this.leader = leader;
        this.observations = observations;
    }

    public List<AlertTargetView> all() {
        leader.awaitReady();
        return new AlertReports(leader.state()).all();
    }

    public AlertTargetView add(AddAlertRequest request) {
        leader.awaitReady();
        AlertTarget target = request.target();
        boolean replace = request.replace().orElse(false);
        change(
                leader.secrets().areSealed() && SealedTargets.hasSecrets(target)
                        ? new AlertCommand.AddSealed(
                                SealedTargets.withoutSecrets(target),
                                leader.secrets().seal(SealedTargets.text(target)),
                                replace)
                        : new AlertCommand.Add(target, replace));
        return one(request.target().name());
    }

    public void remove(String name) {
        change(new AlertCommand.Remove(name));
    }

    /** Returns once the members that are up have reported, or have had time enough. */
    public AlertTargetView test(String name) throws InterruptedException {
        leader.awaitObserved();
        change(new AlertCommand.Test(name, Scheduler.randomId()));
        long endNanos = Scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TEST_MS);
        while (awaitsReport(one(name)) && Scheduler.nanoTime() - endNanos < 0) {
            observations.awaitNews(POLL_MS);
        }
        return one(name);
    }

    private boolean awaitsReport(AlertTargetView target) {
        List<String> pending =
                target.tests().stream()
                        .filter(test -> test.state() == AlertTargetView.TestState.PENDING)
                        .map(AlertTargetView.Test::node)
                        .toList();
        return leader.reports(leader.wholeImage()).nodes().stream()
                .anyMatch(
                        node ->
                                node.state() == NodeSummary.State.UP
                                        && pending.contains(node.name()));
    }

    private void change(AlertCommand command) {
        leader.awaitReady();
        leader.change(command);
    }

    private AlertTargetView one(String name) {
        return all().stream()
                .filter(target -> target.name().equals(name))
                .findAny()
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_ALERT_TARGET,
                                        "alert target " + name + " was removed meanwhile"));
    }
}
