package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.codeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.RotateRequest;
import io.mirach.admin.sso.SsoCalls;
import io.mirach.admin.sso.SsoLoginRequest;
import io.mirach.admin.sso.SsoLoginView;
import io.mirach.admin.sso.SsoTokenRequest;
import io.mirach.admin.sso.SsoTokenView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.cli.access.AccessCommandProvider;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.admin.sso.FakeProvider;
import io.mirach.tls.Credentials;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Single sign-on in a closed cluster, whose provider misbehaves on request. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SsoIT {
    private static final Optional<String> CONSOLE = Optional.of("https://console.test/");

    // The commands' pauses, which take no time.
    private final List<Long> pausedSeconds = new ArrayList<>();
    @AutoClose private ClosedCluster cluster;
    @AutoClose private FakeProvider provider;
    private Path folder;
    private Credentials stranger;
    private String set;

    @BeforeAll
    void start(@TempDir Path shared) throws Exception {
        folder = shared;
        provider = new FakeProvider();
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        String ca = cluster.access().authority().pem();
        Files.writeString(folder.resolve("ca.pem"), ca);
        stranger = Credentials.ofStranger(Pem.certificates(ca));
        set =
                "sso set --issuer %s --client-id mirach --client-secret-file %s --ca-file %s"
                                .formatted(
                                        provider.issuer,
                                        Files.writeString(
                                                folder.resolve("secret"),
                                                FakeProvider.SECRET + "\n"),
                                        Files.writeString(folder.resolve("id.pem"), provider.ca))
                        + " --acr gold --map ops=admin --map cn=web,o=x=project-user:default";
    }

    @BeforeEach
    void configure() {
        provider.hangs = false;
        provider.claims = UnaryOperator.identity();
        asRoot(0, set);
    }

    private String asRoot(int exitCode, String line) {
        return run(exitCode, line + " --endpoint unix:" + cluster.socket(1));
    }

    private String run(int exitCode, String line) {
        var clock =
                new CliClock() {
                    @Override
                    public long nanoTime() {
                        return pausedSeconds.stream().mapToLong(each -> each).sum() * 1_000_000_000;
                    }

                    @Override
                    public long currentTimeMs() {
                        return System.currentTimeMillis();
                    }

                    @Override
                    public void pause(Duration time) {
                        pausedSeconds.add(time.toSeconds());
                    }
                };
        var context = new CliContext(Map.of(), folder, false, clock, InputStream.nullInputStream());
        StringWriter text = new StringWriter();
        var cli = MirachCli.commandLine(context, List.of(new AccessCommandProvider()));
        cli.setOut(new PrintWriter(text)).setErr(new PrintWriter(text));
        assertThat(cli.execute(line.split(" "))).as("%s: %s", line, text).isEqualTo(exitCode);
        return text.toString();
    }

    private AdminClient at(int node) {
        return new AdminClient(List.of(cluster.admin().endpoints().get(node)), stranger);
    }

    private SsoTokenRequest begin(AdminClient client) {
        SsoLoginView begun =
                client.calls()
                        .one(SsoCalls.begin(new SsoLoginRequest(CONSOLE)), SsoLoginView.class);
        return new SsoTokenRequest(begun.verifier(), provider.visit(begun.url()), CONSOLE);
    }

    private AdminClient finish(AdminClient client, SsoTokenRequest request) {
        SsoTokenView outcome = client.calls().one(SsoCalls.finish(request), SsoTokenView.class);
        return cluster.as(cluster.withToken(outcome.token().flatMap(Token::parse).orElseThrow()));
    }

    private int leader() {
        return cluster.nodes.indexOf(
                await().atMost(ClosedCluster.SOON)
                        .until(() -> cluster.admin().cluster().metaLeader(), Optional::isPresent)
                        .orElseThrow());
    }

    private Stream<AuditEvent> audit() {
        return cluster.atSocket(0).audit().flatMap(List::stream).map(AuditRecord::event);
    }

    @Test
    void theSettingsAreCheckedShownAndRemoved() {
        AdminClient alice = finish(at(0), begin(at(1)));
        assertThat(asRoot(0, "sso show"))
                .contains(provider.issuer, "with a secret", "gold", "cn=web,o=x  project-user");
        assertThat(asRoot(0, "sso show -o json") + asRoot(0, set + " --curl") + audit().toList())
                .doesNotContain(FakeProvider.SECRET);

        assertThat(asRoot(2, set.replace("https:", "http:"))).contains("needs the form https");
        assertThat(asRoot(2, set + " --map x=platform:default")).contains("cannot give the role");
        assertThat(asRoot(2, set + " --map x=project-user")).contains("needs one project");
        assertThat(asRoot(2, set + " --map ops=viewer")).contains("two rules");
        assertThat(asRoot(5, set + " --map x=project-user:none")).contains("NO_SUCH_PROJECT");
        assertThat(asRoot(1, set.replace("id.pem", "ca.pem"))).contains("SSO_FAILED", "TLS");
        assertThat(asRoot(2, "token create sso:alice --role admin")).contains("single sign-on");
        asRoot(0, set + " --map x=viewer --dry-run");
        asRoot(0, "sso rm --dry-run");
        assertThat(codeOf(alice::volumes)).isEqualTo(ErrorCode.OK);

        asRoot(0, "sso rm");
        assertThat(asRoot(0, "sso show")).contains("is off");
        assertThat(codeOf(alice::volumes)).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(codeOf(() -> begin(at(2)))).isEqualTo(ErrorCode.CONFLICT);
    }

    @Test
    void itsAdministratorWorksForAnHourByNameAndLeavesNoCredential() {
        AdminClient alice = finish(at(2), begin(at(0)));
        AccessClient access = new AccessClient(alice);
        assertThat(access.session().expiresAtMs())
                .isCloseTo(System.currentTimeMillis() + 3_600_000, within(120_000L));
        alice.createVolume(new CreateVolumeRequest("db", 1 << 20, 0));
        cluster.user(Role.VIEWER, "leaver");
        access.revoke("user", "leaver", false);

        Optional<String> none = Optional.empty();
        String key = Pem.of(Pem.newKey().getPublic());
        var enrolment = new EnrolRequest("g", Sha256.ofText("g"), Optional.of("default"));
        assertThat(
                        Stream.<ThrowingCallable>of(
                                () -> access.createToken(GrantRequest.of(Role.VIEWER, "t")),
                                () -> access.invite(GrantRequest.of(Role.ADMIN, "u")),
                                () -> access.invite(GrantRequest.of(Role.NODE, "n")),
                                () -> access.invite(GrantRequest.of(Role.GATEWAY, "g")),
                                () -> access.enrol(enrolment),
                                () ->
                                        access.certifyClient(
                                                new ClientRequest("c", key, Optional.empty())),
                                () -> access.rotate(new RotateRequest(none, none)),
                                access::renewOwnToken,
                                access::reopen,
                                () -> alice.calls().call(SsoCalls.remove())))
                .extracting(ClosedCluster::codeOf)
                .containsOnly(ErrorCode.FORBIDDEN);

        assertThat(audit().filter(event -> event.actor().equals("sso:alice")))
                .anyMatch(event -> event.detail().endsWith("for admin sso:alice, subject u-17"))
                .anyMatch(event -> event.target().contains("db") && event.outcome().equals("OK"))
                .anyMatch(event -> event.action().equals("POST /v1/tokens"));
        asRoot(0, "access revoke user sso:alice");
        assertThat(codeOf(alice::volumes)).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void theAuditLogNamesWhoLacksTheSecondFactor() {
        provider.claims = all -> all.claim("acr", "1").claim("preferred_username", "mallory");

        assertThat(codeOf(() -> finish(at(0), begin(at(0))))).isEqualTo(ErrorCode.FORBIDDEN);
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(
                        () ->
                                assertThat(audit())
                                        .filteredOn(event -> event.actor().equals("sso:mallory"))
                                        .extracting(AuditEvent::outcome)
                                        .containsExactly("FORBIDDEN"));
    }

    @Test
    void theCommandWaitsForTheUserAtTheProvidersPace() {
        assertThat(run(2, "login --sso")).contains("the first login needs");
        run(2, "login");
        provider.errors.addAll(
                List.of("authorization_pending", "slow_down", "server_error", "server_error"));
        String first =
                "login --sso --endpoint %s --ca-file %s"
                        .formatted(cluster.nodes.httpAddresses().get(2), folder.resolve("ca.pem"));
        assertThat(run(0, first))
                .contains(
                        provider.issuer + "/verify", "ABCD-EFGH", "sso:alice is logged in as admin")
                .containsOnlyOnce("still trying");
        assertThat(pausedSeconds).containsExactly(5L, 5L, 10L, 10L, 10L);
        assertThat(run(4, set + " --map x=admin")).contains("FORBIDDEN", "as root on a node");
        assertThat(run(0, "console")).contains("logs a browser in as sso:alice");

        provider.errors.add("access_denied");
        assertThat(run(4, "login --sso")).contains("access_denied");
        asRoot(0, "access revoke user sso:alice");
        assertThat(run(4, "access ls")).contains("mirach login --sso");
        run(0, "login --sso");
        run(0, "access ls");
        run(0, "logout");
    }

    @Test
    void aLoginThatBeganUnderOneLeaderEndsUnderTheNext() throws Exception {
        int old = leader();
        SsoTokenRequest request = begin(at(old));
        int other = (old + 1) % 3;
        cluster.nodes.stop(old);
        try {
            await().atMost(ClosedCluster.SOON)
                    .until(
                            () ->
                                    codeOf(
                                            () ->
                                                    at(other)
                                                            .calls()
                                                            .call(AdminCall.get(SsoCalls.LOGIN))),
                            ErrorCode.OK::equals);

            assertThat(codeOf(finish(at(other), request)::volumes)).isEqualTo(ErrorCode.OK);
        } finally {
            cluster.nodes.start(old);
            cluster.nodes.awaitHealthy();
        }
    }

    @Test
    void aProviderThatHangsHoldsUpOnlyItsOwnLogins() throws Exception {
        AdminClient alice = finish(at(0), begin(at(0)));
        AdminClient follower = at((leader() + 1) % 3);
        provider.hangs = true;
        List<CompletableFuture<ErrorCode>> logins =
                Stream.generate(
                                () ->
                                        CompletableFuture.supplyAsync(
                                                () -> codeOf(() -> begin(follower)),
                                                task -> new Thread(task).start()))
                        .limit(8)
                        .toList();
        await().atMost(ClosedCluster.SOON).until(() -> provider.unanswered.get() == 8);

        assertThat(codeOf(() -> begin(follower))).isEqualTo(ErrorCode.BACK_PRESSURED);
        assertThat(codeOf(alice::volumes)).isEqualTo(ErrorCode.OK);
        // Root makes a code, which a stranger redeems.
        cluster.logIn();
        assertThat(logins).noneMatch(CompletableFuture::isDone);
        for (CompletableFuture<ErrorCode> login : logins) {
            // Later than a stranger's connection usually ends.
            assertThat(ClosedCluster.done(login)).isEqualTo(ErrorCode.SSO_FAILED);
        }
        asRoot(0, "sso rm");
    }
}
