package io.mirach.server.admin;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.http.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The table of the admin API's routes and their handlers. It needs no node until it is installed,
 * so the build can describe it.
 */
final class ApiRoutes {
    private static final String BETWEEN_NODES = "Between nodes";

    /**
     * @param checks empty if the route has no dry run
     */
    record Row(Route route, RouteDraft.Order<ThisNode> handler, Optional<DryRuns.Checks> checks) {}

    private final List<Row> rows;
    private final String subject;

    private ApiRoutes(List<Row> rows, String subject) {
        this.rows = rows;
        this.subject = subject;
    }

    static ApiRoutes all() {
        ApiRoutes routes = new ApiRoutes(new ArrayList<>(), "Cluster");
        VolumeRoutes.add(routes.about("Volumes"));
        SnapshotRoutes.add(routes.about("Snapshots"));
        BackupRoutes.add(routes.about("Backups"));
        MasterKeyRoutes.add(routes.about("Encryption"));
        OwnRoutes.add(routes);
        ClusterRoutes.add(routes);
        DiskRoutes.add(routes.about("Disks"));
        PoolRoutes.add(routes.about("Pools"));
        MoveRoutes.add(routes.about("Pools"));
        WatchRoutes.add(routes.about("Watching"));
        AlertRoutes.add(routes.about("Alerts"));
        AccessRoutes.add(routes.about("Access"));
        SessionRoutes.add(routes.about("Access"));
        SsoRoutes.add(routes.about("Access"));
        new DryRuns(routes.rows).addTo(routes);
        return routes;
    }

    /** The same table; what is added through the result has that subject. */
    ApiRoutes about(String other) {
        return new ApiRoutes(rows, other);
    }

    /** For what only nodes call. */
    ApiRoutes betweenNodes() {
        return about(BETWEEN_NODES);
    }

    boolean isBetweenNodes() {
        return subject.equals(BETWEEN_NODES);
    }

    String subject() {
        return subject;
    }

    RouteDraft get(String path, Permission permission) {
        return new RouteDraft(this, HandlerType.GET, path, permission);
    }

    RouteDraft post(String path, Permission permission) {
        return new RouteDraft(this, HandlerType.POST, path, permission);
    }

    RouteDraft delete(String path, Permission permission) {
        return new RouteDraft(this, HandlerType.DELETE, path, permission).destroys();
    }

    void add(Route route, RouteDraft.Order<ThisNode> handler, Optional<DryRuns.Checks> checks) {
        rows.add(new Row(route, handler, checks));
    }

    List<Route> table() {
        return rows.stream().map(Row::route).toList();
    }

    void install(JavalinConfig config, ThisNode node) {
        for (Row row : rows) {
            Route route = row.route();
            Handler checked = request -> serve(row, node, request);
            config.routes.addHttpHandler(route.method(), route.path(), checked);
            if (route.method().equals(HandlerType.GET)) {
                // Jetty leaves the body out.
                config.routes.addHttpHandler(HandlerType.HEAD, route.path(), checked);
            }
        }
    }

    private static void serve(Row row, ThisNode node, Context request) throws InterruptedException {
        Route route = row.route();
        node.callers().require(request, route.permission());
        Query.read(request, route);
        Exchange.current().admit(request, route);
        HttpMessages.requireSafeMethodToRead(request);
        HttpMessages.requireUnderstood(request, route);
        row.handler().carryOut(node, request);
        IfMatch.finishRead(request);
    }
}
