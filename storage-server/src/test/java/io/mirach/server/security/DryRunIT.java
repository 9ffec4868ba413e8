package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.DiskClient;
import io.mirach.admin.DryRunRequest;
import io.mirach.admin.DryRunRequest.Call;
import io.mirach.admin.Routes;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.cli.cluster.ClusterCommandProvider;
import io.mirach.cli.volume.VolumeCommandProvider;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Role;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.server.admin.ApiDescription;
import io.mirach.server.admin.BackupExamples;
import io.mirach.server.admin.http.InnerRequest;
import io.mirach.server.admin.http.Route;
import io.mirach.server.admin.sso.FakeProvider;
import io.mirach.server.alert.WebhookServer;
import io.mirach.server.simulation.Vault;
import io.mirach.tls.Credentials;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Dry runs answer as the real calls do, and change nothing. Every logged order has an audit record,
 * so a user who makes only dry runs must have none.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DryRunIT {
    private static final Pattern EXAMPLE =
            Pattern.compile(
                    "(?m)^(GET|POST|DELETE) (/\\S*)(?: (\\{.*}))?(?: \\d{3})?(?: until (.+))?$");
    private static final Set<String> WITHOUT_DRY_RUN =
            Set.of(
                    "dryRun",
                    "initNode",
                    "checkEncryption",
                    "initCluster",
                    "foundCluster",
                    "rekeyCluster",
                    "resumeNode",
                    "joinCluster",
                    "enterCluster",
                    "redeemCode",
                    "checkCode",
                    "recoverCluster",
                    "createSession",
                    "deleteSession",
                    "createLoginLink",
                    "beginSsoLogin",
                    "finishSsoLogin",
                    "getBackupWork",
                    "reportBackupWork");
    private static final List<Route> CHANGING =
            ApiDescription.routes().stream()
                    .filter(route -> !route.method().name().equals("GET"))
                    .toList();

    // The routes that the manual's examples lack, or show only as refused.
    private static final String MORE =
            """
            POST /v1/volumes/web/export {"gateway": "host"}
            DELETE /v1/volumes/web/export?force=true
            POST /v1/volumes/web/hosts {"host": "nqn.a", "gateways": ["host"], "addresses": ["127.0.0.1"]}
            DELETE /v1/volumes/web/hosts/nqn%2Ea
            DELETE /v1/volumes/web?nov=true
            DELETE /v1/volumes/web {"now": true}
            POST /v1/volumes/web/size {"size": 1}
            DELETE /v1/trash/
            DELETE /v1/gateways/host?force=true
            POST /v1/nodes/node-1/disks {"path": "/mnt/backups"}
            POST /v1/nodes/node-1/disks/DISK/duty {"draining": false}
            DELETE /v1/nodes/node-1/disks/DISK
            POST /v1/node/disks {"path": "/mnt/backups"}
            DELETE /v1/cluster/recovery
            POST /v1/cluster/secure {}
            POST /v1/cluster/reopen {}
            POST /v1/cluster/close {}
            POST /v1/codes {"role": "gateway", "name": "next"}
            POST /v1/tokens {"role": "viewer", "name": "brief"}
            POST /v1/clients {"name": "qemu", "publicKey": PEM}
            DELETE /v1/access/user/brief
            POST /v1/access/confirm
            DELETE /v1/restores/999
            DELETE /v1/standbys/999
            DELETE /v1/backup-stores/none
            POST /v1/alert-targets {"target": {"name": "chat", "webhookUrl": "HOOK"}}
            POST /v1/alert-targets/chat/test
            DELETE /v1/alert-targets/chat
            """;

    private final Set<Route> tried = new HashSet<>();
    private final Vault vault = new Vault(() -> {});
    private Path folder;
    private ClosedCluster cluster;
    private FakeProvider provider;
    private HttpClient http;
    private Credentials admin;
    private Credentials dora;
    private int sent;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        provider = new FakeProvider();
        cluster = new ClosedCluster(folder, 3, Optional.empty(), Optional.of(vault));
        admin = cluster.admin().credentials();
        dora = cluster.user(Role.ADMIN, "dora");
        http = admin.newHttpClient().build();
    }

    @AfterAll
    void stop() {
        provider.close();
        cluster.close();
    }

    /** First, since the examples need a new cluster. */
    @Test
    @Order(1)
    void everyChangingRouteAgreesAndLogsNothing() throws Exception {
        var worker =
                new GrantRequest(
                        Role.GATEWAY,
                        "worker",
                        List.of(),
                        List.of(),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(true));
        try (var session = new BackupExamples(cluster.nodes, folder, cluster.gateway(worker));
                var hook = new WebhookServer()) {
            accepts(session.filled("POST /v1/backup-stores {'name':'a','address':'/mnt/backups'}"));
            accepts(session.filled("POST /v1/nodes/node-2/disks {'path':'/mnt/backups'}"));
            assertThat(Path.of(session.filled("/mnt/backups"))).isEmptyDirectory();
            accepts(
                    "POST /v1/backup-keys {'project':'default','name':'%s'}"
                            .formatted(WrappedKey.placeholder("file")));
            accepts("POST /v1/ca {}");
            accepts("DELETE /v1/tokens/own");

            follow(
                    session,
                    Files.readString(Path.of("src/test/resources/api/requests.txt"))
                            .replace("10.0.0.4:7480", cluster.nodes.httpAddresses().get(0)));
            follow(
                    session,
                    Files.readString(Path.of("src/test/resources/api/backup-requests.txt")));
            var host =
                    new Gateway("host", "host", List.of(), List.of("nvme+plain://127.0.0.1:4420"));
            ClosedCluster.done(
                    cluster.client("host", cluster.gateway("host")).registerGateway(host));
            UUID disk = new DiskClient(cluster.admin()).of("node-1").get(0).id().orElseThrow();
            follow(session, MORE.replace("DISK", disk.toString()).replace("HOOK", hook.url("/")));
            assertThat(hook.requests).as("only the real test sends").hasSize(3);
            encryptAndShred(session);
        }

        assertThat(CHANGING)
                .filteredOn(route -> !tried.contains(route))
                .map(route -> route.name().id())
                .hasSameElementsAs(WITHOUT_DRY_RUN);
        List<AuditEvent> events =
                cluster.atSocket(0).audit().flatMap(List::stream).map(AuditRecord::event).toList();
        assertThat(events)
                .filteredOn(event -> event.actor().equals("alice"))
                .hasSizeGreaterThan(50);
        assertThat(events)
                .filteredOn(event -> event.actor().equals("dora"))
                .allMatch(event -> event.outcome().contains("FORBIDDEN"));
    }

    private void encryptAndShred(BackupExamples session) throws IOException {
        String key = WrappedKey.MASTER + "-" + "1".repeat(32);
        vault.addVersion(key);
        follow(
                session,
                """
        POST /v1/projects/bank {}
        POST /v1/master-keys {"name": "MASTER", "project": "bank"}
        POST /v1/master-keys/MASTER/rotate
        """
                        .replace("MASTER", key));
        MasterKeyClient keys = new MasterKeyClient(cluster.admin());
        follow(
                session,
                """
        POST /v1/master-keys/MASTER/check {"plain": "PLAIN"}
        POST /v1/projects/bank/encrypt
        POST /v1/master-keys/MASTER/disable
        POST /v1/master-keys/MASTER/enable
        POST /v1/projects/bank/shred {"now": true}
        """
                        .replace("MASTER", key)
                        .replace("PLAIN", Vault.plainOf(keys.all().get(0).sample())));
        assertThat(keys.all().get(0).state()).isEqualTo(MasterKeyView.State.SHREDDING);
    }

    private void follow(BackupExamples session, String examples) throws IOException {
        String pem =
                Json.mapper()
                        .writeValueAsString(
                                Pem.of(cluster.gatewayKeyring("qemu").makeKey().getPublic()));
        String issuer =
                "\"%s\", \"caPem\": %s"
                        .formatted(provider.issuer, Json.mapper().writeValueAsString(provider.ca));
        for (MatchResult example : EXAMPLE.matcher(examples).results().toList()) {
            Call call =
                    new Call(
                            example.group(1),
                            session.filled(example.group(2)),
                            Optional.ofNullable(example.group(3))
                                    .map(body -> session.filled(body).replace("PEM", pem))
                                    .map(body -> body.replace("\"https://id.invalid\"", issuer)),
                            Optional.empty());
            if (example.group(4) != null) {
                await(example.group())
                        .atMost(ClosedCluster.SOON)
                        .until(() -> send(admin, call).body().contains(example.group(4)));
            } else if (routeOf(call)
                    .filter(r -> !WITHOUT_DRY_RUN.contains(r.name().id()))
                    .isPresent()) {
                session.heard(agree(dora, admin, call));
            }
        }
    }

    @Test
    void everyRouteNeedsItsOwnPermission() throws IOException {
        Credentials auditor = cluster.user(Role.AUDITOR, "audrey");
        for (Route route : CHANGING) {
            Call call =
                    call(route.method().name() + " " + route.path().replaceAll("\\{\\w+}", "9"));
            if (!route.permission().isGivenTo(Role.AUDITOR)) {
                assertThat(dryRun(auditor, call).statusCode()).as("%s", call).isEqualTo(403);
            }
            if (WITHOUT_DRY_RUN.contains(route.name().id())) {
                assertThat(dryRun(admin, call).body()).containsAnyOf("no dry run", "FORBIDDEN");
            }
        }
    }

    @Test
    void aTenantKeepsToItsProjectAndQuota() throws IOException {
        send(admin, call("POST /v1/projects/red {'maxVolumes':2}"));
        send(admin, creation("foreign"));
        Credentials rita = cluster.user(Role.PROJECT_USER, "rita", "red");

        assertThat(dryRun(rita, creation("a"), creation("b"), creation("c")).body())
                .contains("OVER_QUOTA");
        assertThat(dryRun(rita, creation("a"), call("DELETE /v1/volumes/foreign")).statusCode())
                .isEqualTo(404);
        assertThat(dryRun(rita, creation("a"), call("POST /v1/projects/red {}")).statusCode())
                .isEqualTo(403);
        assertThat(cluster.as(rita).volumes()).isEmpty();
        Call once = with(creation("a"), "idempotency-key", "once");
        assertThat(agree(rita, rita, once).statusCode()).isEqualTo(200);
        assertThat(agree(rita, rita, once).statusCode()).isEqualTo(200);
        assertThat(agree(rita, rita, call("DELETE /v1/volumes/a?now=true")).statusCode())
                .isEqualTo(403);
        assertThat(
                        agree(rita, rita, with(call("DELETE /v1/volumes/a"), "If-Match", "99999"))
                                .statusCode())
                .isEqualTo(412);
    }

    @Test
    void commandsExitAsTheyWouldWithoutTheFlag() throws Exception {
        exits(0, "project set small --max-bytes 16MiB");
        var gateway = cluster.client("gw", cluster.gateway("gw", "small"));
        exits(0, "volume create base --size 8MiB --project small");
        exits(4, "volume resize base 1GiB");
        exits(4, "project rm small");
        ClosedCluster.done(gateway.attach("base", Attachment.Mode.READ_WRITE));
        exits(4, "volume rename base other");
        exits(0, "detach base --force");
        exits(0, "snapshot create base@one");
        exits(0, "volume clone base@one child");
        exits(4, "volume rm base child --permanent --with-snapshots");
        exits(0, "volume rm child base --permanent --with-snapshots");
        exits(0, "volume create twice --size 8MiB");
        exits(5, "volume rm twice twice");
        exits(0, "trash purge --all");
        exits(2, "node maintenance node-1 --for 30d --force");
    }

    private void exits(int code, String command) {
        var context =
                new CliContext(
                        Map.of("MIRACH_ENDPOINT", "unix:" + cluster.socket(sent++ % 3)),
                        folder,
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        for (String line : List.of(command + " --dry-run", command)) {
            StringWriter text = new StringWriter();
            var cli =
                    MirachCli.commandLine(
                            context,
                            List.of(
                                    line.startsWith("node")
                                            ? new ClusterCommandProvider()
                                            : new VolumeCommandProvider()));
            cli.setOut(new PrintWriter(text)).setErr(new PrintWriter(text));
            assertThat(cli.execute(line.split(" "))).as("%s: %s", line, text).isEqualTo(code);
        }
    }

    private static Call creation(String volume) {
        return call("POST /v1/volumes {'name':'" + volume + "','sizeBytes':1048576}");
    }

    private static Call call(String line) {
        String[] words = line.replace('\'', '"').split(" ", 3);
        return new Call(words[0], words[1], Stream.of(words).skip(2).findFirst(), Optional.empty());
    }

    private static Call with(Call call, String header, String value) {
        return new Call(
                call.method(), call.path(), call.body(), Optional.of(Map.of(header, value)));
    }

    private static Optional<Route> routeOf(Call call) {
        return CHANGING.stream()
                .filter(route -> route.method().name().equals(call.method()))
                .filter(route -> route.serves(InnerRequest.pathOf(call)))
                .findFirst();
    }

    private void accepts(String line) throws IOException {
        HttpResponse<String> answer = dryRun(dora, call(line));
        assertThat(answer.statusCode()).as("%s: %s", line, answer.body()).isEqualTo(204);
    }

    private HttpResponse<String> agree(Credentials asker, Credentials doer, Call call)
            throws IOException {
        HttpResponse<String> dry = dryRun(asker, call);
        HttpResponse<String> real = send(doer, call);
        assertThat(verdict(dry))
                .as("%s: %s against %s", call, dry.body(), real.body())
                .isEqualTo(verdict(real));
        return real;
    }

    private static String verdict(HttpResponse<String> answer) throws IOException {
        return answer.statusCode() < 300
                ? "accepted"
                : answer.statusCode() + " " + Json.mapper().readTree(answer.body()).get("code");
    }

    private HttpResponse<String> dryRun(Credentials caller, Call... calls) throws IOException {
        routeOf(calls[0]).ifPresent(tried::add);
        String body = Json.mapper().writeValueAsString(new DryRunRequest(List.of(calls)));
        return send(caller, new Call("POST", Routes.DRY_RUN, Optional.of(body), Optional.empty()));
    }

    /** To each node in turn, and again after 503, as the manual advises. */
    private HttpResponse<String> send(Credentials caller, Call call) {
        var request =
                caller.request(
                                HttpEndpoint.parse(cluster.nodes.httpAddresses().get(sent++ % 3)),
                                call.path())
                        .method(
                                call.method(),
                                HttpRequest.BodyPublishers.ofString(call.body().orElse("")));
        call.headers().orElse(Map.of()).forEach(request::header);
        return await(call.toString())
                .atMost(ClosedCluster.SOON)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> http.send(request.build(), HttpResponse.BodyHandlers.ofString()),
                        answer -> answer.statusCode() != 503);
    }
}
