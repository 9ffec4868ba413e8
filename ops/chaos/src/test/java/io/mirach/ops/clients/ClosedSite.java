package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCli;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A closed cluster of real processes on loopback. In commands and settings, ~/ is its folder. */
final class ClosedSite implements AutoCloseable {
    static final Duration LIMIT = DevCluster.START_LIMIT;

    /** Of the commands. */
    final Map<String, String> variables = new HashMap<>();

    private final Path folder;
    private final int port = LoopbackPorts.findFree(9);
    private final List<Command.Running> started = new ArrayList<>();

    ClosedSite(Path folder) {
        this.folder = folder;
    }

    void startNodes() throws IOException {
        for (int node = 0; node < 3; node++) {
            start(
                    "node",
                    "node-" + node,
                    """
                    data-dirs: [~/disk-%d]
                    http-address: 127.0.0.1:%d
                    native-address: 127.0.0.1:%d
                    raft-address: 127.0.0.1:%d
                    """
                            .formatted(node, port + node, port + 3 + node, port + 6 + node));
        }
    }

    /** Makes a cluster of them, and logs in as the admin alice. */
    void form() {
        List<String> joins = printed(asRoot(0, "cluster init --placement-groups 4"));
        asRoot(1, joins.get(0));
        asRoot(2, joins.get(1));
        mirach(printed(asRoot(2, "user add alice --role admin")).get(0));
    }

    void startWorker(String name, String settings) throws IOException {
        start("gateway", name, "endpoints: [127.0.0.1:" + port + "]\n" + settings);
        mirach(
                printed(mirach("gateway add " + name + " --backups")).get(0)
                        + " --config ~/"
                        + name
                        + ".yaml");
    }

    private void start(String what, String name, String settings) throws IOException {
        Path config =
                Files.writeString(
                        folder.resolve(name + ".yaml"),
                        placed("name: " + name + "\nstate-dir: ~/" + name + "\n" + settings));
        started.add(
                Command.of(
                                System.getProperty("mirach.home") + "/bin/mirach",
                                what,
                                "start",
                                "--config",
                                config.toString())
                        // A worker's cipher needs the optimizing compiler.
                        .env(
                                "MIRACH_JAVA_OPTS",
                                what.equals("node") ? "-XX:TieredStopAtLevel=1" : "")
                        .start());
    }

    private String asRoot(int node, String line) {
        String socket = "node-" + node + "/admin.sock";
        await().atMost(LIMIT).until(() -> Files.exists(folder.resolve(socket)));
        return mirach(line + " --endpoint unix:~/" + socket);
    }

    private static List<String> printed(String output) {
        return output.lines()
                .filter(line -> line.startsWith("mirach "))
                .map(line -> line.substring("mirach ".length()))
                .toList();
    }

    private String placed(String text) {
        return text.replace("~/", folder + "/");
    }

    private CliContext context() {
        return new CliContext(
                variables, folder, false, CliClock.system(), InputStream.nullInputStream());
    }

    AdminClient client() {
        return new ClusterChoice(context(), Optional.empty()).client();
    }

    String mirach(String line) {
        Command.Result result = attempt(line);
        assertThat(result.exitCode()).as(() -> line + "\n" + result.output() + logs()).isZero();
        return result.output();
    }

    String refused(String line) {
        Command.Result result = attempt(line);
        assertThat(result.exitCode()).as("%s%n%s", line, result.output()).isNotZero();
        return result.output();
    }

    /** In this process, with nobody to answer questions. */
    Command.Result attempt(String line) {
        StringWriter said = new StringWriter();
        int exitCode =
                MirachCli.commandLine(context(), MirachCli.installed())
                        .setOut(new PrintWriter(said))
                        .setErr(new PrintWriter(said))
                        .execute(
                                Stream.of(line.split(" ", -1))
                                        .map(this::placed)
                                        .toArray(String[]::new));
        return new Command.Result(exitCode, said.toString());
    }

    private String logs() {
        return started.stream()
                .map(Command.Running::output)
                .map(log -> log.substring(Math.max(0, log.length() - 1500)))
                .collect(Collectors.joining("\n"));
    }

    @Override
    public void close() {
        started.forEach(Command.Running::close);
        started.forEach(running -> running.process().onExit().join());
    }
}
