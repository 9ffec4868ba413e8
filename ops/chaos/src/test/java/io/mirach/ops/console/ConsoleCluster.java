package io.mirach.ops.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCli;
import io.mirach.model.Attachment;
import io.mirach.ops.clients.Command;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LoopbackPorts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** Three nodes and a gateway as processes, and their administrator's terminal. */
final class ConsoleCluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(2);

    private final Path folder;
    private final boolean closed;
    private final int basePort = LoopbackPorts.findFree(10);
    private final Map<String, Command.Running> processes = new HashMap<>();
    private final Map<String, String> environment = new HashMap<>();

    ConsoleCluster(Path folder, boolean closed) {
        this.folder = folder;
        this.closed = closed;
        environment.put(
                CliContext.ENDPOINT_VARIABLE, String.join(",", address(1), address(2), address(3)));
    }

    void form() throws IOException {
        for (int node = 1; node <= 3; node++) {
            configure(
                    "node-" + node,
                    "data-dirs: [" + folder.resolve("disk-" + node) + "]",
                    closed ? "state-dir: " + folder.resolve("state-" + node) : "",
                    "http-address: " + address(node),
                    "native-address: 127.0.0.1:" + (port(node) + 1),
                    "raft-address: 127.0.0.1:" + (port(node) + 2));
            startNode(node);
        }
        configure(
                "hv",
                "endpoints: [" + String.join(", ", address(1), address(2), address(3)) + "]",
                "listen: [unix://"
                        + folder.resolve("nbd.sock")
                        + ", nvme://127.0.0.1:"
                        + (basePort + 9)
                        + "]",
                "auto-attach: " + !closed,
                closed ? "" : "backups: {keys: " + folder.resolve("keys") + "}",
                "state-dir: " + folder.resolve("state-hv"));
        IntStream.rangeClosed(1, 3).forEach(this::awaitAnswer);
        if (closed) {
            formClosed();
        } else {
            mirach("cluster init --placement-groups 3");
        }
        start("gateway", "hv");
        awaitOutput("gateway ls -o json", "\"UP\"");
    }

    private void formClosed() throws IOException {
        List<String> joins = printed(asRoot(1, "cluster init --placement-groups 3"));
        asRoot(2, joins.get(0));
        asRoot(3, joins.get(1));
        environment.put("MIRACH_TOKEN", asRoot(1, "token create alice --role admin"));
        environment.put(
                "MIRACH_CA",
                Files.writeString(authority(), asRoot(1, "ca show --pem") + "\n").toString());
        mirach(printed(mirach("gateway add hv")).get(0) + " --config " + folder.resolve("hv.yaml"));
    }

    private static List<String> printed(String output) {
        return output.lines()
                .filter(line -> line.startsWith("mirach "))
                .map(line -> line.substring("mirach ".length()))
                .toList();
    }

    private void configure(String name, String... lines) throws IOException {
        Files.writeString(
                folder.resolve(name + ".yaml"), "name: " + name + "\n" + String.join("\n", lines));
    }

    private void start(String kind, String name) {
        processes.put(
                name,
                Command.of(
                                System.getProperty("mirach.home") + "/bin/mirach",
                                kind,
                                "start",
                                "--config",
                                folder.resolve(name + ".yaml").toString())
                        .env("MIRACH_JAVA_OPTS", "-XX:TieredStopAtLevel=1")
                        .start());
    }

    private void awaitAnswer(int node) {
        AdminClient client =
                closed
                        ? AdminClient.ofSocket(socket(node))
                        : new AdminClient(HttpEndpoint.parseList(address(node)));
        await().atMost(LIMIT).ignoreException(MirachException.class).untilAsserted(client::node);
    }

    void startNode(int node) {
        start("node", "node-" + node);
    }

    void killNode(int node) {
        kill(processes.get("node-" + node));
    }

    private static void kill(Command.Running running) {
        running.close();
        running.process().onExit().join();
    }

    private int port(int node) {
        return basePort + 3 * (node - 1);
    }

    String address(int node) {
        return "127.0.0.1:" + port(node);
    }

    String nbdUri(String volume) {
        return "nbd+unix:///" + volume + "?socket=" + folder.resolve("nbd.sock");
    }

    /** As a platform's driver does. No kernel connects. */
    void orderForHost(String volume, String host) {
        new HostClient(new ClusterChoice(context(""), Optional.empty()).client())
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
        return folder.resolve("ca.pem");
    }

    private Path socket(int node) {
        return folder.resolve("state-" + node + "/admin.sock");
    }

    String asRoot(int node, String line) {
        return mirach(line + " --endpoint unix:" + socket(node));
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
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode =
                MirachCli.commandLine(context(answer), MirachCli.installed())
                        .setOut(new PrintWriter(out))
                        .setErr(new PrintWriter(err))
                        .execute(words);
        assertThat(exitCode).as("%s%n%s%s", line, out, err).isZero();
        return out.toString().strip();
    }

    private CliContext context(String input) {
        return new CliContext(
                environment,
                folder,
                false,
                CliClock.system(),
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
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
    public void close() {
        processes.values().forEach(ConsoleCluster::kill);
    }
}
