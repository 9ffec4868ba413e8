package io.mirach.admin.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Speaks the API's part about access. It blocks and fails as its {@link AdminClient} does. */
public final class AccessClient {
    /** The call of {@link #loginLink}. */
    public static final AdminCall LOGIN_LINK =
            new AdminCall("POST", Routes.SESSION_LINKS, Optional.empty(), true);

    private final AdminCalls calls;

    public AccessClient(AdminClient client) {
        this.calls = client.calls();
    }

    /** To redeem a code, at the nodes that it names. */
    public static AccessClient of(JoinCode code) {
        return new AccessClient(new AdminClient(code.endpoints(), Credentials.ofCode(code)));
    }

    public FoundingView found(FoundRequest request) {
        return calls.one(AccessCalls.found(request), FoundingView.class);
    }

    public RekeyView rekey(RekeyRequest request) {
        return calls.one(AccessCalls.rekey(request), RekeyView.class);
    }

    public void resume(ResumeRequest request) {
        calls.call(AdminCall.repeatablePost(Routes.NODE_RESUME, request));
    }

    public FoundingView joinNode(NodeJoinRequest request) {
        return calls.one(AccessCalls.joinNode(request), FoundingView.class);
    }

    public JoinView join(JoinRequest request) {
        return withCode(Routes.JOIN, request, JoinView.class);
    }

    /** Fails with UNAUTHENTICATED unless the join token is valid and unused. */
    public JoinCheckView checkJoin(JoinCheckRequest request) {
        return withCode(Routes.JOIN_CHECK, request, JoinCheckView.class);
    }

    private <T> T withCode(String route, Object request, Class<T> answer) {
        try {
            return calls.one(AdminCall.repeatablePost(route, request), answer);
        } catch (MirachException e) {
            // The addresses come from the code: no option changes them.
            throw e.code() == ErrorCode.UNREACHABLE
                    ? e.withRemedy(
                            "check that these nodes run and can be reached from here, and repeat the command")
                    : e;
        }
    }

    public FoundingView enter(EnterRequest request) {
        return calls.one(AdminCall.repeatablePost(Routes.JOIN_NODE, request), FoundingView.class);
    }

    public SecurityView secure() {
        return calls.one(AccessCalls.secure(), SecurityView.class);
    }

    public SecurityView close(boolean force) {
        return calls.one(AccessCalls.close(force), SecurityView.class);
    }

    public SecurityView reopen() {
        return calls.one(AccessCalls.reopen(), SecurityView.class);
    }

    public CodeView invite(GrantRequest request) {
        return calls.one(AccessCalls.invite(request), CodeView.class);
    }

    public TokenView createToken(GrantRequest request) {
        return calls.one(AccessCalls.createToken(request), TokenView.class);
    }

    public ClientView certifyClient(ClientRequest request) {
        return calls.one(AdminCall.repeatablePost(Routes.CLIENTS, request), ClientView.class);
    }

    public List<AccessView> all() {
        return calls.all(Routes.ACCESS, AccessView.class);
    }

    /**
     * @param kind node, gateway, client, user, or id
     */
    public void revoke(String kind, String name, boolean force) {
        calls.call(AccessCalls.revoke(kind, name, force));
    }

    /** Enables what a recovery has disabled. Takes the admin socket. */
    public void confirm() {
        calls.call(AccessCalls.confirm());
    }

    /** Revokes the token that this client calls with. */
    public void logOut() {
        calls.call(AdminCall.delete(Routes.OWN_TOKEN));
    }

    /** Has the token of a platform, which this client calls with, end one life from now. */
    public RenewalView renewOwnToken() {
        return calls.one(
                new AdminCall("POST", Routes.OWN_TOKEN, Optional.empty(), true), RenewalView.class);
    }

    /** May be repeated. Fails with CONFLICT if the name or key is taken, or the cluster is open. */
    public void enrol(EnrolRequest request) {
        calls.call(AdminCall.repeatablePost(Routes.GATEWAYS, request));
    }

    /** For a machine whose key is trusted, and which calls with it. */
    public JoinView joinByKey(KeyRequest request) {
        return calls.one(AdminCall.repeatablePost(Routes.JOIN_BY_KEY, request), JoinView.class);
    }

    public CapacityView capacity() {
        return calls.one(AdminCall.get(Routes.CAPACITY), CapacityView.class);
    }

    /** Who this client is to a node. */
    public SessionView session() {
        return calls.one(AdminCall.get(Routes.SESSION), SessionView.class);
    }

    public LoginLinkView loginLink() {
        return calls.one(LOGIN_LINK, LoginLinkView.class);
    }

    public AuthorityView authority() {
        return calls.one(AdminCall.get(Routes.CA), AuthorityView.class);
    }

    public AuthorityView rotate(RotateRequest request) {
        return calls.one(AccessCalls.rotate(request), AuthorityView.class);
    }

    /** The oldest first; each page is fetched when the stream comes to it. */
    public Stream<List<AuditRecord>> audit() {
        return calls.pages(Routes.AUDIT, AuditRecord.class);
    }

    public AuditHeadsView auditHeads() {
        return calls.one(AdminCall.get(Routes.AUDIT_HEADS), AuditHeadsView.class);
    }
}
