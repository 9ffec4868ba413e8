package io.mirach.server.admin;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.function.Supplier;

/** Adds what the meta leader answers to the admin API; another node passes it on to the leader. */
final class LeaderRoutes {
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

    LeaderRoutes(JavalinConfig config, Supplier<Optional<AdminServer.Membership>> membership) {
        this.config = config;
        this.membership = membership;
    }

    void get(String path, View view) {
        config.routes.get(path, request -> onLeader(request, answering(view)));
    }

    void post(String path, View view) {
        config.routes.post(path, request -> onLeader(request, answering(view)));
    }

    /** The same without an answer. */
    void order(String path, Order order) {
        config.routes.post(path, request -> onLeader(request, obeying(order)));
    }

    void delete(String path, Order order) {
        config.routes.delete(path, request -> onLeader(request, obeying(order)));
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

    private void onLeader(Context request, Order handler) throws InterruptedException {
        AdminServer.Membership member =
                membership
                        .get()
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.NOT_INITIALISED,
                                                        "this node belongs to no cluster yet")
                                                .withRemedy(
                                                        "mirach cluster init --endpoint"
                                                                + " HOST:PORT,HOST:PORT,HOST:PORT"));
        if (member.admin().leads()) {
            RequestLevel.require(request, member.admin()::level);
            handler.carryOut(member.admin(), request);
        } else if (request.header(LeaderForwarding.HOP_HEADER) != null) {
            throw MirachException.notLeader(Optional.empty());
        } else {
            member.forwarding().pass(request);
        }
    }
}
