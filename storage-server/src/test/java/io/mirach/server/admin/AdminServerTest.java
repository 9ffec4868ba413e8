package io.mirach.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.access.ResumeRequest;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LoopbackPorts;
import io.mirach.server.security.Logouts;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an uninitialised node answers, and how bad requests end. */
@Tag("slow")
class AdminServerTest {
    private static final NodeView VIEW =
            new NodeView(
                    "node-1",
                    "test",
                    false,
                    Optional.empty(),
                    "h:1",
                    "h:2",
                    "",
                    "",
                    Map.of(),
                    List.of(),
                    1,
                    ClusterLevel.TOLD,
                    OptionalInt.empty());

    private final class FakeNode implements NodeControl {
        @Override
        public void checkDir(String path) {}

        @Override
        public void requireEncrypted(String path) {}

        @Override
        public DataDir prepareDir(String path) {
            throw new UnsupportedOperationException();
        }

        @Override
        public NodeView view() {
            return VIEW;
        }

        @Override
        public NodeView initialise(NodeInitRequest request) {
            throw new IllegalStateException("a defect");
        }
    }

    // Whoever forms a cluster with a node of this name waits for it.
    private static final String HANGS = "hangs:1";
    private final CountDownLatch hanging = new CountDownLatch(1);

    private ClusterView refuse(InitRequest request) {
        if (request.nodes().contains(HANGS)) {
            try {
                hanging.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        throw new MirachException(ErrorCode.NOT_ENOUGH_NODES, "only " + request.nodes().size())
                .withRemedy("name more");
    }

    private final class FakeFormation implements ClusterFormation {
        @Override
        public RekeyView rekey(RekeyRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void resume(ResumeRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public MirachException notInitialised() {
            return new MirachException(ErrorCode.NOT_INITIALISED, "no cluster yet")
                    .withRemedy("mirach cluster init");
        }

        @Override
        public ClusterView form(InitRequest request, boolean beyondLoopback) {
            return refuse(request);
        }

        @Override
        public FoundingView found(FoundRequest request) {
            throw new AssertionError("not without the admin socket");
        }

        @Override
        public FoundingView join(NodeJoinRequest request) {
            throw new AssertionError("not without the admin socket");
        }

        @Override
        public Optional<JoinCheckView> check(JoinCheckRequest request) {
            return Optional.empty();
        }

        @Override
        public Optional<JoinView> redeem(JoinRequest request) {
            return Optional.empty();
        }

        @Override
        public Optional<FoundingView> enter(String node, EnterRequest request) {
            return Optional.empty();
        }
    }

    private AdminServer server;
    private String base;

    @BeforeEach
    void start() throws Exception {
        int port = LoopbackPorts.findFree(1);
        base = "http://127.0.0.1:" + port;
        server =
                AdminServer.start(
                        new AdminServer.Listening(
                                new NodeAddress("127.0.0.1", port),
                                Optional.empty(),
                                Authenticator.open(),
                                new Logouts(Keyring.NONE, () -> 0, () -> 0)),
                        new FakeNode(),
                        new FakeFormation(),
                        Optional::empty,
                        new NodeMetrics());
    }

    @AfterEach
    void stop() {
        hanging.countDown();
        server.close();
    }

    private HttpResponse<String> call(String method, String path, String body) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(base + path))
                                .method(method, HttpRequest.BodyPublishers.ofString(body))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private void assertRefused(String method, String path, String body, int status, ErrorCode code)
            throws Exception {
        HttpResponse<String> answer = call(method, path, body);
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
        JsonNode error = Json.mapper().readTree(answer.body());
        assertThat(error.path("code").asText()).isEqualTo(code.name());
        assertThat(error.path("detail").asText()).isNotEmpty().doesNotContain("Exception");
        assertThat(error.has("remedy")).isTrue();
    }

    @Test
    void whatNeedsNoClusterIsAnswered() throws Exception {
        assertThat(call("GET", "/healthz", "").body()).isEqualTo("ok\n");
        assertThat(call("GET", "/metrics", "").body()).contains("jvm_threads_current");
        assertThat(Json.mapper().readValue(call("GET", "/v1/node", "").body(), NodeView.class))
                .isEqualTo(VIEW);
        JsonNode cluster = Json.mapper().readTree(call("GET", "/v1/cluster", "").body());
        assertThat(cluster.path("initialised").asBoolean()).isFalse();
        assertThat(cluster.path("clusterId").isNull()).isTrue();
    }

    @Test
    void healthAndMetricsAreAnsweredWhateverOthersWaitFor() throws Exception {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest hangs =
                HttpRequest.newBuilder(URI.create(base + "/v1/cluster/init"))
                        .POST(
                                HttpRequest.BodyPublishers.ofString(
                                        "{\"nodes\":[\"" + HANGS + "\"],\"placementGroups\":0}"))
                        .build();
        List<CompletableFuture<HttpResponse<String>>> asked = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            asked.add(client.sendAsync(hangs, HttpResponse.BodyHandlers.ofString()));
        }
        // What is too much is refused instead of waiting too.
        await().atMost(Duration.ofSeconds(60))
                .until(() -> asked.stream().filter(CompletableFuture::isDone).count() == 72);
        for (String path : List.of("/healthz", "/metrics", "/v1/node", "/v1/cluster")) {
            assertThat(call("GET", path, "").statusCode()).as(path).isEqualTo(200);
        }
        hanging.countDown();
        int refused = 0;
        for (CompletableFuture<HttpResponse<String>> each : asked) {
            refused += each.get(60, TimeUnit.SECONDS).body().contains("BACK_PRESSURED") ? 1 : 0;
        }
        assertThat(refused).isEqualTo(72);
        assertRefused(
                "POST",
                "/v1/cluster/init",
                "{\"nodes\":[\"a:1\"],\"placementGroups\":0}",
                409,
                ErrorCode.NOT_ENOUGH_NODES);
    }

    @Test
    void whatDestroysDataIsRefusedUnlessAllOfItIsUnderstood() throws Exception {
        for (String path :
                List.of(
                        "trash?id=562",
                        "volumes/db?snapshot=monday",
                        "volumes/db?now=maybe",
                        "volumes/db/export?gatway=a")) {
            assertRefused("DELETE", "/v1/" + path, "", 400, ErrorCode.INVALID_ARGUMENT);
        }
        assertRefused("DELETE", "/v1/trash", "{\"id\": 562}", 400, ErrorCode.INVALID_ARGUMENT);
        assertRefused(
                "POST",
                "/v1/volumes/db/snapshots/s/rollback?keepAs=x",
                "{}",
                400,
                ErrorCode.INVALID_ARGUMENT);

        // These get as far as the missing cluster.
        assertRefused(
                "DELETE", "/v1/volumes/db?now=True&wait=5s", "{}", 409, ErrorCode.NOT_INITIALISED);
        assertRefused("GET", "/v1/volumes?_=1", "", 409, ErrorCode.NOT_INITIALISED);
        assertRefused("POST", "/v1/volumes?trace=1", "{}", 409, ErrorCode.NOT_INITIALISED);
    }

    @Test
    void anEmptyNameIsNotTheWholeTrash() {
        assertThatCode(() -> VolumeRoutes.requireCollection("/v1/trash"))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> VolumeRoutes.requireCollection("/v1/trash/"))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining("names no volume");
    }

    @Test
    void allElseSaysThatThereIsNoCluster() throws Exception {
        for (String path : List.of("/v1/status", "/v1/df", "/v1/nodes", "/v1/pgs", "/v1/volumes")) {
            assertRefused("GET", path, "", 409, ErrorCode.NOT_INITIALISED);
        }
        assertRefused("DELETE", "/v1/volumes/vm1", "", 409, ErrorCode.NOT_INITIALISED);
    }

    @Test
    void badRequestsAreRefusedWithACode() throws Exception {
        assertRefused("POST", "/v1/cluster/init", "", 400, ErrorCode.INVALID_ARGUMENT);
        assertRefused("POST", "/v1/cluster/init", "{", 400, ErrorCode.INVALID_ARGUMENT);
        assertRefused("POST", "/v1/cluster/init", "null", 400, ErrorCode.INVALID_ARGUMENT);
        assertRefused(
                "POST", "/v1/cluster/init", "{\"knots\":[]}", 400, ErrorCode.INVALID_ARGUMENT);
        assertRefused(
                "POST",
                "/v1/cluster/init",
                "{\"nodes\":[],\"placementGroups\":-1}",
                400,
                ErrorCode.INVALID_ARGUMENT);
        assertRefused("GET", "/v1/nowhere", "", 404, ErrorCode.INVALID_ARGUMENT);
        assertRefused("DELETE", "/v1/node", "", 405, ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void refusalsKeepTheirCodeAndDefectsAreNotShown() throws Exception {
        assertRefused(
                "POST",
                "/v1/cluster/init",
                "{\"nodes\":[\"a:1\"],\"placementGroups\":0}",
                409,
                ErrorCode.NOT_ENOUGH_NODES);
        assertRefused(
                "POST",
                "/v1/node/init",
                "{\"clusterId\":\"00000000-0000-0001-0000-000000000001\","
                        + "\"metaGroupId\":\"00000000-0000-0001-0000-000000000002\","
                        + "\"dataDirIds\":[],\"metaMembers\":[]}",
                500,
                ErrorCode.INTERNAL);
    }

    /** Takes 33 s, since it waits for the server's own timeout. */
    @Test
    void anIdleCallerKeepsItsConnectionWhileStalledOnesAreClosed() throws Exception {
        String get = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
        String post = "POST /v1/cluster/init HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n";
        try (Socket idle = connect(get);
                Socket stalled = connect(get + post.replace("cluster/init", "nowhere") + "\r\n{");
                Socket silent = connect("")) {
            assertThat(rest(silent)).isEmpty();
            assertThat(rest(stalled)).contains("HTTP/1.1 404");

            idle.setSoTimeout(3000);
            assertThatThrownBy(() -> rest(idle)).isInstanceOf(SocketTimeoutException.class);
            idle.getOutputStream().write((post + "Connection: close\r\n\r\n{}").getBytes(UTF_8));
            assertThat(rest(idle)).startsWith("HTTP/1.1 4");
        }
    }

    private Socket connect(String request) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), URI.create(base).getPort());
        socket.setSoTimeout(90_000);
        socket.getOutputStream().write(request.getBytes(UTF_8));
        return socket;
    }

    /** What the server sends until it closes the connection. */
    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }

    @Test
    void aWebPageOrdersNothing() throws Exception {
        HttpResponse<String> answer =
                HttpClient.newHttpClient()
                        .send(
                                HttpRequest.newBuilder(URI.create(base + "/v1/cluster/init"))
                                        .header("Origin", "http://page.example.com")
                                        .timeout(Duration.ofSeconds(30))
                                        .POST(
                                                HttpRequest.BodyPublishers.ofString(
                                                        "{\"nodes\":[\""
                                                                + HANGS
                                                                + "\"],\"placementGroups\":0}"))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString());

        assertThat(answer.statusCode()).isEqualTo(403);
        assertThat(answer.body()).contains("FORBIDDEN");
    }

    @Test
    void methodsAreAnsweredAsHttpPrescribes() throws Exception {
        assertThat(call("HEAD", "/v1/volumes/db", "").statusCode()).isEqualTo(409);
        assertThat(call("HEAD", "/v1/node", "").headers().firstValue("Content-Type"))
                .contains("application/json");
        assertThat(call("HEAD", "/v1/volumes/db/size", "").statusCode()).isEqualTo(405);
        for (String method : List.of("PUT", "OPTIONS")) {
            HttpResponse<String> answer = call(method, "/v1/volumes/db", "");
            assertThat(answer.statusCode()).isEqualTo(method.equals("PUT") ? 405 : 204);
            assertThat(answer.headers().firstValue("Allow")).contains("DELETE, GET, HEAD, OPTIONS");
        }
        assertRefused("DELETE", "/" + "x".repeat(9000), "", 414, ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void noHeaderMakesADeletionOfAGet() throws Exception {
        HttpRequest get =
                HttpRequest.newBuilder(URI.create(base + "/v1/trash"))
                        .header("X-HTTP-Method-Override", "DELETE")
                        .build();
        assertThat(
                        HttpClient.newHttpClient()
                                .send(get, HttpResponse.BodyHandlers.ofString())
                                .body())
                .contains("GET never changes anything");
    }
}
