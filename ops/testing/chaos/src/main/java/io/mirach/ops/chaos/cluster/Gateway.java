package io.mirach.ops.chaos.cluster;

import io.mirach.model.NbdUri;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A gateway as a process of its own, which offers volumes over NBD by a unix socket and TCP, and
 * perhaps over NVMe/TCP. Confined to one thread, except {@link #uri} and {@link #close}.
 */
public final class Gateway implements AutoCloseable {
    static final String NAME = "chaos-gateway";

    private final String name;
    private final List<String> machine;
    private final Equipment equipment;
    private final List<String> endpoints;
    private final Path config;
    private final Path log;
    private final Path socket;
    private final int port = LoopbackPorts.findFree(1);
    private final Path stateDir;
    private volatile Optional<Process> process = Optional.empty();
    // In place of those that make it small.
    private Optional<String> javaOptions = Optional.empty();
    // Guarded by this.
    private boolean closed;

    /**
     * @param machine what to put before a command so that it runs where the gateway does
     * @param folder for its configuration, state, log and socket
     * @param endpoints of the nodes' HTTP
     */
    Gateway(
            String name,
            List<String> machine,
            Equipment equipment,
            Path folder,
            List<String> endpoints,
            Optional<URI> nvme) {
        this.name = name;
        this.machine = machine;
        this.equipment = equipment;
        this.endpoints = endpoints;
        this.config = folder.resolve("gateway.yaml");
        this.log = folder.resolve("gateway.log");
        this.stateDir = folder.resolve("gateway");
        this.socket = folder.resolve("nbd.sock");
        try {
            Files.writeString(
                    config,
                    """
                    name: %s
                    endpoints: [%s]
                    listen: ["unix://%s", "tcp://127.0.0.1:%d"%s]
                    state-dir: %s
                    auto-attach: true
                    limits: {threads: 4, busy-poll: false}
                    %s"""
                            .formatted(
                                    name,
                                    String.join(", ", endpoints),
                                    socket,
                                    port,
                                    nvme.map(uri -> ", \"" + uri + "\"").orElse(""),
                                    stateDir,
                                    // Linux 6.1 cannot authenticate.
                                    nvme.filter(uri -> !uri.getHost().startsWith("127."))
                                            .map(uri -> "require-nvme-authentication: false\n")
                                            .orElse("")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** From its next start on, it has the launcher's memory, and these options. */
    public void useJavaOptions(String options) {
        javaOptions = Optional.of(options);
    }

    /** Replaces its listeners and limits by these lines. */
    public void configure(String settings) throws IOException {
        Files.writeString(
                config,
                "name: %s\nendpoints: %s\nstate-dir: %s\n%s"
                        .formatted(name, endpoints, stateDir, settings));
    }

    public String name() {
        return name;
    }

    public Path log() {
        return log;
    }

    Path stateDir() {
        return stateDir;
    }

    /** Where an export of that name is. */
    public NbdUriParts uri(String export) {
        return new NbdUriParts(Optional.of(socket), "", 0, export);
    }

    /** The same as users write it. */
    public String uriText(String export) {
        return NbdUri.ofUnixSocket(socket, export);
    }

    public NbdUriParts tcpUri(String export) {
        return new NbdUriParts(Optional.empty(), "127.0.0.1", port, export);
    }

    /** Whether somebody can connect. */
    public boolean isListening() {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            return channel.connect(UnixDomainSocketAddress.of(socket));
        } catch (IOException e) {
            return false;
        }
    }

    public void start() {
        List<String> command = new ArrayList<>(machine);
        command.addAll(
                List.of(
                        equipment.launcher().toString(),
                        "gateway",
                        "start",
                        "--config",
                        config.toString()));
        ProcessBuilder builder = ClusterNode.inBackground(command, log);
        javaOptions.ifPresent(options -> builder.environment().put("MIRACH_JAVA_OPTS", options));
        builder.environment()
                .merge("MIRACH_JAVA_OPTS", equipment.hostNames().clientOptions(), String::concat);
        try {
            synchronized (this) {
                if (closed) {
                    throw new ChaosException("the run was ended");
                }
                process = Optional.of(builder.start());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the gateway", e);
        }
    }

    public boolean isAlive() {
        return process.filter(Process::isAlive).isPresent();
    }

    /** Fails with {@link ChaosException} if it has ended. */
    public void requireAlive() {
        process.filter(one -> !one.isAlive())
                .ifPresent(
                        one -> {
                            throw new ChaosException(
                                    "the gateway ended with exit code "
                                            + one.exitValue()
                                            + "; see "
                                            + log);
                        });
    }

    /** SIGSTOP. */
    public void pause() {
        Shell.run("kill", "-STOP", Long.toString(pid()));
    }

    /** SIGCONT. */
    public void resume() {
        Shell.run("kill", "-CONT", Long.toString(pid()));
    }

    public long pid() {
        return process.orElseThrow().pid();
    }

    /** The most that waits to be read in one of its connections at that port. */
    public long unreadBytes(int localPort) {
        List<String> command = new ArrayList<>(machine);
        command.addAll(List.of("ss", "-Htn", "sport", "=", ":" + localPort));
        return Shell.run(command.toArray(String[]::new))
                .lines()
                .mapToLong(line -> Long.parseLong(line.split(" +", -1)[1]))
                .max()
                .orElse(0);
    }

    /** kill -9; returns when it is gone. */
    public void kill() {
        process.ifPresent(Process::destroyForcibly);
        process.ifPresent(victim -> victim.onExit().join());
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        kill();
    }
}
