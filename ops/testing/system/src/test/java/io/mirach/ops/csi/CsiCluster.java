package io.mirach.ops.csi;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliContext;
import io.mirach.ops.clients.Command;
import io.mirach.ops.clients.Terminal;
import io.mirach.ops.clients.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * A closed cluster of real processes with the project k8s, and the driver's processes beside it.
 */
final class CsiCluster implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(5);

    final Path folder;
    private final TestCluster processes;

    CsiCluster(Path folder) {
        this(new TestCluster(folder));
    }

    CsiCluster(TestCluster processes) {
        this.folder = processes.dir();
        this.processes = processes;
    }

    void form() throws IOException {
        processes.form(true);
        admitDriver();
    }

    void admitDriver() throws IOException {
        processes.saveAuthority();
        asRoot(3, "project set k8s");
        Files.writeString(folder.resolve("token"), token("csi", "k8s"));
    }

    Path socket(int node) {
        return processes.socket(node);
    }

    String token(String name, String project) {
        return asRoot(3, "token create " + name + " --role platform --project " + project);
    }

    String asRoot(int node, String line) {
        return processes.asRoot(node, line);
    }

    AdminClient root() {
        return AdminClient.ofSocket(socket(1));
    }

    AdminClient client(String token) {
        Map<String, String> variables =
                Map.of(
                        "MIRACH_TOKEN",
                        token,
                        "MIRACH_CA",
                        processes.authority().toString(),
                        CliContext.ENDPOINT_VARIABLE,
                        processes.endpoints());
        return new Terminal(folder, variables).client();
    }

    private String where() {
        return " --endpoint " + processes.endpoints() + " --ca " + processes.authority();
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
        return processes.startProcess(TestCluster.QUICK_START, line);
    }

    static void signal(String signal, Command.Running running) {
        Command.of("sh", "-c", "kill -" + signal + " " + running.process().pid()).run(LIMIT);
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
