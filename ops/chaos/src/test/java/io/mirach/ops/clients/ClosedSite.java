package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** A closed cluster of real processes on loopback. In commands and settings, ~/ is its folder. */
final class ClosedSite implements AutoCloseable {
    static final Duration LIMIT = TestCluster.START_LIMIT;

    /** Of the commands. */
    final Map<String, String> variables = new HashMap<>();

    private final Path folder;
    private final TestCluster cluster;
    private final Terminal terminal;

    ClosedSite(Path folder) {
        this.folder = folder;
        this.cluster = new TestCluster(folder);
        this.terminal = new Terminal(folder, variables);
    }

    /** Forms the cluster, and logs in as the admin alice. */
    void form() {
        cluster.form(true);
        mirach(Terminal.printedCommands(cluster.asRoot(3, "user add alice --role admin")).get(0));
    }

    void startWorker(String name, String settings) throws IOException {
        Path config =
                cluster.writeConfig(
                        name,
                        "state-dir: " + folder.resolve(name),
                        "endpoints: [" + cluster.processes().endpoints().get(0) + "]",
                        placed(settings));
        // A worker's cipher needs the optimizing compiler.
        cluster.startProcess("", "gateway start --config " + config);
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
    public void close() throws IOException {
        cluster.close();
    }
}
