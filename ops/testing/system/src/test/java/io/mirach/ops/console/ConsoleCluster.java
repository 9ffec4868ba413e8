package io.mirach.ops.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.cli.CliContext;
import io.mirach.model.Attachment;
import io.mirach.ops.clients.Command;
import io.mirach.ops.clients.Terminal;
import io.mirach.ops.clients.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Three nodes and a gateway as processes, and their administrator's terminal. */
final class ConsoleCluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(2);

    private final Path folder;
    private final boolean closed;
    private final TestCluster cluster;
    private final Map<String, String> environment = new HashMap<>();
    private final Terminal terminal;

    ConsoleCluster(Path folder, boolean closed) {
        this.folder = folder;
        this.closed = closed;
        this.cluster = new TestCluster(folder);
        this.terminal = new Terminal(folder, environment);
        environment.put(CliContext.ENDPOINT_VARIABLE, cluster.endpoints());
    }

    void form() throws IOException {
        Path gateway =
                cluster.writeConfig(
                        "hv",
                        "endpoints: [" + cluster.endpoints().replace(",", ", ") + "]",
                        "listen: [unix://"
                                + folder.resolve("nbd.sock")
                                + ", nvme://"
                                + cluster.processes().network().nativeAddress(4)
                                + "]",
                        "auto-attach: " + !closed,
                        "limits: {busy-poll: false}",
                        closed ? "" : "backups: {keys: " + folder.resolve("keys") + "}",
                        "state-dir: " + folder.resolve("state-hv"));
        cluster.form(closed);
        if (closed) {
            environment.put("MIRACH_TOKEN", asRoot(1, "token create alice --role admin"));
            environment.put("MIRACH_CA", cluster.saveAuthority().toString());
            String join = Terminal.printedCommands(mirach("gateway add hv")).get(0);
            mirach(join + " --config " + gateway);
        }
        cluster.startProcess(TestCluster.QUICK_START, "gateway start --config " + gateway);
        awaitOutput("gateway ls -o json", "\"UP\"");
    }

    void startNode(int node) {
        cluster.startNode(node);
    }

    void killNode(int node) {
        cluster.killNode(node);
    }

    String address(int node) {
        return cluster.processes().network().httpAddress(node);
    }

    String nbdUri(String volume) {
        return "nbd+unix:///" + volume + "?socket=" + folder.resolve("nbd.sock");
    }

    /** As a platform's driver does. No kernel connects. */
    void orderForHost(String volume, String host) {
        new HostClient(terminal.client())
                .order(
                        volume,
                        new HostOrderRequest(
                                host, List.of(), Attachment.Mode.READ_WRITE, List.of(), false),
                        Duration.ofSeconds(30));
    }

    /** Adds a checked key and the store "nas". Only an open cluster has a worker. */
    Path prepareBackups() throws IOException {
        String keys = " --keys " + folder.resolve("keys");
        String key = mirach("key create" + keys).replaceFirst("(?s).*(file-[0-9a-f]{32}).*", "$1");
        shell("cp -a " + folder.resolve("keys") + " " + folder.resolve("keys-copy"));
        mirach("key check " + key + keys + "-copy");
        Path store = Files.createDirectory(folder.resolve("nas"));
        mirach("backup-store add nas " + store);
        return store;
    }

    Path authority() {
        return cluster.authority();
    }

    String asRoot(int node, String line) {
        return cluster.asRoot(node, line);
    }

    /** Runs a command, which must succeed, and returns its standard output. */
    String mirach(String arguments) {
        return paste("mirach " + arguments, "");
    }

    void awaitOutput(String arguments, String part) {
        await().atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(mirach(arguments)).contains(part));
    }

    /**
     * A shell reads the line. The command then runs in this process, which saves a second.
     *
     * @param answer to a question of the command
     */
    String paste(String line, String answer) {
        String[] words =
                shell("mirach() { printf '%s\\n' \"$@\"; }\n" + line)
                        .lines()
                        .toArray(String[]::new);
        byte[] input = answer.getBytes(StandardCharsets.UTF_8);
        return terminal.run(new ByteArrayInputStream(input), words).strip();
    }

    /** Each of the calls must succeed. */
    void pasteCurl(String calls) {
        shell("curl() { command curl -sS --fail-with-body --noproxy '*' \"$@\"; }\n" + calls);
    }

    private String shell(String script) {
        Command shell = Command.of("sh", "-ec", script);
        environment.forEach(shell::env);
        return shell.run(LIMIT);
    }

    @Override
    public void close() throws IOException {
        cluster.close();
    }
}
