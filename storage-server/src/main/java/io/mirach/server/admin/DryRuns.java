package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.DryRunRequest;
import io.mirach.admin.Routes;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.InnerRequest;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.leader.DryRun;
import java.util.List;
import java.util.Optional;

/**
 * The route that checks calls of other routes. It is no flag of theirs: an older leader would
 * ignore a flag and make the change.
 */
record DryRuns(List<ApiRoutes.Row> rows) {
    /**
     * What a dry run of a route runs.
     *
     * @param here on the node that is asked; it only reads
     * @param onLeader the route's own handler; empty if the leader has no part in it
     */
    record Checks(
            RouteDraft.Order<ThisNode> here, Optional<RouteDraft.Order<ClusterAdmin>> onLeader) {}

    void addTo(ApiRoutes routes) {
        routes.post(Routes.DRY_RUN, Permission.LOCATE)
                .named("dryRun", "Check changes without making them")
                .details(
                        "Each call needs its own route's permission. The answer is that of the first refused call, or 204.")
                .body(DryRunRequest.class)
                .doesHere(this::check);
    }

    private void check(ThisNode node, Context request, DryRunRequest body)
            throws InterruptedException {
        Exchange.endWithCaller();
        DryRunRequest.Call first = body.calls().get(0);
        admit(node, request, first, (checks, inner) -> {});
        if (body.calls().size() > 1
                || rowOf(first).checks().flatMap(Checks::onLeader).isPresent()) {
            node.onLeader(request, (admin, same) -> checkOnLeader(node, admin, request, body));
        }
    }

    private void checkOnLeader(
            ThisNode node, ClusterAdmin admin, Context request, DryRunRequest body)
            throws InterruptedException {
        DryRun run = new DryRun();
        ClusterAdmin dry = admin.in(run);
        for (DryRunRequest.Call call : body.calls()) {
            admit(
                    node,
                    request,
                    call,
                    (checks, inner) -> {
                        var handler = checks.onLeader().orElseThrow(() -> noDryRun(call));
                        node.requireParameters(inner);
                        run.check(() -> handler.carryOut(dry, inner));
                    });
        }
    }

    /** Checks what a node checks of the real call before it forwards it. */
    private void admit(
            ThisNode node, Context outer, DryRunRequest.Call call, RouteDraft.Order<Checks> then)
            throws InterruptedException {
        ApiRoutes.Row row = rowOf(call);
        node.callers().require(outer, row.route().permission());
        Checks checks = row.checks().orElseThrow(() -> noDryRun(call));
        try (InnerRequest inner = new InnerRequest(outer, call, row.route())) {
            Context request = inner.context();
            Query.read(request, row.route());
            HttpMessages.requireUnderstood(request, row.route());
            checks.here().carryOut(node, request);
            then.carryOut(checks, request);
        }
    }

    private ApiRoutes.Row rowOf(DryRunRequest.Call call) {
        String path = InnerRequest.pathOf(call);
        return rows.stream()
                .filter(
                        row ->
                                row.route().method().name().equals(call.method())
                                        && row.route().serves(path))
                .findFirst()
                .orElseThrow(() -> noDryRun(call));
    }

    private static MirachException noDryRun(DryRunRequest.Call call) {
        return new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "there is no dry run of " + call.method() + " " + call.path())
                .withRemedy("see docs/http-api.md");
    }
}
