package io.mirach.server.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.model.ClusterImage;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LoopbackPorts;
import io.mirach.server.metadata.MetaCopies;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.MetaStore;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.StoreMemory;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three nodes as processes, with 1 GiB of heap each, whose map is written into their stores: by
 * commands it would take hours.
 */
final class SeededCluster implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final List<String> NODES = List.of("node-1", "node-2", "node-3");

    private final Path launcher;
    private final Path folder;
    private final Map<String, Process> processes = new ConcurrentHashMap<>();
    private final List<String> endpoints;
    private final AdminClient admin;

    /** Forms the cluster, and leaves it stopped. */
    SeededCluster(Path launcher, Path folder) throws IOException {
        this.launcher = launcher;
        this.folder = folder;
        int port = LoopbackPorts.findFree(9);
        this.endpoints =
                IntStream.range(0, 3).mapToObj(i -> "127.0.0.1:" + (port + 3 * i)).toList();
        this.admin = new AdminClient(endpoints.stream().map(HttpEndpoint::parse).toList());
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        for (int i = 0; i < 3; i++) {
            Files.writeString(
                    folder.resolve(NODES.get(i) + ".yaml"),
                    "name: %s%ndata-dirs: [%s]%nhttp-address: %s%nnative-address: 127.0.0.1:%d%nraft-address: 127.0.0.1:%d%n"
                            .formatted(
                                    NODES.get(i),
                                    folder.resolve(NODES.get(i)),
                                    endpoints.get(i),
                                    port + 3 * i + 1,
                                    port + 3 * i + 2));
        }
        startNodes();
        until(() -> admin.initCluster(new InitRequest(endpoints, 3)).initialised());
        // Nothing is logged after the first scrubs, so all three stop with the same map.
        until(
                () ->
                        admin.placementGroups().stream()
                                        .skip(1)
                                        .filter(group -> group.scrub().doneAtMs() > 0)
                                        .count()
                                == 3);
        until(
                () ->
                        admin.endpoints().stream()
                                        .map(
                                                one ->
                                                        new AdminClient(List.of(one))
                                                                .cluster()
                                                                .mapVersion())
                                        .distinct()
                                        .count()
                                == 1);
        close();
    }

    static void until(Callable<Boolean> condition) {
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(200))
                .ignoreException(MirachException.class)
                .until(condition);
    }

    List<String> endpoints() {
        return endpoints;
    }

    AdminClient admin() {
        return admin;
    }

    /** Puts another state in the place of the stored one, and returns its map. */
    ClusterImage seed(UnaryOperator<MetaState> change) {
        Optional<MetaState> state = Optional.empty();
        for (String node : NODES) {
            try (StoreMemory memory = new StoreMemory(StoreConfig.defaults());
                    ChunkStores stores =
                            ChunkStores.open(folder.resolve(node).resolve("store"), memory)) {
                UUID group = stores.metaGroups().iterator().next();
                LogPosition position;
                try (MetaStore old = stores.metaStore(group)) {
                    position = old.appliedPosition();
                    state = state.or(() -> Optional.of(change.apply(MetaCopies.read(old))));
                }
                stores.drop(group);
                try (MetaStore fresh = stores.metaStore(group)) {
                    fresh.replace(MetaCopies.records(state.orElseThrow()), position);
                }
            }
        }
        return state.flatMap(MetaState::image).orElseThrow();
    }

    void startNodes() throws IOException {
        for (String node : NODES) {
            start("node", node, "-Xms1g -Xmx1g -XX:MaxDirectMemorySize=512m");
        }
    }

    /** Returns once it takes clients. */
    Process startGateway(String name) throws IOException {
        Path socket = folder.resolve(name + ".sock");
        Files.writeString(
                folder.resolve(name + ".yaml"),
                "name: %s%nendpoints: %s%nlisten: ['unix://%s']%nstate-dir: %s%nauto-attach: true%n"
                        .formatted(name, endpoints, socket, folder.resolve(name)));
        Files.deleteIfExists(socket);
        Process process = start("gateway", name, "");
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> Files.exists(socket));
        return process;
    }

    private Process start(String kind, String name, String options) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                                launcher.toString(),
                                kind,
                                "start",
                                "--config",
                                folder.resolve(name + ".yaml").toString())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve(name + ".log").toFile());
        builder.environment().merge("MIRACH_JAVA_OPTS", options, (given, own) -> own + " " + given);
        processes.put(name, builder.start());
        return processes.get(name);
    }

    Process leader() {
        return processes.get(admin.cluster().metaLeader().orElseThrow());
    }

    /** Prints how long the calls of every day take: the median of five. */
    void timeCalls(String volume) {
        time("status", round -> admin.status());
        time("volume show", round -> admin.volume(volume));
        time("volume ls, the first 1,000", round -> admin.volumePages().findFirst().orElseThrow());
        time("snapshot ls VOLUME", round -> admin.snapshots(volume));
        time(
                "volume create",
                round -> admin.createVolume(new CreateVolumeRequest("new-" + round, 1L << 30, 0)));
        time(
                "snapshot create",
                round -> admin.createSnapshot("new-" + round, new CreateSnapshotRequest("one")));
    }

    private static void time(String what, IntFunction<Object> call) {
        double[] ms =
                IntStream.range(0, 5)
                        .mapToDouble(
                                round -> {
                                    long begun = System.nanoTime();
                                    Objects.requireNonNull(call.apply(round));
                                    return (System.nanoTime() - begun) / 1e6;
                                })
                        .sorted()
                        .toArray();
        print(what, ms[2], "ms; at most " + Math.round(ms[4]));
    }

    /** Runs the command line, and prints how long its output takes. */
    void timeCommand(String... words) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                                Stream.concat(Stream.of(launcher.toString()), Stream.of(words))
                                        .toList())
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("MIRACH_ENDPOINT", String.join(",", endpoints));
        long begun = System.nanoTime();
        Process process = builder.start();
        try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
            assertThat(out.readLine()).isNotNull();
            double first = (System.nanoTime() - begun) / 1e9;
            long lines = out.lines().count();
            assertThat(process.onExit().join().exitValue()).isZero();
            print(
                    "mirach " + String.join(" ", words) + ", " + lines + " lines",
                    (System.nanoTime() - begun) / 1e9,
                    "s; the first after %.1f".formatted(first));
        }
    }

    static double cpuMs(Process process) {
        return (double) process.info().totalCpuDuration().orElseThrow().toMillis();
    }

    /** What lives after a full collection. */
    static double heapMib(Process process) throws IOException {
        Process jcmd =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                                Long.toString(process.pid()),
                                "GC.class_histogram")
                        .start();
        try (BufferedReader out = jcmd.inputReader(StandardCharsets.UTF_8)) {
            return Long.parseLong(
                            out.lines()
                                    .filter(line -> line.startsWith("Total"))
                                    .findAny()
                                    .orElseThrow()
                                    .replaceFirst(".* ", ""))
                    / 1048576.0;
        }
    }

    static void print(String what, double figure, String unit) {
        System.out.printf("  %-50s %10.2f %s%n", what, figure, unit);
    }

    @Override
    public void close() {
        processes.values().forEach(Process::destroy);
        processes.values().forEach(process -> process.onExit().join());
    }
}
