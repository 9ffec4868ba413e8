package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.console.LoginLinks;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.LeaderForwarding;
import io.mirach.server.admin.http.Query;
import io.mirach.server.telemetry.NodeMetrics;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The node that was asked, as handlers see it.
 *
 * @param membership empty until the node is initialised
 */
record ThisNode(
        NodeControl control,
        ClusterFormation formation,
        Supplier<Optional<AdminServer.Membership>> membership,
        NodeMetrics metrics,
        ApiCallers callers,
        LoginLinks links) {

    AdminServer.Membership member() {
        return membership.get().orElseThrow(formation::notInitialised);
    }

    /** Carries the request out if this node leads the meta group, and else passes it on. */
    void onLeader(Context request, RouteDraft.Order<ClusterAdmin> handler)
            throws InterruptedException {
        AdminServer.Membership member = member();
        if (member.admin().leads()) {
            ClusterAdmin admin =
                    member.admin().as(ApiCallers.of(request), ApiCallers.action(request));
            try {
                requireParameters(request);
                handler.carryOut(admin, request);
            } catch (MirachException e) {
                throw withOutage(admin.outcomeOf(e), member, request);
            }
        } else if (request.header(LeaderForwarding.HOP_HEADER) != null) {
            throw MirachException.notLeader(Optional.empty());
        } else {
            forward(member, request);
        }
    }

    /**
     * On the leader: fails if a header does not fit the path, or a parameter needs another
     * permission.
     */
    void requireParameters(Context request) {
        IfMatch.requireHeeded(request);
        for (var guarded : Exchange.current().route().input().guarded().entrySet()) {
            if (Query.of(request).isSet(guarded.getKey())) {
                callers.require(request, guarded.getValue());
            }
        }
    }

    private static void forward(AdminServer.Membership member, Context request) {
        try {
            member.forwarding().pass(request);
        } catch (MirachException e) {
            throw withOutage(e, member, request);
        }
    }

    /** Also for a leader: one that has lost its quorum takes requests until it steps down. */
    private static MirachException withOutage(
            MirachException failure, AdminServer.Membership member, Context request) {
        if (failure.code() != ErrorCode.NOT_READY && failure.code() != ErrorCode.NOT_LEADER) {
            return failure;
        }
        return member.clusterFor(request)
                .outage()
                .map(
                        outage ->
                                new MirachException(ErrorCode.NOT_READY, outage.detail(), failure)
                                        .withRemedy(outage.remedy()))
                .orElse(failure);
    }
}
