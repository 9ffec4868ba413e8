package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The administrator and the backup workers of a closed cluster. In commands and settings, ~/ is
 * their folder.
 */
final class ClosedSite implements AutoCloseable {
    static final Duration LIMIT = TestCluster.START_LIMIT;

    /** Of the commands. */
    final Map<String, String> variables = new HashMap<>();

    private final Path folder;
    private final TestCluster cluster;
    private final Terminal terminal;
    private final List<Process> workers = new ArrayList<>();

    ClosedSite(TestCluster cluster, Path folder) {
        this.folder = folder;
        this.cluster = cluster;
        this.terminal = new Terminal(folder, variables);
    }

    /** As the admin alice. */
    void logIn() {
        mirach(Terminal.printedCommands(cluster.asRoot(3, "user add alice --role admin")).get(0));
    }

    void startWorker(String name, String settings) throws IOException {
        Path config =
                cluster.writeConfig(
                        name,
                        "state-dir: " + folder.resolve(name),
                        "endpoints: [" + cluster.processes().endpoints().get(0) + "]",
                        placed(settings));
        String start = "gateway start --config " + config;
        workers.add(cluster.startProcess(TestCluster.QUICK_START, start).process());
        String join = Terminal.printedCommands(mirach("gateway add " + name + " --backups")).get(0);
        mirach(join + " --config " + config);
    }

    private String placed(String text) {
        return text.replace("~/", folder + "/");
    }

    AdminClient client() {
        return terminal.client();
    }

    String mirach(String line) {
        Command.Result result = attempt(line);
        assertThat(result.exitCode()).as("%s%n%s", line, result.output()).isZero();
        return result.output();
    }

    String refused(String line) {
        Command.Result result = attempt(line);
        assertThat(result.exitCode()).as("%s%n%s", line, result.output()).isNotZero();
        return result.output();
    }

    /** In this process, with nobody to answer questions. */
    Command.Result attempt(String line) {
        return terminal.attempt(
                InputStream.nullInputStream(),
                Stream.of(line.split(" ", -1)).map(this::placed).toArray(String[]::new));
    }

    @Override
    public void close() {
        workers.forEach(worker -> worker.destroyForcibly().onExit().join());
    }
}
