package io.mirach.ops.clients;

import static io.mirach.ops.clients.Terminal.printedCommands;
import static io.mirach.ops.clients.TestCluster.awaitByCommand;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.tls.Token;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A closed cluster of real processes by the manual's commands, and real NBD clients. All run in a
 * network namespace of their own, whose address is no loopback one: so they count as other hosts.
 */
class ClosedClusterIT {
    private static final String NAMESPACE = "mirach-closed-" + ProcessHandle.current().pid();
    private static final String HOST = "10.77.0.1";
    private static final String NOBODY = "65534";
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir Path folder;
    private final List<Command.Running> started = new ArrayList<>();

    @BeforeEach
    void makeHost() throws IOException {
        RealClient.require(
                "ip", "curl", "setpriv", "qemu-io", "nbdinfo", "nbdcopy", "perl", "iptables");
        RealClient.requireRoot();
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
        Command.of("ip", "netns", "add", NAMESPACE).run(LIMIT);
        inHost("ip", "link", "set", "lo", "up").run(LIMIT);
        inHost("ip", "addr", "add", HOST + "/32", "dev", "lo").run(LIMIT);
    }

    @AfterEach
    void stop() throws InterruptedException {
        for (Command.Running running : started) {
            running.close();
            running.process().waitFor();
        }
        if (Files.exists(Path.of("/run/netns", NAMESPACE))) {
            Command.of("ip", "netns", "del", NAMESPACE).run(LIMIT);
        }
    }

    private static Command inHost(String... words) {
        return Command.of(
                Stream.concat(Stream.of("ip", "netns", "exec", NAMESPACE), Stream.of(words))
                        .toList());
    }

    private String[] words(String line) {
        return Stream.of(line.split(" ", -1))
                .map(word -> word.replace("~/", folder + "/"))
                .toArray(String[]::new);
    }

    private Command mirach(String line) {
        return inHost(words(TestCluster.LAUNCHER + " " + line))
                .env("MIRACH_JAVA_OPTS", TestCluster.QUICK_START)
                .env("MIRACH_ENDPOINT", "")
                .env("XDG_STATE_HOME", folder.toString())
                .env("XDG_CONFIG_HOME", folder.toString());
    }

    private Command atSocket(int node, String line) {
        return mirach(line + " --endpoint unix:" + socket(node));
    }

    private Path socket(int node) {
        return folder.resolve("state-" + node + "/admin.sock");
    }

    /** With the login of an administrator, over TLS. */
    private String asUser(String line) {
        return mirach(line).run(LIMIT);
    }

    /** In this JVM, outside the namespace: only for commands that need no port. */
    private String asRoot(int node, String line) {
        return terminal(node).run(InputStream.nullInputStream(), words(line));
    }

    private String refusedAsRoot(int node, String line) {
        return refused(terminal(node).attempt(InputStream.nullInputStream(), words(line)));
    }

    private Terminal terminal(int node) {
        return new Terminal(folder, Map.of("MIRACH_ENDPOINT", "unix:" + socket(node)));
    }

    private void start(String what, String name, String yaml) throws IOException {
        Files.writeString(
                folder.resolve(name + ".yaml"),
                ("name: " + name + "\n" + yaml).replace("~/", folder + "/").replace("HOST", HOST));
        started.add(mirach(what + " start --config ~/" + name + ".yaml").start());
    }

    private static String refused(Command command) {
        return refused(command.start().end(LIMIT));
    }

    private static String refused(Command.Result result) {
        assertThat(result.exitCode()).as(result.output()).isNotZero();
        return result.output();
    }

    private String withTls(String export, String client) {
        return "nbds://%s:10809/%s?tls-certificates=%s"
                .formatted(HOST, export, folder.resolve(client));
    }

    private void formCluster() throws IOException {
        for (int node = 1; node <= 3; node++) {
            start(
                    "node",
                    "node-" + node,
                    """
                    data-dirs: [~/disk-N]
                    state-dir: ~/state-N
                    http-address: HOST:74N0
                    native-address: HOST:74N1
                    raft-address: HOST:74N2
                    """
                            .replace("N", "" + node));
        }
        for (int node = 1; node <= 3; node++) {
            AdminClient root = AdminClient.ofSocket(socket(node));
            awaitByCommand().atMost(LIMIT).ignoreExceptions().untilAsserted(root::node);
        }
        List<String> joins = printedCommands(asRoot(1, "cluster init --placement-groups 3"));
        asRoot(2, joins.get(0));
        assertThat(refusedAsRoot(1, "status")).contains("waiting for 1 more node to join");
        assertThat(refusedAsRoot(2, "status")).contains("this node has joined");
        assertThat(refusedAsRoot(3, "status"))
                .contains("no cluster yet")
                .doesNotContain("--endpoint");
        asRoot(3, joins.get(1));
        String invitation = atSocket(3, "user add alice --role admin").run(LIMIT);
        asUser(printedCommands(invitation).get(0));
        start(
                "gateway",
                "hv",
                """
                endpoints: [HOST:7410, HOST:7420]
                listen: [unix://~/nbd.sock, tcp://HOST:10809]
                state-dir: ~/state-hv
                """);
        String join = printedCommands(asUser("gateway add hv --host " + HOST)).get(0);
        asUser(join + " --config ~/hv.yaml");
    }

    @Test
    void eachClientGetsItsOwnVolumeAndNoOther() throws IOException, InterruptedException {
        formCluster();
        Files.writeString(folder.resolve("ca.pem"), asUser("ca show --pem"));
        for (String name : List.of("near", "far")) {
            asUser("volume create " + name + " --size 8MiB");
        }
        asUser("gateway client-cert host7 --dir ~/host7");
        asUser("gateway client-cert host8 --dir ~/host8");
        awaitByCommand().atMost(LIMIT).until(() -> asUser("gateway ls").contains("nbds://"));
        assertThat(asUser("attach far --to host7 --gateway hv"))
                .contains("nbds://" + HOST + ":10809/far");
        String own = "nbd+unix:///near?socket=" + folder.resolve("nbd/near.sock");
        assertThat(asUser("attach near --owner " + NOBODY)).contains(own);

        rootNeedsNoUserAndLeavesNoToken();
        rootGetsALinkThatLogsInOnce();
        aVolumesSocketIsForItsOwner(own);
        otherHostsNeedTheirCertificate();
        doctorNamesABlockedRaftPortAndBundlesTheStatus();
        aRevokedClientIsCutOff();
        aDriverAndItsGatewayStayInTheirProject();
        theProxmoxPluginWorksWithAPlatformsToken();
        aGuestInPlainTextHoldsUpTheClosingUnlessForced();
    }

    private void doctorNamesABlockedRaftPortAndBundlesTheStatus() throws IOException {
        // Only new connections, so that the cluster is not disturbed.
        String rule = " INPUT -w -p tcp --syn --dport 7432 -j REJECT";
        inHost(("iptables -A" + rule).split(" ", -1)).run(LIMIT);
        String output = asUser("doctor -c ~/node-1.yaml -c ~/hv.yaml --bundle ~/bundle.zip");
        inHost(("iptables -D" + rule).split(" ", -1)).run(LIMIT);

        assertThat(
                        output.lines()
                                .filter(
                                        line ->
                                                line.matches(
                                                        "(WARN|ERROR) +(CONFIGURATION|LISTEN|PORTS).*")))
                .singleElement()
                .asString()
                .contains("ERROR", "node-3", "cannot reach " + HOST + ":7432:");
        try (ZipFile bundle = new ZipFile(folder.resolve("bundle.zip").toFile())) {
            assertThat(bundle.getInputStream(bundle.getEntry("status/status.json")))
                    .asString(StandardCharsets.UTF_8)
                    .contains("health");
            assertThat(bundle.getInputStream(bundle.getEntry("missing.txt")))
                    .asString(StandardCharsets.UTF_8)
                    .doesNotContain("status/");
        }
    }

    private List<AccessView> tokensOfRoot() {
        return new AccessClient(AdminClient.ofSocket(socket(1)))
                .all().stream().filter(access -> access.name().startsWith("root+")).toList();
    }

    private void rootNeedsNoUserAndLeavesNoToken() throws IOException {
        byte[] image = new byte[1 << 20];
        new Random(1).nextBytes(image);
        Files.write(folder.resolve("in.raw"), image);
        try (Command.Running top = atSocket(1, "top -o json --interval 1").start()) {
            atSocket(1, "volume import ~/in.raw by-root").run(LIMIT);
            atSocket(2, "volume export by-root ~/out.raw").run(LIMIT);
            assertThat(folder.resolve("out.raw")).hasBinaryContent(image);
            await().atMost(LIMIT).until(() -> top.output().contains("volumes"));
            assertThat(tokensOfRoot())
                    .extracting(AccessView::name)
                    .containsExactly("root+viewer@node-1");

            top.process().destroy();
            top.end(LIMIT);
        }
        assertThat(tokensOfRoot()).isEmpty();
    }

    private void rootGetsALinkThatLogsInOnce() {
        String link = atSocket(2, "console").run(LIMIT);
        String code = link.replaceAll("(?s).*#/login\\?code=(\\S+).*", "$1");
        String[] logIn = {
            "curl",
            "-sk",
            "-HMirach-Console: 1",
            "--json",
            "{\"code\":\"" + code + "\"}",
            "https://" + HOST + ":7420/v1/session"
        };

        assertThat(inHost(logIn).run(LIMIT)).contains("root+admin@node-2");
        assertThat(inHost(logIn).run(LIMIT)).contains("UNAUTHENTICATED");
        assertThat(tokensOfRoot())
                .singleElement()
                .matches(
                        token ->
                                token.expiresAtMs()
                                        <= System.currentTimeMillis()
                                                + Duration.ofHours(1).toMillis());
    }

    private void theProxmoxPluginWorksWithAPlatformsToken() throws IOException {
        Path token = Files.writeString(folder.resolve("token"), platformToken("proxmox", "pve"));
        asUser("pool create fast --placement-groups 1 --max-bytes 64MiB");
        // Each has a storage of its own.
        List<Command.Running> scripts = new ArrayList<>();
        for (String tests : List.of("plugin.t", "sequences.t")) {
            scripts.add(
                    inHost(TestCluster.projectDir().resolve("ops/proxmox/t/" + tests).toString())
                            .env("MIRACH_POOL", "fast")
                            .env("MIRACH_ENDPOINT", HOST + ":7410," + HOST + ":7420")
                            .env("MIRACH_TOKEN_FILE", token.toString())
                            .env("MIRACH_CA", folder.resolve("ca.pem").toString())
                            .start());
        }
        started.addAll(scripts);
        for (Command.Running script : scripts) {
            Command.Result result = script.end(LIMIT.multipliedBy(2));
            assertThat(result.exitCode()).as("%s%n%s", script.words(), result.output()).isZero();
        }
    }

    /** For a new project. */
    private String platformToken(String name, String project) {
        asUser("project set " + project);
        return asUser("token create " + name + " --role platform --project " + project)
                .lines()
                .filter(line -> Token.parse(line).isPresent())
                .findFirst()
                .orElseThrow();
    }

    private void aVolumesSocketIsForItsOwner(String uri) {
        assertThat(inHost("setpriv", "--reuid", NOBODY, "nbdinfo", "--size", uri).run(LIMIT))
                .contains("8388608");
        refused(inHost("setpriv", "--reuid", "65533", "nbdinfo", "--size", uri));
        refused(inHost("nbdinfo", "--size", uri.replace("///near", "///far")));
        refused(
                inHost(
                        "nbdinfo",
                        "--size",
                        "nbd+unix:///near?socket=" + folder.resolve("nbd.sock")));
    }

    private void otherHostsNeedTheirCertificate() throws IOException {
        byte[] disk = new byte[8 << 20];
        new Random(1).nextBytes(disk);
        inHost(
                        "nbdcopy",
                        Files.write(folder.resolve("in"), disk).toString(),
                        withTls("far", "host7"))
                .run(LIMIT);
        inHost("nbdcopy", withTls("far", "host7"), folder.resolve("out").toString()).run(LIMIT);
        assertThat(folder.resolve("out")).hasSameBinaryContentAs(folder.resolve("in"));

        assertThat(inHost("nbdinfo", "--list", withTls("", "host7")).run(LIMIT))
                .contains("export=\"far\"")
                .doesNotContain("near");
        assertThat(inHost("nbdinfo", "--list", withTls("", "host8")).run(LIMIT))
                .doesNotContain("export=");
        refused(inHost("nbdinfo", "--size", withTls("far", "host8")));
        assertThat(refused(inHost("nbdinfo", "--size", "nbd://" + HOST + ":10809/far")))
                .contains("TLS");
    }

    /** Returns once it has written; it goes on for minutes. */
    private Command.Running guest(String... target) {
        List<String> words = new ArrayList<>(List.of("stdbuf", "-oL", "qemu-io"));
        words.addAll(List.of(target));
        for (int i = 0; i < 1000; i++) {
            words.addAll(List.of("-c", "write 0 4k", "-c", "sleep 200"));
        }
        Command.Running guest = inHost(words.toArray(String[]::new)).start();
        started.add(guest);
        await().atMost(LIMIT).until(guest::output, output -> output.contains("wrote 4096"));
        return guest;
    }

    private void aRevokedClientIsCutOff() {
        Command.Running guest =
                guest(
                        "--object",
                        "tls-creds-x509,id=tls,endpoint=client,dir=" + folder.resolve("host7"),
                        "--image-opts",
                        "driver=nbd,server.type=inet,server.host="
                                + HOST
                                + ",server.port=10809,export=far,tls-creds=tls,tls-hostname=hv");

        asUser("access revoke client host7");

        await().atMost(LIMIT).until(guest::output, output -> output.contains("write failed"));
        refused(inHost("nbdinfo", "--size", withTls("far", "host7")));
        assertThat(asUser("gateway client-cert host7 --dir ~/host7")).contains("it has a new one");
    }

    /** The answer's body, and its status at the end. */
    private String asDriver(String method, String path, String... body) {
        List<String> words =
                new ArrayList<>(
                        List.of(
                                "curl",
                                "-sS",
                                "--noproxy",
                                "*",
                                "-w",
                                " %{http_code}",
                                "-X",
                                method,
                                "--cacert",
                                folder.resolve("ca.pem").toString(),
                                "-H",
                                "@" + folder.resolve("token"),
                                "https://" + HOST + ":7410/v1" + path));
        for (String json : body) {
            words.addAll(
                    List.of("-H", "Content-Type: application/json", "-d", json.replace('\'', '"')));
        }
        return inHost(words.toArray(String[]::new)).run(LIMIT);
    }

    /** Starts the gateway, which has no secret of the cluster, and enrols it once it waits. */
    private Command.Running enrolledGateway() throws IOException {
        start(
                "gateway",
                "edge",
                """
                endpoints: [HOST:7410, HOST:7420]
                listen: [unix://~/edge/nbd.sock]
                state-dir: ~/state-edge
                ca: ~/ca.pem
                auto-attach: true
                """);
        Command.Running gateway = started.get(started.size() - 1);
        String key = edgesKey();
        await().atMost(LIMIT)
                .until(gateway::output, output -> output.contains(key + " is not enrolled"));
        enrolAndOrder(key);
        return gateway;
    }

    private void enrolAndOrder(String key) {
        assertThat(asDriver("POST", "/gateways", "{'name': 'edge', 'keySha256': '" + key + "'}"))
                .endsWith("204");
        awaitByCommand()
                .atMost(LIMIT)
                .until(() -> asDriver("GET", "/gateways"), all -> all.contains("\"edge\""));
        assertThat(asDriver("POST", "/volumes/ordered/export?wait=60s", "{}")).endsWith("200");
    }

    private String edgesKey() {
        return asUser("gateway key --config ~/edge.yaml").strip();
    }

    private String atEdge(String export) {
        return "nbd+unix:///" + export + "?socket=" + folder.resolve("edge/nbd.sock");
    }

    private void aDriverAndItsGatewayStayInTheirProject() throws IOException, InterruptedException {
        String token = platformToken("cinder", "cloud");
        Files.writeString(folder.resolve("token"), "Authorization: Bearer " + token);
        for (String name : List.of("ordered", "unordered")) {
            assertThat(
                            asDriver(
                                    "POST",
                                    "/volumes",
                                    "{'name': '" + name + "', 'sizeBytes': 1048576}"))
                    .endsWith("200");
        }
        assertThat(asDriver("POST", "/volumes/unordered/snapshots", "{'name': 'night'}"))
                .endsWith("200");
        Command.Running gateway = enrolledGateway();

        inHost("qemu-io", "-f", "raw", atEdge("ordered"), "-c", "write -P 7 0 4k").run(LIMIT);
        assertThat(
                        inHost("nbdinfo", "--list", atEdge(""))
                                .run(LIMIT)
                                .lines()
                                .filter(line -> line.startsWith("export=")))
                .containsExactly("export=\"ordered\":");
        for (String export : List.of("unordered", "unordered@night", "far")) {
            refused(inHost("nbdinfo", "--size", atEdge(export)));
        }
        assertThat(refused(mirach("attach far --gateway edge")))
                .contains("is restricted to project cloud");
        assertThat(asUser("attach near --owner " + NOBODY))
                .as("at the only gateway that may get it")
                .contains("nbd/near.sock");

        assertThat(asDriver("GET", "/volumes")).doesNotContain("near", "\"far\"");
        assertThat(asDriver("DELETE", "/volumes/far")).endsWith("404");
        assertThat(asDriver("POST", "/volumes/far/export", "{'gateway': 'edge'}")).endsWith("404");
        assertThat(asDriver("POST", "/volumes/unordered/export", "{'gateway': 'hv'}"))
                .endsWith("404");
        assertThat(asDriver("DELETE", "/gateways/hv?force=true")).endsWith("404");
        assertThat(asDriver("POST", "/tokens", "{'role': 'admin', 'name': 'me'}")).endsWith("403");
        assertThat(asDriver("GET", "/status")).endsWith("403");

        // A host that was given up comes back with its old key: still running, or after a restart.
        assertThat(asDriver("DELETE", "/gateways/edge?force=true")).endsWith("204");
        enrolAndOrder(edgesKey());
        gateway.close();
        gateway.process().waitFor();
        assertThat(asDriver("DELETE", "/gateways/edge?force=true")).endsWith("204");
        enrolledGateway();
        inHost("qemu-io", "-f", "raw", atEdge("ordered"), "-c", "read -P 7 0 4k").run(LIMIT);
    }

    private void aGuestInPlainTextHoldsUpTheClosingUnlessForced() {
        String uri = "nbd://" + HOST + ":10809/far";
        asRoot(1, "cluster relax-auth");
        asUser("attach far --gateway hv");
        // A call without a token keeps the cluster open until the gateway has told of its guest.
        mirach("volume ls --endpoint " + HOST + ":7410")
                .env("XDG_CONFIG_HOME", folder.resolve("stranger").toString())
                .run(LIMIT);
        Command.Running guest = guest("-f", "raw", uri);

        await().atMost(LIMIT)
                .until(
                        () -> refused(mirach("cluster enforce-auth")),
                        output -> output.contains("gateway hv has 1 NBD connection"));
        assertThat(guest.output()).doesNotContain("write failed");

        asUser("cluster enforce-auth --force");

        await().atMost(LIMIT).until(guest::output, output -> output.contains("write failed"));
        assertThat(refused(inHost("nbdinfo", "--size", uri))).contains("TLS");
    }
}
