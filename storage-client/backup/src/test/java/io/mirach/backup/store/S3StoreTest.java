package io.mirach.backup.store;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.mirach.backup.BackupSettings;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Answers that the real servers of S3StoreIT do not give. */
@Tag("slow")
class S3StoreTest {
    private record Answer(int status, String body, int missingBytes) {}

    private volatile Function<String, Answer> answers;
    private volatile String proxyLogin;
    private HttpServer server;
    private ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    exchange.getRequestBody().readAllBytes();
                    proxyLogin = exchange.getRequestHeaders().getFirst("Proxy-Authorization");
                    Answer answer =
                            answers.apply(
                                    exchange.getRequestMethod() + " " + exchange.getRequestURI());
                    exchange.sendResponseHeaders(
                            answer.status(), answer.body().length() + answer.missingBytes());
                    exchange.getResponseBody()
                            .write(answer.body().getBytes(StandardCharsets.UTF_8));
                    exchange.getResponseBody().flush();
                    exchange.close();
                });
        server.start();
        store =
                new S3Store(
                        S3Address.parse(
                                "s3+http://127.0.0.1:" + server.getAddress().getPort() + "/bucket"),
                        () -> new S3Login("key", "SECRET", Optional.empty()),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
    }

    @AfterEach
    void stop() {
        store.close();
        server.stop(0);
    }

    private static Answer error(int status, String code) {
        return new Answer(status, "<Error><Code>" + code + "</Code></Error>", 0);
    }

    private static Answer list(boolean more, String content) {
        return new Answer(
                200, "<Result><IsTruncated>" + more + "</IsTruncated>" + content + "</Result>", 0);
    }

    @Test
    void aProxysPageOrACutAnswerIsNeitherAbsenceNorDamage() {
        answers = request -> new Answer(404, "<html>no</html>", 0);
        fails(ErrorCode.STORE_FAILED, "404", () -> store.get("a", bytes -> bytes));
        answers = request -> new Answer(200, "<html>welcome</html>", 0);
        fails(ErrorCode.STORE_FAILED, "not a list", () -> store.list("a"));
        answers = request -> new Answer(200, "half", 4);
        fails(ErrorCode.STORE_FAILED, "cannot read a", () -> store.get("a", bytes -> bytes));
    }

    private void onlyObjectAGives(Supplier<Answer> answer) {
        answers =
                request ->
                        request.startsWith("GET /bucket/a")
                                ? answer.get()
                                : list(
                                        false,
                                        "<Version><Key>a</Key><VersionId>1</VersionId></Version>");
    }

    @Test
    void anObjectThatStaysUnreadableWhileTheStoreAnswersIsDamage() {
        for (Answer bad :
                List.of(
                        error(503, "SlowDownRead"),
                        error(403, "InvalidObjectState"),
                        new Answer(200, "half", 4))) {
            onlyObjectAGives(() -> bad);
            fails(ErrorCode.BACKUP_DAMAGED, "cannot read a", () -> store.get("a", bytes -> bytes));
        }
    }

    @Test
    void anErrorThatPassesOrHitsAllObjectsIsNoDamage() {
        AtomicInteger requests = new AtomicInteger();
        onlyObjectAGives(
                () ->
                        requests.incrementAndGet() <= 3
                                ? error(500, "InternalError")
                                : new Answer(200, "ok", 0));
        assertThat(store.get("a", bytes -> bytes.length)).contains(2);
        answers =
                request ->
                        request.contains("versions") ? list(false, "") : error(403, "AccessDenied");
        fails(ErrorCode.STORE_FAILED, "s3:GetObject", () -> store.get("a", bytes -> bytes));
        answers = request -> error(403, "AccessDenied");
        fails(ErrorCode.STORE_FAILED, "s3:ListBucketVersions", () -> store.list("a"));
    }

    @Test
    void throttlingIsWaitedOutAndOutagesOnlyByACommandThatHasReachedTheStore() {
        List<String> messages = new ArrayList<>();
        Consumer<String> recover =
                message -> {
                    messages.add(message);
                    onlyObjectAGives(() -> new Answer(200, "ok", 0));
                };
        ObjectStore worker = PatientStore.ofWorker(store, recover);
        ObjectStore command = PatientStore.ofCommand(store, recover);
        onlyObjectAGives(() -> error(503, "SlowDown"));
        assertThat(worker.get("a", bytes -> bytes.length)).contains(2);

        onlyObjectAGives(() -> error(503, "ServiceUnavailable"));
        fails(ErrorCode.STORE_FAILED, "503", () -> worker.get("a", bytes -> bytes));
        fails(ErrorCode.STORE_FAILED, "503", () -> command.get("a", bytes -> bytes));
        command.folders();
        assertThat(command.get("a", bytes -> bytes.length)).contains(2);
        assertThat(messages).hasSize(2).allMatch(message -> message.contains("retrying"));
    }

    private static List<String> folders(int port, Map<String, String> variables) {
        Map<String, String> env = new HashMap<>(variables);
        env.putAll(Map.of("AWS_ACCESS_KEY_ID", "key", "AWS_SECRET_ACCESS_KEY", "SECRET"));
        try (ObjectStore far =
                BackupSettings.ofEnvironment(Optional.empty(), env)
                        .open("s", "s3+http://127.0.0.1:" + port + "/bucket")) {
            return far.folders();
        }
    }

    @Test
    void aConfiguredProxyIsUsedUnlessTheStoreIsExcluded() {
        answers =
                request ->
                        list(
                                false,
                                "<CommonPrefixes><Prefix>"
                                        + (request.startsWith("GET http:") ? "proxy" : "direct")
                                        + "/</Prefix></CommonPrefixes>");
        int open = server.getAddress().getPort();
        String proxy = "http://me:SECRET%40@127.0.0.1:" + open;
        assertThat(folders(open, Map.of(HttpProxy.VARIABLE, proxy))).containsExactly("proxy");
        assertThat(proxyLogin.substring("Basic ".length()))
                .asBase64Decoded()
                .asString()
                .isEqualTo("me:SECRET@");
        assertThat(folders(open, Map.of("HTTP_PROXY", proxy))).containsExactly("proxy");
        assertThat(folders(open, Map.of("HTTP_PROXY", proxy, "no_proxy", "a, 127.0.0.1")))
                .containsExactly("direct");
        assertThat(proxyLogin).isNull();
        assertThat(folders(open, Map.of("HTTP_PROXY", proxy, HttpProxy.VARIABLE, "none")))
                .containsExactly("direct");
        answers = request -> new Answer(407, "no", 0);
        fails(
                ErrorCode.STORE_FAILED,
                "through the proxy 127",
                () -> folders(open, Map.of(HttpProxy.VARIABLE, proxy)));
        fails(
                ErrorCode.INVALID_CONFIG,
                "must be",
                () -> HttpProxy.ofSetting("proxy", proxy + " x"));
    }

    @Test
    void aServerWithoutConditionalWritesGetsAPlainOne() {
        answers = request -> error(412, "PreconditionFailed");
        assertThat(store.create("a", new byte[1], 1, 0)).isFalse();
        AtomicInteger requests = new AtomicInteger();
        answers =
                request ->
                        requests.incrementAndGet() == 1
                                ? error(501, "NotImplemented")
                                : new Answer(200, "", 0);
        assertThat(store.create("a", new byte[1], 1, 0)).isTrue();
        assertThat(requests).hasValue(2);
    }

    @Test
    void aListThatRepeatsItselfFails() {
        answers = request -> list(true, "<NextKeyMarker>a/1</NextKeyMarker>");
        fails(ErrorCode.STORE_FAILED, "does not end", () -> store.list("a"));
    }

    @Test
    void aServerWithoutVersionsIsListedPlainly() {
        answers =
                request ->
                        request.contains("versions")
                                ? error(501, "NotImplemented")
                                : list(
                                        false,
                                        "<Contents><Key>a/1</Key></Contents><Contents><Key>a/../b</Key></Contents>");
        assertThat(store.list("a")).containsExactly("a/1");
    }

    @Test
    void aReadOnlyStoreIsAddedAndItsRefusalsAreNoLocks() {
        UUID id = UUID.randomUUID();
        answers =
                request -> {
                    if (request.equals("GET /bucket/store.json")) {
                        return new Answer(200, "{\"format\":1,\"id\":\"" + id + "\"}", 0);
                    }
                    return request.contains("versions")
                            ? list(false, "<Version><Key>a</Key><VersionId>1</VersionId></Version>")
                            : error(403, "AccessDenied");
                };
        BackupStore added = StoreIdentity.probe(store, "s", "there");
        assertThat(added.writeProblem().orElseThrow().message()).contains("s3:PutObject");
        assertThat(added.withoutProblem())
                .isEqualTo(new BackupStore("s", "there", id, false, false, Optional.empty()));
        fails(ErrorCode.STORE_FAILED, "AccessDenied", () -> store.delete("a"));
        fails(
                ErrorCode.STORE_FAILED,
                "AccessDenied",
                () -> store.lock("a", System.currentTimeMillis() + 3_600_000));
    }

    @Test
    void addressesAreReadStrictly() {
        for (String wrong :
                List.of(
                        "s3://key:SECRET@host/bucket",
                        "s3://host/bucket?key=SECRET",
                        "s3://bucket",
                        "s3://host:99999/bucket",
                        "s3://host/bucket/../other",
                        "https://host/bucket",
                        "backups")) {
            fails(ErrorCode.INVALID_ARGUMENT, "address", () -> S3Address.parse(wrong));
        }
        assertThat(S3Address.parse("s3://[::1]:9000/bucket/a/b/"))
                .hasToString("https://[::1]:9000/bucket/a/b/");
        assertThat(
                        S3Address.parse("s3://s3.dualstack.us-gov-west-1.amazonaws.com/bucket")
                                .likelyRegion())
                .isEqualTo("us-gov-west-1");
    }
}
