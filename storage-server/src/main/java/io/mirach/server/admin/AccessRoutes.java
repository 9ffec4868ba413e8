package io.mirach.server.admin;

import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.AuditHeadsView;
import io.mirach.admin.access.AuthorityView;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.ClientView;
import io.mirach.admin.access.CodeView;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.ForceRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KeyRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.access.RenewalView;
import io.mirach.admin.access.ResumeRequest;
import io.mirach.admin.access.RotateRequest;
import io.mirach.admin.access.SecurityView;
import io.mirach.admin.access.TokenView;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.access.GrantAdmin;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;

/** The admin API's routes about keys, tokens, the CA and the audit log. */
final class AccessRoutes {
    private AccessRoutes() {}

    static void add(ApiRoutes routes) {
        joining(routes);
        closing(routes);
        grants(routes);
    }

    private static void closing(ApiRoutes routes) {
        routes.post(Routes.CLUSTER_SECURE, Permission.AT_THE_NODE)
                .named("secureCluster", "Give an open cluster a CA and keys")
                .details("Only the metadata leader takes this.")
                .first((node, request) -> refuseUnlessLeading(node.member().admin()))
                .body(ForceRequest.class)
                .answers(
                        SecurityView.class,
                        (admin, request, body) -> admin.closingAdmin().secure());
        routes.post(Routes.CLUSTER_CLOSE, Permission.CLOSE)
                .named("closeCluster", "Refuse callers without a credential from now on")
                .body(ForceRequest.class)
                .answers(
                        SecurityView.class,
                        (admin, request, body) ->
                                admin.closingAdmin().close(body.force().orElse(false)));
        routes.post(Routes.CLUSTER_REOPEN, Permission.AT_THE_NODE)
                .named("reopenCluster", "Serve callers without a credential again")
                .body(ForceRequest.class)
                .answers(
                        SecurityView.class,
                        (admin, request, body) -> admin.closingAdmin().reopen());
    }

    private static void grants(ApiRoutes routes) {
        routes.post(Routes.CODES, Permission.GRANT)
                .named("createCode", "Make a one-time code for a user, node or gateway")
                .body(GrantRequest.class)
                .answers(CodeView.class, (admin, request, body) -> admin.grantAdmin().invite(body));
        routes.post(Routes.TOKENS, Permission.GRANT)
                .named("createToken", "Create a token")
                .body(GrantRequest.class)
                .answers(
                        TokenView.class,
                        (admin, request, body) -> admin.grantAdmin().createToken(body));
        routes.post(Routes.CLIENTS, Permission.GRANT)
                .named("certifyClient", "Issue the certificate of an NBD client")
                .body(ClientRequest.class)
                .answers(
                        ClientView.class,
                        (admin, request, body) -> admin.grantAdmin().certifyClient(body));
        routes.post(Routes.OWN_TOKEN, Permission.RENEW_TOKEN)
                .named("renewOwnToken", "Have the caller's token end one life from now")
                .answers(RenewalView.class, (admin, request) -> admin.grantAdmin().renewOwnToken());
        routes.post(Routes.GATEWAYS, Permission.ENROL)
                .named("enrolGateway", "Trust the key of a gateway that is restricted to a project")
                .details(
                        "It replaces no key, and may be repeated. The gateway is listed once it has joined.")
                .body(EnrolRequest.class)
                .does((admin, request, body) -> admin.grantAdmin().enrol(body));
        routes.delete(Routes.OWN_TOKEN, Permission.LOG_OUT)
                .named("revokeOwnToken", "Revoke the caller's token")
                .does((admin, request) -> admin.grantAdmin().logOut());
        routes.get(Routes.ACCESS, Permission.SEE_ACCESS)
                .named("listAccess", "List keys, tokens and unused codes")
                .paged()
                .lists(
                        AccessView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request, admin.grantAdmin().all(), GrantAdmin::place));
        routes.delete(Routes.ACCESS_OF, Permission.GRANT)
                .named("revokeAccess", "Revoke keys, tokens or codes")
                .takes(Parameter.FORCE)
                .does(
                        (admin, request) ->
                                admin.grantAdmin()
                                        .revoke(
                                                request.pathParam("kind"),
                                                request.pathParam("name"),
                                                Query.of(request).isSet(Parameter.FORCE)));
        routes.post(Routes.ACCESS_CONFIRM, Permission.AT_THE_NODE)
                .named("confirmAccess", "Enable the keys and tokens that a recovery has disabled")
                .does((admin, request) -> admin.grantAdmin().confirm());
        routes.get(Routes.CA, Permission.LOCATE)
                .named("getAuthority", "Show the cluster's CA")
                .answers(AuthorityView.class, (admin, request) -> admin.grantAdmin().authority());
        routes.post(Routes.CA, Permission.GRANT)
                .named("rotateAuthority", "Replace the cluster's CA")
                .details("The answer's `warnings` say whom the new one locks out.")
                .body(RotateRequest.class)
                .answers(
                        AuthorityView.class,
                        (admin, request, body) -> admin.grantAdmin().rotate(body));
        routes.get(Routes.AUDIT, Permission.SEE_AUDIT)
                .named("listAuditRecords", "Read the audit log")
                .paged()
                .streams(
                        AuditRecord.class,
                        (admin, request) -> admin.auditAdmin().records(new Paging(request)));
        routes.get(Routes.AUDIT_HEADS, Permission.VERIFY_AUDIT)
                .named("getAuditHeads", "Show each metadata group member's newest audit record")
                .answers(AuditHeadsView.class, (admin, request) -> admin.auditAdmin().heads());
    }

    /** While nodes have no keys, the leader could not tell who has passed a request on. */
    private static void refuseUnlessLeading(ClusterAdmin admin) {
        if (admin.leads()) {
            return;
        }
        throw new MirachException(
                        ErrorCode.NOT_LEADER,
                        "this is done on the node that leads the metadata group")
                .withRemedy(
                        admin.cluster()
                                .metaLeader()
                                .map(name -> "run it on " + name)
                                .orElse("see 'mirach status'"));
    }

    /** Until a new cluster is formed, its first node answers what the meta leader does later. */
    private static void joining(ApiRoutes routes) {
        routes.post(Routes.CLUSTER_FOUND, Permission.AT_THE_NODE)
                .named("foundCluster", "Begin a closed cluster at this node")
                .details("The answer has the codes for the other nodes.")
                .body(FoundRequest.class)
                .answersHere(
                        FoundingView.class, (node, request, body) -> node.formation().found(body));
        routes.post(Routes.CLUSTER_REKEY, Permission.AT_THE_NODE)
                .named("rekeyCluster", "Give the nodes new keys, after most have lost theirs")
                .details("The answer has the codes for the other nodes.")
                .body(RekeyRequest.class)
                .answersHere(
                        RekeyView.class, (node, request, body) -> node.formation().rekey(body));
        routes.betweenNodes()
                .post(Routes.NODE_RESUME, Permission.ENTER)
                .named("resumeNode", "Have this node serve again, with the keys of a rekey")
                .body(ResumeRequest.class)
                .doesHere((node, request, body) -> node.formation().resume(body));
        routes.post(Routes.NODE_JOIN, Permission.AT_THE_NODE)
                .named("joinCluster", "Have this node join a closed cluster")
                .body(NodeJoinRequest.class)
                .answersHere(
                        FoundingView.class, (node, request, body) -> node.formation().join(body));
        routes.post(Routes.JOIN, Permission.PUBLIC)
                .named("redeemCode", "Redeem a code, to log in or to join")
                .strangersBody(JoinRequest.class)
                .answersHereOrOnLeader(
                        JoinView.class,
                        (node, request, body) -> node.formation().redeem(body),
                        (admin, request, body) -> admin.grantAdmin().redeem(body));
        routes.post(Routes.JOIN_CHECK, Permission.PUBLIC)
                .named("checkCode", "Show what an unused join token grants, without using it")
                .strangersBody(JoinCheckRequest.class)
                .answersHereOrOnLeader(
                        JoinCheckView.class,
                        (node, request, body) -> node.formation().check(body),
                        (admin, request, body) -> admin.grantAdmin().check(body));
        routes.post(Routes.JOIN_BY_KEY, Permission.RENEW)
                .named("joinByKey", "Get the certificate and the trust for an enrolled key")
                .body(KeyRequest.class)
                .answers(
                        JoinView.class,
                        (admin, request, body) -> admin.grantAdmin().joinByKey(body));
        routes.betweenNodes()
                .post(Routes.JOIN_NODE, Permission.ENTER)
                .named("enterCluster", "Make the calling node a member")
                .body(EnterRequest.class)
                .answersHereOrOnLeader(
                        FoundingView.class,
                        (node, request, body) ->
                                node.formation().enter(ApiCallers.of(request).name(), body),
                        (admin, request, body) ->
                                admin.nodeAdmin().enter(ApiCallers.of(request).name(), body));
    }
}
