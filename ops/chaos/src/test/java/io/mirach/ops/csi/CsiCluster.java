package io.mirach.ops.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCli;
import io.mirach.ops.clients.Command;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A closed cluster of real processes with the project k8s, and the driver's processes beside it.
 */
final class CsiCluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(5);

    final Path folder;
    private final int port = LoopbackPorts.findFree(9);
    private final List<Command.Running> started = new ArrayList<>();

    CsiCluster(Path folder) {
        this.folder = folder;
    }

    void form() throws IOException {
        for (int node = 0; node < 3; node++) {
            Path file = folder.resolve("node-" + node + ".yaml");
            Files.write(
                    file,
                    List.of(
                            "name: node-" + node,
                            "data-dirs: [" + folder.resolve("disk-" + node) + "]",
                            "state-dir: " + folder.resolve("state-" + node),
                            "http-address: 127.0.0.1:" + (port + node),
                            "native-address: 127.0.0.1:" + (port + 3 + node),
                            "raft-address: 127.0.0.1:" + (port + 6 + node)));
            start("node start --config " + file);
        }
        await().atMost(LIMIT)
                .until(() -> IntStream.range(0, 3).allMatch(node -> Files.exists(socket(node))));
        List<String> joins =
                asRoot(0, "cluster init --placement-groups 2")
                        .lines()
                        .filter(line -> line.startsWith("mirach "))
                        .toList();
        asRoot(1, joins.get(0).substring("mirach ".length()));
        asRoot(2, joins.get(1).substring("mirach ".length()));
        Files.writeString(folder.resolve("ca.pem"), asRoot(2, "ca show --pem"));
        asRoot(2, "project set k8s");
        Files.writeString(folder.resolve("token"), token("csi", "k8s"));
    }

    Path socket(int node) {
        return folder.resolve("state-" + node + "/admin.sock");
    }

    String token(String name, String project) {
        return asRoot(2, "token create " + name + " --role platform --project " + project).strip();
    }

    /** Runs a command in this process, and returns its standard output. */
    String asRoot(int node, String line) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CliContext context =
                new CliContext(
                        Map.of(CliContext.ENDPOINT_VARIABLE, "unix:" + socket(node)),
                        folder,
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        int exitCode =
                MirachCli.commandLine(context, MirachCli.installed())
                        .setOut(new PrintWriter(out))
                        .setErr(new PrintWriter(err))
                        .execute(line.split(" ", -1));
        assertThat(exitCode).as("%s%n%s", line, err).isZero();
        return out.toString();
    }

    AdminClient root() {
        return AdminClient.ofSocket(socket(0));
    }

    AdminClient client(String token) {
        Map<String, String> environment =
                Map.of("MIRACH_TOKEN", token, "MIRACH_CA", folder.resolve("ca.pem").toString());
        return new ClusterChoice(
                        new CliContext(
                                environment,
                                folder,
                                false,
                                CliClock.system(),
                                InputStream.nullInputStream()),
                        Optional.of(endpoints()))
                .client();
    }

    private String endpoints() {
        return IntStream.range(0, 3)
                .mapToObj(node -> "127.0.0.1:" + (port + node))
                .collect(Collectors.joining(","));
    }

    private String where() {
        return " --endpoint " + endpoints() + " --ca " + folder.resolve("ca.pem");
    }

    /** At {@code controller.sock}. */
    Command.Running startController() {
        return start(
                "csi controller --socket "
                        + folder.resolve("controller.sock")
                        + " --token-file "
                        + folder.resolve("token")
                        + where());
    }

    /** Its state-dir is named as its node. */
    Command.Running startGateway(String node, int nvmePort) {
        return start(
                "csi gateway --node-name "
                        + node
                        + " --state-dir "
                        + folder.resolve(node)
                        + " --port "
                        + nvmePort
                        + where());
    }

    Command.Running start(String line) {
        List<String> words =
                new ArrayList<>(List.of(System.getProperty("mirach.home") + "/bin/mirach"));
        words.addAll(List.of(line.split(" ", -1)));
        Command.Running running =
                Command.of(words)
                        .env("MIRACH_JAVA_OPTS", "-XX:TieredStopAtLevel=1")
                        .env("HOME", folder.toString())
                        .start();
        started.add(running);
        return running;
    }

    static void signal(String signal, Command.Running running) {
        Command.of("sh", "-c", "kill -" + signal + " " + running.process().pid()).run(LIMIT);
    }

    /** Prints what the driver's processes have logged. */
    @Override
    public void close() throws IOException {
        for (Command.Running running : started) {
            running.process().destroyForcibly().onExit().join();
        }
        for (Command.Running running : started) {
            if (running.words().contains("csi")) {
                System.out.println(running.words() + "\n" + Files.readString(running.outputFile()));
            }
            running.close();
        }
    }
}
