package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.admin.Routes;
import io.mirach.metrics.Metrics;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.LinkMtu;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import java.util.List;
import java.util.Optional;

/** The admin API's routes that a node answers by itself, even if it belongs to no cluster. */
final class OwnRoutes {
    private OwnRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(ApiCallers.HEALTH, Permission.PUBLIC)
                .named("checkAlive", "Answer 'ok' if this process runs")
                .writesHere(
                        "text/plain",
                        (node, request) -> {
                            LinkMtu.tellIfAsked(request);
                            request.result("ok\n");
                        });
        routes.get("/metrics", Permission.OBSERVE)
                .named("getMetrics", "Show this node's metrics for Prometheus")
                .writesHere(
                        "text/plain",
                        (node, request) -> {
                            Metrics.Page page = node.metrics().page(request.header("Accept"));
                            request.contentType(page.contentType()).result(page.text());
                        });
        routes.get(Routes.OPENAPI, Permission.LOCATE)
                .named("getApiDescription", "Describe this API in OpenAPI 3.1")
                .writesHere(
                        "application/json",
                        (node, request) ->
                                request.contentType("application/json")
                                        .result(ApiDescription.open()));
        routes.get(Routes.NODE, Permission.OBSERVE)
                .named("getThisNode", "Show this node, even if it belongs to no cluster")
                .answersHere(NodeView.class, (node, request) -> node.control().view());
        routes.betweenNodes()
                .post(Routes.NODE_INIT, Permission.REPLICATE)
                .named("initNode", "Make this node a member of an open cluster")
                .body(NodeInitRequest.class)
                .answersHere(
                        NodeView.class, (node, request, body) -> node.control().initialise(body));
        routes.post(Routes.CLUSTER_INIT, Permission.ADMINISTER)
                .named("initCluster", "Form an open cluster of new nodes")
                .takes(Parameter.NO_AUTHENTICATION)
                .body(InitRequest.class)
                .answersHere(
                        ClusterView.class,
                        (node, request, body) ->
                                node.formation()
                                        .form(
                                                body,
                                                Query.of(request)
                                                        .isSet(Parameter.NO_AUTHENTICATION)));
        routes.get(Routes.CLUSTER, Permission.LOCATE)
                .named("getCluster", "Show the cluster as this node knows it")
                .answersHere(ClusterView.class, (node, request) -> cluster(node, request));
    }

    private static ClusterView cluster(ThisNode node, Context request) {
        return node.membership()
                .get()
                .map(member -> member.clusterFor(request))
                .orElseGet(
                        () ->
                                new ClusterView(
                                        Optional.empty(),
                                        false,
                                        Optional.empty(),
                                        0,
                                        List.of(),
                                        List.of(),
                                        Optional.empty()));
    }
}
