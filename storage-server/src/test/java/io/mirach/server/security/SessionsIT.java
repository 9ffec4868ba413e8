package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.GrantRequest;
import io.mirach.model.Attachment;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Role;
import io.mirach.protocol.Json;
import io.mirach.server.admin.console.Sessions;
import io.mirach.tls.Keyring;
import io.mirach.tls.Token;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The console's logins, as HTTP shows them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SessionsIT {
    private ClosedCluster cluster;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** On a connection of its own, since a stranger's is soon cut. */
    private HttpResponse<String> call(
            int node, String method, String path, String body, String... headers) throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(
                                URI.create(
                                        "https://"
                                                + cluster.nodes.httpAddresses().get(node)
                                                + path))
                        .method(method, HttpRequest.BodyPublishers.ofString(body));
        return cluster.admin()
                .credentials()
                .newHttpClient()
                .build()
                .send(
                        (headers.length == 0 ? request : request.headers(headers)).build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private HttpResponse<String> logIn(int node, String field, String secret) throws Exception {
        return call(
                node,
                "POST",
                Routes.SESSION,
                Json.mapper().writeValueAsString(Map.of(field, secret)));
    }

    private HttpResponse<String> asScript(int node, String method, String path, String cookie)
            throws Exception {
        return call(node, method, path, "", "Cookie", cookie, Sessions.HEADER, "1");
    }

    private int status(int node, String cookie) throws Exception {
        return asScript(node, "GET", Routes.NODE, cookie).statusCode();
    }

    private static String cookieOf(HttpResponse<String> login) {
        assertThat(login.statusCode()).as(login.body()).isEqualTo(200);
        String header = login.headers().firstValue("Set-Cookie").orElseThrow();
        assertThat(header).endsWith("; Secure; HttpOnly; SameSite=Strict");
        return header.substring(0, header.indexOf(';'));
    }

    /** One that all nodes know. */
    private Token tokenOf(String viewer) {
        Token token =
                Token.parse(
                                cluster.access()
                                        .createToken(GrantRequest.of(Role.VIEWER, viewer))
                                        .token())
                        .orElseThrow();
        await().atMost(ClosedCluster.SOON)
                .until(
                        () ->
                                IntStream.range(0, 3)
                                        .allMatch(
                                                node ->
                                                        Keyring.open(cluster.stateDir(node))
                                                                        .trustVersion()
                                                                >= token.trustVersion()));
        return token;
    }

    @Test
    void aSessionCountsAtEveryNodeWithTheHeaderAndUntilItsTokenIsRevoked() throws Exception {
        Token token = tokenOf("vera");
        String cookie = cookieOf(logIn(0, "token", " " + token.text() + "\n"));

        assertThat(cookie).doesNotContain(token.secret());
        for (int node = 0; node < 3; node++) {
            assertThat(status(node, cookie)).isEqualTo(200);
        }
        assertThat(asScript(0, "GET", Routes.NODE, cookie).headers().firstValue("Cache-Control"))
                .contains("no-store");
        assertThat(call(0, "GET", Routes.NODE, "", "Cookie", cookie).statusCode()).isEqualTo(401);
        assertThat(asScript(0, "DELETE", "/v1/volumes/db", cookie).statusCode()).isEqualTo(403);
        assertThat(asScript(0, "POST", Routes.SESSION_LINKS, cookie).statusCode()).isEqualTo(403);

        cluster.access().revoke("user", "vera", false);
        await().atMost(ClosedCluster.SOON).until(() -> status(0, cookie) == 401);
    }

    @Test
    void aLinkWorksOnceAtWhateverNode() throws Exception {
        AdminClient lena = cluster.as(cluster.withToken(tokenOf("lena")));
        String code = new AccessClient(lena).loginLink().code();

        String cookie = cookieOf(logIn(1, "code", code));

        assertThat(asScript(2, "GET", Routes.SESSION, cookie).body())
                .contains("lena", "OBSERVE")
                .doesNotContain("CHANGE_VOLUMES");
        for (int node = 0; node < 3; node++) {
            assertThat(logIn(node, "code", code).body())
                    .contains("UNAUTHENTICATED", "has been used");
        }
        awaitAudited("lena", "POST /v1/session/links", "POST /v1/session");
    }

    @Test
    void loggingOutEndsOneSessionAndLeavesTheToken() throws Exception {
        String token = tokenOf("otto").text();
        String ended = cookieOf(logIn(0, "token", token));
        String other = cookieOf(logIn(0, "token", token));

        assertThat(
                        asScript(0, "DELETE", Routes.SESSION, ended)
                                .headers()
                                .firstValue("Set-Cookie")
                                .orElseThrow())
                .contains("=; Max-Age=0");

        for (int node = 0; node < 3; node++) {
            assertThat(status(node, ended)).isEqualTo(401);
            assertThat(status(node, other)).isEqualTo(200);
        }
        awaitAudited("otto", "DELETE /v1/session");
    }

    @Test
    void aLogoutNeedsNoQuorumOutlastsARestartAndReachesNodesThatWereDown() throws Exception {
        String token = tokenOf("rita").text();
        String ended = cookieOf(logIn(0, "token", token));
        String other = cookieOf(logIn(0, "token", token));
        cluster.nodes.stop(1);
        cluster.nodes.stop(2);

        assertThat(asScript(0, "DELETE", Routes.SESSION, ended).statusCode()).isLessThan(300);
        cluster.nodes.stop(0);
        cluster.nodes.start(0);

        assertThat(status(0, ended)).isEqualTo(401);
        cluster.nodes.start(1);
        cluster.nodes.start(2);
        await().atMost(ClosedCluster.SOON).until(() -> status(2, ended) == 401);
        assertThat(status(2, other)).isEqualTo(200);
        cluster.nodes.awaitHealthy();
    }

    @Test
    void theConsolesDestructiveCallsAreRefusedWithAnOldRevision() throws Exception {
        cluster.admin().createVolume(new CreateVolumeRequest("late", 2 << 20, 64 << 10));
        String old = cluster.admin().volume("late").revision().orElseThrow();
        String bearer =
                "Bearer "
                        + cluster.access().createToken(GrantRequest.of(Role.ADMIN, "ada")).token();
        ClosedCluster.done(
                cluster.client("host", cluster.user(Role.OPERATOR, "olga"))
                        .attach("late", Attachment.Mode.READ_WRITE));
        String path = "/v1/volumes/late/%s?revision=%s";
        String force = "{\"force\": true}";

        assertThat(
                        List.of(
                                call(
                                        0,
                                        "POST",
                                        path.formatted("size", old),
                                        "{\"sizeBytes\": 1048576, \"shrink\": true}",
                                        "Authorization",
                                        bearer),
                                call(
                                        0,
                                        "POST",
                                        path.formatted("detach", old),
                                        force,
                                        "Authorization",
                                        bearer),
                                call(
                                        0,
                                        "DELETE",
                                        path.formatted("export", old) + "&force=true",
                                        "",
                                        "Authorization",
                                        bearer)))
                .allSatisfy(answer -> assertThat(answer.body()).contains("STALE_REVISION"));
        String now = cluster.admin().volume("late").revision().orElseThrow();
        assertThat(
                        call(
                                        0,
                                        "POST",
                                        path.formatted("detach", now),
                                        force,
                                        "Authorization",
                                        bearer)
                                .statusCode())
                .isLessThan(300);
        cluster.closeClients();
    }

    private void awaitAudited(String actor, String... actions) {
        await().atMost(ClosedCluster.SOON)
                .untilAsserted(
                        () ->
                                assertThat(
                                                cluster.atSocket(0)
                                                        .audit()
                                                        .flatMap(List::stream)
                                                        .map(AuditRecord::event))
                                        .filteredOn(
                                                event ->
                                                        event.actor().equals(actor)
                                                                && event.outcome().equals("OK"))
                                        .map(AuditEvent::action)
                                        .contains(actions));
    }

    @Test
    void wrongLoginsAreRefused() throws Exception {
        for (String secret : List.of("", "x.y", new Token(1, Token.newSecret()).text())) {
            assertThat(logIn(0, "token", secret).statusCode()).isEqualTo(401);
            assertThat(logIn(0, "code", secret).statusCode()).isEqualTo(401);
        }
        assertThat(call(0, "POST", Routes.SESSION, "{}").body()).contains("either a token or");
        assertThat(
                        call(0, "POST", Routes.SESSION, "{}", "Sec-Fetch-Site", "same-site")
                                .statusCode())
                .isEqualTo(403);
        assertThat(call(0, "GET", Routes.SESSION, "").body())
                .contains("stranger")
                .doesNotContain(cluster.nodes.name(0));
    }
}
