package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.digest;
import static io.mirach.server.admin.http.HttpMessages.nodeName;
import static io.mirach.server.admin.http.HttpMessages.pg;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.AdviceView;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.ClusterRecoveryView;
import io.mirach.admin.DfView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.RecoveryView;
import io.mirach.admin.Routes;
import io.mirach.admin.ScrubRequest;
import io.mirach.admin.SpaceView;
import io.mirach.admin.StatusView;
import io.mirach.admin.UpgradeView;
import io.mirach.admin.VerificationOrder;
import io.mirach.admin.VerificationView;
import io.mirach.admin.access.CapacityView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The admin API's routes about the cluster, its nodes, gateways and placement groups. */
final class ClusterRoutes {
    private ClusterRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(Routes.STATUS, Permission.OBSERVE)
                .named("getStatus", "Show the cluster's health, with reasons and remedies")
                .answers(StatusView.class, (admin, request) -> admin.statusAdmin().status());
        routes.get(Routes.DF, Permission.OBSERVE)
                .named("getFreeSpace", "Show the free space of each data dir")
                .answers(
                        DfView.class,
                        (admin, request) -> admin.statusAdmin().observedReports().space().df());
        routes.get(Routes.CAPACITY, Permission.SEE_CAPACITY)
                .named("getCapacity", "Show the space for the caller's volumes in the default pool")
                .answers(CapacityView.class, (admin, request) -> admin.poolAdmin().capacity());
        routes.get(Routes.SPACE, Permission.OBSERVE)
                .named("getSpaceUse", "Show what takes the space")
                .paged()
                .answers(
                        SpaceView.class,
                        (admin, request) -> admin.statusAdmin().space(new Paging(request)));
        routes.about("Attachments")
                .get(Routes.GATEWAYS, Permission.SEE_VOLUMES)
                .named("listGateways", "List gateways")
                .paged()
                .lists(
                        GatewayView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request, admin.gatewayAdmin().all(), GatewayView::name));
        routes.about("Attachments")
                .delete(Routes.GATEWAY, Permission.ENROL)
                .named("removeGateway", "Remove a gateway")
                .details(
                        "One that is up or holds volumes needs `force`. A platform removes only those that are restricted to its project.")
                .takes(Parameter.FORCE)
                .does(
                        (admin, request) ->
                                admin.gatewayAdmin()
                                        .remove(
                                                nodeName(request),
                                                Query.of(request).isSet(Parameter.FORCE)));
        routes.post(Routes.CLUSTER_UPGRADE, Permission.ADMINISTER)
                .named("upgradeCluster", "Raise the cluster's level")
                .details("The field `upgrade` of the status shows the progress.")
                .takes(Parameter.WITHOUT)
                .answers(
                        UpgradeView.class,
                        (admin, request) ->
                                admin.statusAdmin()
                                        .raiseLevel(
                                                Query.of(request)
                                                        .filled(Parameter.WITHOUT)
                                                        .flatMap(
                                                                nodes ->
                                                                        Stream.of(
                                                                                nodes.split(
                                                                                        ",", -1)))
                                                        .collect(Collectors.toSet())));
        recovery(routes);
        nodes(routes.about("Nodes"));
        placementGroups(routes.about("Placement groups"));
    }

    private static void recovery(ApiRoutes routes) {
        routes.get(Routes.CLUSTER_RECOVERY, Permission.AT_THE_NODE)
                .named("previewClusterRecovery", "Show what is left of the metadata group")
                .details("Fails as the recovery would.")
                .answersHere(
                        ClusterRecoveryView.class,
                        (node, request) -> node.member().recovery().look());
        routes.post(Routes.CLUSTER_RECOVERY, Permission.AT_THE_NODE)
                .named("recoverCluster", "Recover the metadata group from this node's replica")
                .details("The node starts again.")
                .destroys()
                .body(ClusterRecoverRequest.class)
                .answersHere(
                        ClusterRecoveryView.class,
                        (node, request, body) ->
                                node.member()
                                        .recovery()
                                        .recover(
                                                ApiCallers.of(request),
                                                ApiCallers.action(request)));
        routes.delete(Routes.CLUSTER_RECOVERY, Permission.ADMINISTER)
                .named("finishClusterRecovery", "Declare that all is checked after a recovery")
                .does((admin, request) -> admin.endRecovery());
    }

    private static void nodes(ApiRoutes routes) {
        routes.get(Routes.NODES, Permission.OBSERVE)
                .named("listNodes", "List nodes")
                .paged()
                .lists(
                        NodeSummary.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.statusAdmin().observedReports().nodes(),
                                        NodeSummary::name));
        routes.get(Routes.NODE_LOSS, Permission.OBSERVE)
                .named("previewNodeLoss", "Show whether a node may be lost now")
                .answers(
                        LossView.class,
                        (admin, request) -> admin.nodeAdmin().loss(nodeName(request)));
        routes.get(Routes.ADVICE, Permission.OBSERVE)
                .named("getAdvice", "Show what to do next")
                .answers(AdviceView.class, (admin, request) -> admin.nodeAdmin().advice());
        routes.post(Routes.NODES, Permission.ADMINISTER)
                .named("addNode", "Add a node, or replace its lost data dirs")
                .body(AddNodeRequest.class)
                .answers(NodeSummary.class, (admin, request, body) -> admin.nodeAdmin().add(body));
        routes.post(Routes.NODE_DUTY, Permission.MAINTAIN)
                .named("setNodeDuty", "Begin or end a node's draining or maintenance")
                .body(NodeDutyRequest.class)
                .answers(
                        NodeSummary.class,
                        (admin, request, body) ->
                                admin.nodeAdmin().setDuty(nodeName(request), body));
        routes.delete(Routes.NODE_OF_CLUSTER, Permission.ADMINISTER)
                .named("removeNode", "Remove a node that is drained")
                .does((admin, request) -> admin.nodeAdmin().remove(nodeName(request)));
    }

    private static void placementGroups(ApiRoutes routes) {
        routes.get(Routes.PGS, Permission.OBSERVE)
                .named("listPlacementGroups", "List placement groups and their replicas")
                .paged()
                .lists(
                        PgView.class,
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
        routes.post(Routes.PGS_SCRUB, Permission.MAINTAIN)
                .named("scrubPlacementGroups", "Scrub placement groups soon")
                .body(ScrubRequest.class)
                .does((admin, request, body) -> admin.scrubAdmin().scrub(body));
        routes.get(Routes.PG_VERIFICATION, Permission.OBSERVE)
                .named("getVerification", "Show whether a group's replicas were equal")
                .answers(
                        VerificationView.class,
                        (admin, request) ->
                                admin.scrubAdmin().verification(pg(request), digest(request)));
        routes.post(Routes.PG_VERIFY, Permission.MAINTAIN)
                .named("verifyPlacementGroup", "Begin to compare a group's replicas")
                .answers(
                        VerificationOrder.class,
                        (admin, request) -> admin.scrubAdmin().verify(pg(request)));
        routes.get(Routes.PG_RECOVERY, Permission.OBSERVE)
                .named("previewGroupRecovery", "Show what a group's recovery would keep and lose")
                .takes(Parameter.FROM, Parameter.EMPTY)
                .answers(
                        RecoveryView.class,
                        (admin, request) ->
                                admin.recoveryAdmin()
                                        .look(
                                                pg(request),
                                                Query.of(request).text(Parameter.FROM),
                                                Query.of(request).isSet(Parameter.EMPTY)));
        routes.post(Routes.PG_RECOVERY, Permission.ADMINISTER)
                .named("recoverGroup", "Recover a group that has lost its quorum")
                .destroys()
                .body(RecoverRequest.class)
                .answers(
                        RecoveryView.class,
                        (admin, request, body) -> admin.recoveryAdmin().recover(pg(request), body));
        routes.delete(Routes.PG_RECOVERY, Permission.ADMINISTER)
                .named("finishGroupRecovery", "Delete what a group was before its recovery")
                .does((admin, request) -> admin.recoveryAdmin().discard(pg(request)));
    }
}
