package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliContext;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The cluster of {@code mirach dev}, in a folder and on ports of its own. */
final class DevCluster implements AutoCloseable {
    private static final int PORTS = 40;

    private final Path launcher = TestCluster.projectDir().resolve("ops/bin/mirach");
    private final Path dir;
    private final int basePort = LoopbackPorts.findFree(PORTS);
    private String javaOptions = TestCluster.QUICK_START;

    DevCluster(Path dir) {
        this.dir = dir;
    }

    /** Starts in the background with further options; returns what it printed. */
    String startAll(String... options) {
        List<String> words =
                new ArrayList<>(List.of("--detach", "--base-port", Integer.toString(basePort)));
        words.addAll(List.of(options));
        return dev(words.toArray(String[]::new)).run(TestCluster.START_LIMIT);
    }

    /** For the processes that start from now on, in place of {@link TestCluster#QUICK_START}. */
    void useJavaOptions(String options) {
        javaOptions = options;
    }

    /** An NBD URI on the gateway's unix socket. */
    String uri(String volume) {
        return "nbd+unix:///" + volume + "?socket=" + dir.resolve("nbd.sock");
    }

    String tcpUri(String volume) {
        return "nbd://127.0.0.1:" + basePort + "/" + volume;
    }

    int basePort() {
        return basePort;
    }

    Path dir() {
        return dir;
    }

    /** HTTP addresses of the nodes, by commas. */
    String endpoints() {
        try {
            return Files.readString(dir.resolve("endpoint")).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs an administrator's command, which must succeed. */
    String mirach(String... arguments) {
        Command.Result result = attempt(arguments);
        assertThat(result.exitCode()).as("%s%n%s", List.of(arguments), result.output()).isZero();
        return result.output();
    }

    Command.Result attempt(String... arguments) {
        return new Terminal(dir, Map.of(CliContext.ENDPOINT_VARIABLE, endpoints()))
                .attempt(InputStream.nullInputStream(), arguments);
    }

    /** An administrator's command, as a process. */
    Command command(String... arguments) {
        List<String> words = new ArrayList<>(List.of(launcher.toString()));
        words.addAll(Arrays.asList(arguments));
        return Command.of(words)
                .env("MIRACH_ENDPOINT", endpoints())
                .env("MIRACH_JAVA_OPTS", javaOptions);
    }

    void killNode(int number) {
        mirach("dev", "--data", dir.toString(), "node", "kill", Integer.toString(number));
    }

    void startNode(int number) {
        dev("node", "start", Integer.toString(number)).run(Duration.ofMinutes(2));
    }

    /** Those that have a pid file and run. */
    List<ProcessHandle> processes() {
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(file -> file.toString().endsWith(".pid"))
                    .map(DevCluster::processOf)
                    .flatMap(Optional::stream)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Optional<ProcessHandle> processOf(Path pidFile) {
        try {
            return ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()))
                    .filter(process -> process.info().command().orElse("").endsWith("java"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@code mirach dev --data DIR ARGUMENTS}. */
    Command dev(String... arguments) {
        return devIn(dir, arguments);
    }

    /** The same for a cluster in another folder. */
    Command devIn(Path folder, String... arguments) {
        List<String> words =
                new ArrayList<>(List.of(launcher.toString(), "dev", "--data", folder.toString()));
        words.addAll(Arrays.asList(arguments));
        return Command.of(words).env("MIRACH_JAVA_OPTS", javaOptions);
    }

    @Override
    public void close() {
        List<ProcessHandle> processes = processes();
        processes.forEach(ProcessHandle::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
    }
}
