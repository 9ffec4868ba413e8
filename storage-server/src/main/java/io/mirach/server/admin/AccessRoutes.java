package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.body;

import io.javalin.http.HandlerType;
import io.mirach.admin.Routes;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.ForceRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RotateRequest;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.access.GrantAdmin;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;

/** The admin API's routes about keys, tokens, the CA and the audit log. */
final class AccessRoutes {
    private static final int MAX_JOIN_BYTES = 16 << 10;

    private AccessRoutes() {}

    static void add(ApiRoutes routes, ClusterFormation formation) {
        joining(routes, formation);
        routes.postAtLeader(
                Routes.CLUSTER_SECURE,
                Permission.AT_THE_NODE,
                (admin, request) -> {
                    body(request, ForceRequest.class);
                    return admin.closingAdmin().secure();
                });
        routes.post(
                Routes.CLUSTER_CLOSE,
                Permission.CLOSE,
                (admin, request) ->
                        admin.closingAdmin()
                                .close(body(request, ForceRequest.class).force().orElse(false)));
        routes.post(
                Routes.CLUSTER_REOPEN,
                Permission.AT_THE_NODE,
                (admin, request) -> {
                    body(request, ForceRequest.class);
                    return admin.closingAdmin().reopen();
                });
        routes.post(
                Routes.CODES,
                Permission.GRANT,
                (admin, request) -> admin.grantAdmin().invite(body(request, GrantRequest.class)));
        routes.post(
                Routes.TOKENS,
                Permission.GRANT,
                (admin, request) ->
                        admin.grantAdmin().createToken(body(request, GrantRequest.class)));
        routes.post(
                Routes.CLIENTS,
                Permission.GRANT,
                (admin, request) ->
                        admin.grantAdmin().certifyClient(body(request, ClientRequest.class)));
        routes.delete(
                Routes.OWN_TOKEN,
                Permission.LOG_OUT,
                (admin, request) -> admin.grantAdmin().logOut());
        routes.list(
                Routes.ACCESS,
                Permission.SEE_ACCESS,
                (admin, request) ->
                        Paging.byName(request, admin.grantAdmin().all(), GrantAdmin::place));
        routes.delete(
                Routes.ACCESS_OF,
                Permission.GRANT,
                (admin, request) ->
                        admin.grantAdmin()
                                .revoke(
                                        request.pathParam("kind"),
                                        request.pathParam("name"),
                                        Query.of(request).isSet(Parameter.FORCE)),
                Parameter.FORCE);
        routes.get(
                Routes.CA, Permission.LOCATE, (admin, request) -> admin.grantAdmin().authority());
        routes.post(
                Routes.CA,
                Permission.GRANT,
                (admin, request) -> admin.grantAdmin().rotate(body(request, RotateRequest.class)));
        routes.list(
                Routes.AUDIT,
                Permission.SEE_AUDIT,
                (admin, request) -> admin.auditAdmin().records(new Paging(request)));
        routes.get(
                Routes.AUDIT_HEADS,
                Permission.VERIFY_AUDIT,
                (admin, request) -> admin.auditAdmin().heads());
    }

    /** Until a new cluster is formed, its first node answers what the meta leader does later. */
    private static void joining(ApiRoutes routes, ClusterFormation formation) {
        routes.here(
                HandlerType.POST,
                Routes.CLUSTER_FOUND,
                Permission.AT_THE_NODE,
                request ->
                        HttpMessages.answer(
                                request, formation.found(body(request, FoundRequest.class))));
        routes.here(
                HandlerType.POST,
                Routes.NODE_JOIN,
                Permission.AT_THE_NODE,
                request ->
                        HttpMessages.answer(
                                request, formation.join(body(request, NodeJoinRequest.class))));
        routes.here(
                HandlerType.POST,
                Routes.JOIN,
                Permission.PUBLIC,
                request -> {
                    if (request.req().getContentLengthLong() < 0
                            || request.req().getContentLengthLong() > MAX_JOIN_BYTES) {
                        throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "the body needs a length, of at most " + MAX_JOIN_BYTES + " bytes");
                    }
                    JoinRequest join = body(request, JoinRequest.class);
                    routes.hereOrOnLeader(
                            request,
                            formation.redeem(join),
                            (admin, same) -> admin.grantAdmin().redeem(join));
                });
        routes.here(
                HandlerType.POST,
                Routes.JOIN_NODE,
                Permission.ENTER,
                request -> {
                    EnterRequest enter = body(request, EnterRequest.class);
                    String node = ApiCallers.of(request).name();
                    routes.hereOrOnLeader(
                            request,
                            formation.enter(node, enter),
                            (admin, same) -> admin.nodeAdmin().enter(node, enter));
                });
    }
}
