package io.mirach.server.admin.access;

import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.AuthorityView;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.ClientView;
import io.mirach.admin.access.CodeView;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KeyRequest;
import io.mirach.admin.access.KnownNode;
import io.mirach.admin.access.RenewalView;
import io.mirach.admin.access.RotateRequest;
import io.mirach.admin.access.TokenView;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.node.NodeAdmin;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.TrustRules;
import io.mirach.server.security.Certificates;
import io.mirach.server.security.Redemption;
import io.mirach.server.security.TrustService;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.security.PublicKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The admin API's part about codes, tokens, keys and the CA, on the meta leader. Blocks. */
public final class GrantAdmin {
    private static final int CONTACTS = 3;
    private static final long POLL_MS = 100;
    // A node's last heartbeat may arrive after its end.
    private static final long IN_FLIGHT_MS = 500;
    // Half of the time after which an unauthenticated connection is closed.
    private static final long CHECK_MS = 2500;
    private static final Set<String> KINDS =
            Set.of("node", "gateway", "client", "user", Security.BY_ID);

    private final MetaLeader leader;
    private final NodeAdmin nodeAdmin;
    private final NodeObservations observations;
    private final Clock clock;

    public GrantAdmin(
            MetaLeader leader, NodeAdmin nodeAdmin, NodeObservations observations, Clock clock) {
        this.leader = leader;
        this.nodeAdmin = nodeAdmin;
        this.observations = observations;
        this.clock = clock;
    }

    public CodeView invite(GrantRequest request) {
        if (request.role() == Role.CLIENT) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "an NBD client needs no code")
                    .withRemedy("mirach gateway client-cert NAME --dir FOLDER");
        }
        Trust trust = leader.security().trust();
        Invitation invitation =
                new Invitation(
                        checked(request), clock.millis(), request.replace().orElse(false), "");
        String secret = Token.newSecret();
        leader.change(new TrustCommand.Invite(Sha256.ofText(secret), invitation));
        Map<String, String> contacts = new LinkedHashMap<>();
        leader.image().nodes().values().stream()
                .filter(node -> !invitation.grant().isOf(Role.NODE.kind(), node.name()))
                .sorted(
                        Comparator.comparing((StorageNode node) -> !observations.isUp(node.name()))
                                .thenComparing(StorageNode::name))
                .takeWhile(node -> contacts.size() < CONTACTS)
                .forEachOrdered(
                        node ->
                                trust.keyOf(Role.NODE, node.name())
                                        .ifPresent(key -> contacts.put(node.httpAddress(), key)));
        return new CodeView(
                new JoinCode(request.role().kind(), secret, contacts).text(),
                invitation.expiresAtMs());
    }

    private Security signing() {
        return leader.secrets().withOpenCa(leader.security());
    }

    private Grant checked(GrantRequest request) {
        Grant grant = request.grantAt(clock.millis());
        TrustRules.requireProjects(grant, leader.image());
        return grant;
    }

    public TokenView createToken(GrantRequest request) {
        if (!request.role().isUser()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "tokens are for users; a " + request.role().word() + " has a key");
        }
        leader.security();
        Grant grant = checked(request);
        String secret = Token.newSecret();
        String digest = Sha256.ofText(secret);
        long version = leader.changeTrust(new TrustCommand.AddToken(digest, grant, clock.millis()));
        return new TokenView(
                new Token(version, secret).text(), Trust.idOf(digest), grant.expiresAtMs());
    }

    public RenewalView renewOwnToken() {
        leader.security();
        String digest = leader.caller().digest();
        leader.changeTrust(new TrustCommand.Renew(digest, clock.millis()));
        return Optional.ofNullable(leader.security().trust().grants().get(digest))
                .map(grant -> new RenewalView(grant.expiresAtMs()))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.UNAUTHENTICATED,
                                        "the token was revoked meanwhile"));
    }

    public void enrol(EnrolRequest request) {
        leader.security();
        String project =
                request.project()
                        .or(leader.caller()::tenant)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.INVALID_ARGUMENT,
                                                        "project is needed: the one that the gateway is restricted to")
                                                .withRemedy(
                                                        "name it, or call with the token of that project's platform"));
        leader.awaitReady();
        leader.changeTrust(
                new TrustCommand.Enrol(
                        request.keySha256(), request.name(), project, clock.millis()));
    }

    public ClientView certifyClient(ClientRequest request) {
        signing();
        PublicKey key = Pem.publicKey(request.publicKey());
        String digest = Sha256.ofKey(key);
        leader.changeTrust(
                new TrustCommand.AddClient(
                        digest, request.name(), request.replace().orElse(false), clock.millis()));
        Security security = signing();
        Grant grant =
                security.trust()
                        .ofKey(digest)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.CONFLICT,
                                                "the key was revoked meanwhile"));
        String chain =
                Certificates.issue(
                        security.authority(),
                        security.trust().clusterId(),
                        grant,
                        key,
                        List.of(),
                        clock.instant());
        leader.change(TrustService.certified(security, digest, chain));
        return new ClientView(
                Pem.of(Pem.certificates(chain).get(0)), security.authority().certificates());
    }

    public JoinCheckView check(JoinCheckRequest request) throws InterruptedException {
        Grant grant = leader.security().promised(request.secret(), clock.millis());
        return new JoinCheckView(
                grant,
                endpoints(),
                Optional.of(leader.security().trust().clusterId()),
                grant.role() == Role.NODE && !grant.name().isEmpty()
                        ? Optional.of(known(grant.name()))
                        : Optional.empty(),
                leader.security().recoveryKey());
    }

    private KnownNode known(String name) throws InterruptedException {
        StorageNode node = leader.readyImage().nodes().get(name);
        if (node == null) {
            return new KnownNode(name, Optional.empty(), "", "", List.of(), List.of(), false);
        }
        boolean runs = awaitWhetherItRuns(name);
        return new KnownNode(
                name,
                leader.security().trust().keyOf(Role.NODE, name).filter(key -> runs),
                node.zone(),
                node.rack(),
                node.dataDirs().stream().map(DataDir::id).toList(),
                runs ? List.of() : nodeAdmin.neededDisks(node),
                false);
    }

    /**
     * A node that has just stopped counts as up for some seconds, and its groups elect new leaders.
     * Fails with NOT_READY if that lasts longer than the caller's connection may.
     */
    private boolean awaitWhetherItRuns(String node) throws InterruptedException {
        long askedAt = Scheduler.nanoTime();
        while (true) {
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime() - askedAt);
            boolean up = observations.isUp(node);
            if (up
                    ? observations.unheardMs(node) + IN_FLIGHT_MS < waitedMs
                    : nodeAdmin.knowsNeededDisks(node)) {
                return up;
            }
            if (waitedMs > CHECK_MS) {
                throw new MirachException(
                                ErrorCode.NOT_READY,
                                "the cluster cannot tell yet what has become of node '"
                                        + node
                                        + "'")
                        .withRemedy("run this command again in a moment");
            }
            observations.awaitNews(POLL_MS);
        }
    }

    private List<String> endpoints() {
        return leader.topology().nodes().values().stream()
                .map(StorageNode::httpAddress)
                .sorted()
                .toList();
    }

    public JoinView redeem(JoinRequest request) {
        Redemption redemption = new Redemption(request);
        // Before the code is used up.
        signing();
        MetaLeader invited =
                leader.as(
                        redemption.caller(
                                leader.security(), leader.caller().address(), clock.millis()),
                        "POST " + Routes.JOIN);
        invited.changeTrust(redemption.command(clock.millis()));
        return welcome(invited, redemption);
    }

    /** What a code would give, to a machine whose key is trusted already. */
    public JoinView joinByKey(KeyRequest request) {
        Caller caller = leader.caller();
        Redemption own =
                new Redemption(
                        new JoinRequest(
                                "",
                                caller.name(),
                                request.publicKey(),
                                List.of(),
                                Optional.empty()));
        if (!own.isOf(caller)) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN, "a certificate is for the key of the connection");
        }
        return welcome(leader, own);
    }

    private JoinView welcome(MetaLeader invited, Redemption redemption) {
        Security security = signing();
        JoinView answer = redemption.answer(security, endpoints(), clock.instant());
        redemption.certified(security, answer).ifPresent(invited::change);
        return answer;
    }

    /** In the order of {@link #place}. */
    public List<AccessView> all() {
        Security security = leader.security();
        long nowMs = clock.millis();
        Stream<AccessView> granted =
                security.allGrants().entrySet().stream()
                        .filter(each -> !each.getValue().hasExpired(nowMs))
                        .map(each -> view(security, each.getKey(), each.getValue()));
        Stream<AccessView> invited =
                security.invitations().entrySet().stream()
                        .filter(
                                each ->
                                        each.getValue().usedBy().isEmpty()
                                                && each.getValue().expiresAtMs() > nowMs)
                        .map(
                                each ->
                                        view(
                                                each.getKey(),
                                                AccessView.Kind.CODE,
                                                each.getValue().grant(),
                                                each.getValue().expiresAtMs(),
                                                false));
        return Stream.concat(granted, invited)
                .sorted(Comparator.comparing(GrantAdmin::place))
                .toList();
    }

    public static String place(AccessView view) {
        return view.role().kind() + " " + view.name() + " " + view.id();
    }

    private static AccessView view(Security security, String digest, Grant grant) {
        boolean disabled = security.disabled().containsKey(digest);
        if (grant.role().isUser()) {
            return view(
                    digest,
                    disabled ? AccessView.Kind.DISABLED : AccessView.Kind.TOKEN,
                    grant,
                    grant.expiresAtMs(),
                    false);
        }
        Optional<Security.Issued> issued = Optional.ofNullable(security.certificates().get(digest));
        return view(
                digest,
                disabled ? AccessView.Kind.DISABLED : AccessView.Kind.KEY,
                grant,
                issued.map(Security.Issued::expiresAtMs).orElse(0L),
                !issued.map(Security.Issued::authority)
                        .equals(Optional.of(security.authority().id())));
    }

    private static AccessView view(
            String digest, AccessView.Kind kind, Grant grant, long expiresAtMs, boolean outdated) {
        return new AccessView(
                Trust.idOf(digest),
                kind,
                grant.role(),
                grant.name(),
                grant.projects(),
                expiresAtMs,
                outdated,
                grant.ordersOf(),
                grant.backups());
    }

    /**
     * @param force also a node without which something would not be served
     */
    public void revoke(String kind, String name, boolean force) throws InterruptedException {
        if (!KINDS.contains(kind)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + kind + "' is none of node, gateway, client, user and id");
        }
        Security before = leader.security();
        Security after = before.revoke(kind, name);
        if (after.equals(before)) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_ACCESS,
                            kind + " '" + name + "' has no key, token or code")
                    .withRemedy("mirach access ls");
        }
        for (String node : leader.image().nodes().keySet()) {
            boolean ends =
                    before.trust().keyOf(Role.NODE, node).isPresent()
                            && after.trust().keyOf(Role.NODE, node).isEmpty();
            if (ends && !force && !nodeAdmin.loss(node).safe()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "without node '" + node + "' some groups would have no quorum")
                        .withRemedy("see 'mirach ok-to-stop " + node + "'; or add --force");
            }
        }
        leader.changeTrust(new TrustCommand.Revoke(kind, name));
    }

    public void confirm() {
        leader.security();
        leader.changeTrust(new TrustCommand.Confirm());
    }

    public void logOut() {
        leader.changeTrust(
                new TrustCommand.Revoke(Security.BY_ID, Trust.idOf(leader.caller().digest())));
    }

    public AuthorityView authority() {
        return view(leader.security().authority(), List.of());
    }

    private static AuthorityView view(Authority authority, List<String> warnings) {
        String pem = authority.certificates();
        X509Certificate issuing = Pem.certificates(pem).get(0);
        try {
            return new AuthorityView(
                    issuing.getSubjectX500Principal().getName(),
                    Sha256.of(issuing.getEncoded()),
                    issuing.getNotAfter().toInstant().toEpochMilli(),
                    pem,
                    warnings);
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("it was read from these bytes", e);
        }
    }

    /** Machines trust keys, so nothing waits for them: each fetches a new certificate by itself. */
    public AuthorityView rotate(RotateRequest request) {
        Security security = signing();
        Authority old = security.authority();
        UUID clusterId = security.trust().clusterId();
        Instant now = clock.instant();
        Authority made =
                request.certificates().isPresent()
                        ? Certificates.imported(
                                request.certificates().get(),
                                request.privateKey().orElseThrow(),
                                now)
                        : Certificates.nextAuthority(clusterId, old, now);
        Authority next = Certificates.succeeding(clusterId, old, made);
        leader.changeTrust(
                new TrustCommand.Rotate(next.withKey(leader.secrets().seal(next.privateKey()))));
        return view(next, Certificates.warnings(old, next, now));
    }
}
