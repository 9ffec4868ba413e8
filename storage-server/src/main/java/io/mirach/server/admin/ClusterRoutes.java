package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.body;
import static io.mirach.server.admin.http.HttpMessages.digest;
import static io.mirach.server.admin.http.HttpMessages.nodeName;
import static io.mirach.server.admin.http.HttpMessages.pg;

import io.javalin.http.HandlerType;
import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.ScrubRequest;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;

/** The admin API's routes about the cluster, its nodes, gateways and placement groups. */
final class ClusterRoutes {
    private ClusterRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(
                Routes.STATUS,
                Permission.OBSERVE,
                (admin, request) -> admin.statusAdmin().status());
        routes.get(
                Routes.DF,
                Permission.OBSERVE,
                (admin, request) -> admin.statusAdmin().observedReports().space().df());
        routes.list(
                Routes.SPACE,
                Permission.OBSERVE,
                (admin, request) -> admin.statusAdmin().space(new Paging(request)));
        routes.list(
                Routes.GATEWAYS,
                Permission.SEE_VOLUMES,
                (admin, request) ->
                        Paging.byName(request, admin.gatewayAdmin().all(), GatewayView::name));
        routes.delete(
                Routes.GATEWAY,
                Permission.ADMINISTER,
                (admin, request) ->
                        admin.gatewayAdmin()
                                .remove(
                                        nodeName(request),
                                        Query.of(request).isSet(Parameter.FORCE)),
                Parameter.FORCE);
        routes.post(
                Routes.CLUSTER_UPGRADE,
                Permission.ADMINISTER,
                (admin, request) -> admin.statusAdmin().raiseLevel());
        recovery(routes);
        nodes(routes);
        placementGroups(routes);
    }

    private static void recovery(ApiRoutes routes) {
        routes.here(
                HandlerType.GET,
                Routes.CLUSTER_RECOVERY,
                Permission.AT_THE_NODE,
                request -> HttpMessages.answer(request, routes.member().recovery().look()));
        routes.destroyHere(
                Routes.CLUSTER_RECOVERY,
                Permission.AT_THE_NODE,
                request -> {
                    body(request, ClusterRecoverRequest.class);
                    HttpMessages.answer(
                            request,
                            routes.member()
                                    .recovery()
                                    .recover(ApiCallers.of(request), ApiCallers.action(request)));
                });
        routes.delete(
                Routes.CLUSTER_RECOVERY,
                Permission.ADMINISTER,
                (admin, request) -> admin.endRecovery());
    }

    private static void nodes(ApiRoutes routes) {
        routes.list(
                Routes.NODES,
                Permission.OBSERVE,
                (admin, request) ->
                        Paging.byName(
                                request,
                                admin.statusAdmin().observedReports().nodes(),
                                NodeSummary::name));
        routes.get(
                Routes.NODE_LOSS,
                Permission.OBSERVE,
                (admin, request) -> admin.nodeAdmin().loss(nodeName(request)));
        routes.get(
                Routes.ADVICE, Permission.OBSERVE, (admin, request) -> admin.nodeAdmin().advice());
        routes.post(
                Routes.NODES,
                Permission.ADMINISTER,
                (admin, request) -> admin.nodeAdmin().add(body(request, AddNodeRequest.class)));
        routes.post(
                Routes.NODE_DUTY,
                Permission.MAINTAIN,
                (admin, request) ->
                        admin.nodeAdmin()
                                .setDuty(nodeName(request), body(request, NodeDutyRequest.class)));
        routes.delete(
                Routes.NODE_OF_CLUSTER,
                Permission.ADMINISTER,
                (admin, request) -> admin.nodeAdmin().remove(nodeName(request)));
    }

    private static void placementGroups(ApiRoutes routes) {
        routes.list(
                Routes.PGS,
                Permission.OBSERVE,
                (admin, request) ->
                        new Paging(request)
                                .of(
                                        admin
                                                .statusAdmin()
                                                .observedReports()
                                                .placementGroups()
                                                .stream(),
                                        view -> new Paging.Cursor("pg", view.id()))
                                .toList());
        routes.order(
                Routes.PGS_SCRUB,
                Permission.MAINTAIN,
                (admin, request) -> admin.scrubAdmin().scrub(body(request, ScrubRequest.class)));
        routes.get(
                Routes.PG_VERIFICATION,
                Permission.OBSERVE,
                (admin, request) -> admin.scrubAdmin().verification(pg(request), digest(request)));
        routes.post(
                Routes.PG_VERIFY,
                Permission.MAINTAIN,
                (admin, request) -> admin.scrubAdmin().verify(pg(request)));
        routes.get(
                Routes.PG_RECOVERY,
                Permission.OBSERVE,
                (admin, request) ->
                        admin.recoveryAdmin()
                                .look(
                                        pg(request),
                                        Query.of(request).text(Parameter.FROM),
                                        Query.of(request).isSet(Parameter.EMPTY)),
                Parameter.FROM,
                Parameter.EMPTY);
        routes.destroy(
                Routes.PG_RECOVERY,
                Permission.ADMINISTER,
                (admin, request) ->
                        admin.recoveryAdmin()
                                .recover(pg(request), body(request, RecoverRequest.class)));
        routes.delete(
                Routes.PG_RECOVERY,
                Permission.ADMINISTER,
                (admin, request) -> admin.recoveryAdmin().discard(pg(request)));
    }
}
