package io.mirach.server.admin;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.LeaderForwarding;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.http.RequestLevel;
import io.mirach.server.admin.http.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The table of the admin API's routes, each with the permission that it asks for and the parameters
 * that it takes. The meta leader answers most; another node passes those on.
 */
final class ApiRoutes {
    private static final int NO_CONTENT = 204;

    /** Makes an answer. */
    interface View {
        Object of(ClusterAdmin admin, Context request) throws InterruptedException;
    }

    /** Does what needs no answer. */
    interface Order {
        void carryOut(ClusterAdmin admin, Context request) throws InterruptedException;
    }

    private final JavalinConfig config;
    private final Supplier<Optional<AdminServer.Membership>> membership;
    private final ApiCallers callers;
    private final List<Route> table = new ArrayList<>();

    ApiRoutes(
            JavalinConfig config,
            Supplier<Optional<AdminServer.Membership>> membership,
            ApiCallers callers) {
        this.config = config;
        this.membership = membership;
        this.callers = callers;
    }

    List<Route> table() {
        return List.copyOf(table);
    }

    private void add(Route route, Handler handler) {
        table.add(route);
        Handler checked =
                request -> {
                    require(request, route.permission());
                    Query query = Query.read(request, route);
                    Exchange.current().admit(request, route);
                    HttpMessages.requireSafeMethodToRead(request);
                    if (route.destroys()) {
                        query.requireUnderstood();
                    }
                    if (route.method().equals(HandlerType.DELETE)) {
                        HttpMessages.requireNoBody();
                    }
                    handler.handle(request);
                    IfMatch.finishRead(request);
                };
        config.routes.addHttpHandler(route.method(), route.path(), checked);
        if (route.method().equals(HandlerType.GET)) {
            // Jetty leaves the body out.
            config.routes.addHttpHandler(HandlerType.HEAD, route.path(), checked);
        }
    }

    /** What every node answers by itself. */
    void here(
            HandlerType method,
            String path,
            Permission permission,
            Handler handler,
            Parameter... takes) {
        add(
                new Route(
                        method,
                        path,
                        permission,
                        List.of(takes),
                        method.equals(HandlerType.DELETE)),
                handler);
    }

    void require(Context request, Permission permission) {
        callers.require(request, permission);
    }

    void get(String path, Permission permission, View view, Parameter... takes) {
        here(
                HandlerType.GET,
                path,
                permission,
                request -> onLeader(request, answering(view)),
                takes);
    }

    /** A GET that comes in pages. */
    void list(String path, Permission permission, View view) {
        get(path, permission, view, Parameter.LIMIT, Parameter.AFTER);
    }

    void post(String path, Permission permission, View view, Parameter... takes) {
        here(
                HandlerType.POST,
                path,
                permission,
                request -> onLeader(request, answering(view)),
                takes);
    }

    /** The same without an answer. */
    void order(String path, Permission permission, Order order, Parameter... takes) {
        here(
                HandlerType.POST,
                path,
                permission,
                request -> onLeader(request, obeying(order)),
                takes);
    }

    /** A POST that destroys data. Like a DELETE, it is refused unless its query is understood. */
    void destroy(String path, Permission permission, View view, Parameter... takes) {
        add(
                new Route(HandlerType.POST, path, permission, List.of(takes), true),
                request -> onLeader(request, answering(view)));
    }

    /** The same, answered by this node. */
    void destroyHere(String path, Permission permission, Handler handler) {
        add(new Route(HandlerType.POST, path, permission, List.of(), true), handler);
    }

    void delete(String path, Permission permission, Order order, Parameter... takes) {
        here(
                HandlerType.DELETE,
                path,
                permission,
                request -> onLeader(request, obeying(order)),
                takes);
    }

    /** Answers with what this node has to say; if that is nothing, the leader answers. */
    void hereOrOnLeader(Context request, Optional<?> own, View view) throws InterruptedException {
        if (own.isPresent()) {
            HttpMessages.answer(request, own.get());
        } else {
            onLeader(request, answering(view));
        }
    }

    /**
     * As {@link #post}, but refused by any other node. While nodes have no keys, the leader could
     * not tell who has passed it on.
     */
    void postAtLeader(String path, Permission permission, View view) {
        here(
                HandlerType.POST,
                path,
                permission,
                request -> {
                    ClusterAdmin admin = member().admin();
                    if (!admin.leads()) {
                        throw new MirachException(
                                        ErrorCode.NOT_LEADER,
                                        "this is done on the node that leads the meta group")
                                .withRemedy(
                                        admin.cluster()
                                                .metaLeader()
                                                .map(name -> "run it on " + name)
                                                .orElse("see 'mirach status'"));
                    }
                    onLeader(request, answering(view));
                });
    }

    private static Order answering(View view) {
        return (admin, request) -> HttpMessages.answer(request, view.of(admin, request));
    }

    private static Order obeying(Order order) {
        return (admin, request) -> {
            order.carryOut(admin, request);
            request.status(NO_CONTENT);
        };
    }

    AdminServer.Membership member() {
        return membership.get().orElseThrow(ApiRoutes::takesNoPart);
    }

    private static MirachException takesNoPart() {
        return new MirachException(ErrorCode.NOT_INITIALISED, "this node belongs to no cluster yet")
                .withRemedy("mirach cluster init --endpoint HOST:PORT,HOST:PORT,HOST:PORT");
    }

    private void onLeader(Context request, Order handler) throws InterruptedException {
        AdminServer.Membership member = member();
        if (member.admin().leads()) {
            RequestLevel.require(request, member.admin()::level);
            ClusterAdmin admin =
                    member.admin().as(ApiCallers.of(request), ApiCallers.action(request));
            try {
                handler.carryOut(admin, request);
            } catch (MirachException e) {
                throw admin.outcomeOf(e);
            }
        } else if (request.header(LeaderForwarding.HOP_HEADER) != null) {
            throw MirachException.notLeader(Optional.empty());
        } else {
            member.forwarding().pass(request);
        }
    }
}
