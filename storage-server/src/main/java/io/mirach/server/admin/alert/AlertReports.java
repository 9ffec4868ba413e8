package io.mirach.server.admin.alert;

import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.alert.AlertTargetView;
import io.mirach.admin.alert.AlertTargetView.Test;
import io.mirach.admin.alert.AlertTargetView.TestState;
import io.mirach.model.Replica;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.alert.AlertState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What the API and the health say about alert targets. None of it has a secret. Pure. */
public record AlertReports(MetaState state) {
    /** By name. */
    public List<AlertTargetView> all() {
        return state.alerts().values().stream().map(this::view).toList();
    }

    /** One for each target that has failed. */
    public List<Reason> reasons() {
        return all().stream().flatMap(view -> reason(view).stream()).toList();
    }

    private AlertTargetView view(AlertState alert) {
        return new AlertTargetView(
                alert.target().name(),
                alert.target().destination(),
                alert.target().heartbeatUrl().isPresent(),
                Optional.of(alert.delivery().sentAtMs()).filter(atMs -> atMs > 0),
                Optional.of(alert.failure()).filter(why -> !why.isEmpty()),
                alert.test().map(this::tests).orElse(List.of()));
    }

    private List<Test> tests(AlertState.Test test) {
        return state.image().orElseThrow().metaReplicas().replicas().stream()
                .map(Replica::node)
                .sorted()
                .map(
                        node -> {
                            String failure = test.failures().get(node);
                            if (failure == null) {
                                return new Test(node, TestState.PENDING, "");
                            }
                            return new Test(
                                    node,
                                    failure.isEmpty() ? TestState.SENT : TestState.FAILED,
                                    failure);
                        })
                .toList();
    }

    private static Optional<Reason> reason(AlertTargetView view) {
        List<String> failures =
                Stream.concat(
                                view.failure().stream(),
                                view.tests().stream()
                                        .filter(test -> test.state() == TestState.FAILED)
                                        .map(
                                                test ->
                                                        "the test from node %s failed: %s"
                                                                .formatted(
                                                                        test.node(),
                                                                        test.failure())))
                        .toList();
        return failures.stream()
                .findFirst()
                .map(
                        first ->
                                new Reason(
                                        Health.WARN,
                                        "ALERT_FAILING",
                                        "alert target " + view.name() + ": " + first,
                                        "fix that, then: mirach alert test " + view.name(),
                                        failures.size() > 1 ? failures : List.of()));
    }
}
