package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Equipment;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.LoopbackNetwork;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * The {@link Cluster} of a test: three nodes on loopback with default settings and placement
 * groups, and an administrator's commands. It fails if a node logs an unexpected ERROR. Confined to
 * one thread, except the commands.
 */
public final class TestCluster implements AutoCloseable {
    /** Half of the time of a test goes to the compilers otherwise. */
    public static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    public static final Duration START_LIMIT = Cluster.LIMIT;
    public static final Path LAUNCHER = Path.of(System.getProperty("mirach.home"), "bin", "mirach");

    private static final int NODES = 3;
    // With addresses for two gateways, or a further node.
    private static final int MACHINES = NODES + 2;

    private final Path dir;
    private final String javaOptions;
    private final Cluster cluster;
    private final LoggedErrors errors;
    private final List<Gateway> gateways = new ArrayList<>();
    private final List<Command.Running> others = new ArrayList<>();
    private Gateway gateway;

    /**
     * Starts nothing yet.
     *
     * @param dir for all its files; short, since unix sockets lie in it
     */
    public TestCluster(Path dir, Gear... gear) {
        this(dir, QUICK_START, gear);
    }

    TestCluster(Path dir, String javaOptions, Gear... gear) {
        this.dir = dir;
        this.javaOptions = javaOptions;
        this.cluster =
                new Cluster(
                        new LoopbackNetwork(MACHINES, "tests cut no links"),
                        NODES,
                        Cluster.DEFAULT_GROUPS,
                        Equipment.build(LAUNCHER, dir, Set.of(gear)),
                        CliClock.system());
        cluster.useDefaults(javaOptions);
        this.errors = new LoggedErrors(cluster.nodes().stream().map(ClusterNode::log).toList());
    }

    /**
     * For conditions that run {@code mirach}: asked without a pause, they would take a whole core.
     */
    static ConditionFactory awaitByCommand() {
        return Awaitility.await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(700));
    }

    public static Path projectDir() {
        // Maven runs tests in the module's folder.
        return Path.of("../../..").toAbsolutePath().normalize();
    }

    /** Its nodes, and what can be done to them. */
    public Cluster processes() {
        return cluster;
    }

    public ClusterNode node(int number) {
        return cluster.nodes().get(number - 1);
    }

    public AdminClient admin() {
        return cluster.admin();
    }

    public Path dir() {
        return dir;
    }

    /** The HTTP addresses of all nodes, by commas. */
    public String endpoints() {
        return String.join(",", cluster.endpoints());
    }

    /** Forms an open cluster, with a gateway that attaches what clients ask for. */
    public void start(String... gatewaySettings) {
        gateway = cluster.newGateway("gateway", dir);
        configure(gateway, "auto-attach: true\n" + String.join("\n", gatewaySettings));
        form(false);
        heal();
    }

    /** Starts the nodes alone. A {@code closed} cluster has TLS and authentication. */
    public void form(boolean closed) {
        step(closed ? cluster::startClosed : cluster::start);
    }

    /** Starts the nodes and the gateway that do not run, and waits until all is whole. */
    void heal() {
        cluster.nodes().stream().filter(node -> !node.isAlive()).forEach(ClusterNode::start);
        if (!gateway.isAlive()) {
            gateway.start();
        }
        for (ClusterNode node : cluster.nodes()) {
            step(() -> cluster.awaitAnswer(node));
        }
        step(cluster::awaitServing);
        step(cluster::awaitWhole);
        awaitStart(gateway);
    }

    /** The one of {@link #start}, at {@code dir/nbd.sock}. */
    public Gateway gateway() {
        return gateway;
    }

    /**
     * Starts one more gateway, which serves what it is ordered to.
     *
     * @param settings further lines of its configuration
     */
    Gateway startGateway(String name, String... settings) throws IOException {
        Gateway further = cluster.newGateway(name, Files.createDirectory(dir.resolve(name)));
        configure(further, String.join("\n", settings));
        further.start();
        awaitStart(further);
        return further;
    }

    private void configure(Gateway one, String settings) {
        gateways.add(one);
        one.useJavaOptions(javaOptions);
        try {
            one.configure(
                    "listen: ['unix://%s', 'tcp://127.0.0.1:%d']\nlimits: {busy-poll: false}\n%s\n"
                            .formatted(
                                    one.uri("").socket().orElseThrow(),
                                    one.tcpUri("").port(),
                                    settings));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitStart(Gateway one) {
        Cluster.Condition serves =
                () -> {
                    one.requireAlive();
                    return one.isListening() && cluster.knows(one);
                };
        step(() -> cluster.await(one.name() + " to serve", serves));
    }

    /** An NBD URI on the gateway's unix socket. */
    public String uri(String volume) {
        return gateway.uriText(volume);
    }

    String tcpUri(String volume) {
        return "nbd://127.0.0.1:" + gateway.tcpUri(volume).port() + "/" + volume;
    }

    /** With extents of that size. */
    public void createVolume(String name, long sizeBytes, int extentBytes) {
        step(() -> cluster.createVolume(name, sizeBytes, extentBytes));
    }

    public void killNode(int number) {
        step(node(number)::kill);
    }

    /** Returns when it answers. */
    public void startNode(int number) {
        node(number).start();
        step(() -> cluster.awaitAnswer(node(number)));
    }

    /** kill -9 of the gateway and all nodes, as close together as it can be done. */
    void killEverything() {
        cluster.nodes().forEach(ClusterNode::beginKill);
        gateway.kill();
        cluster.nodes().forEach(node -> step(node::kill));
    }

    /** Of the nodes and the gateway, which must all run. */
    List<Long> pids() {
        gateway.requireAlive();
        assertThat(cluster.nodes()).allMatch(ClusterNode::isAlive, "alive");
        return Stream.concat(
                        cluster.nodes().stream().map(ClusterNode::pid), Stream.of(gateway.pid()))
                .toList();
    }

    /** Runs an administrator's command at an open cluster, which must succeed. */
    String mirach(String... arguments) {
        Command.Result result = attempt(arguments);
        assertThat(result.exitCode()).as("%s%n%s", List.of(arguments), result.output()).isZero();
        return result.output();
    }

    Command.Result attempt(String... arguments) {
        return attempt(InputStream.nullInputStream(), arguments);
    }

    Command.Result attempt(InputStream input, String... arguments) {
        return terminalAt(endpoints()).attempt(input, arguments);
    }

    /** Runs a command at the admin socket of a closed cluster's node; returns its output. */
    public String asRoot(int node, String arguments) {
        return terminalAt("unix:" + socket(node))
                .run(InputStream.nullInputStream(), arguments.split(" ", -1))
                .strip();
    }

    private Terminal terminalAt(String endpoint) {
        return new Terminal(dir, Map.of(CliContext.ENDPOINT_VARIABLE, endpoint));
    }

    public Path socket(int node) {
        return node(node).stateDir().resolve("admin.sock");
    }

    /** Writes a closed cluster's CA to {@link #authority}. */
    public Path saveAuthority() throws IOException {
        return Files.writeString(authority(), asRoot(1, "ca show --pem") + "\n");
    }

    public Path authority() {
        return dir.resolve("ca.pem");
    }

    /** An administrator's command, as a process. */
    Command command(String... arguments) {
        return launch(javaOptions, arguments).env(CliContext.ENDPOINT_VARIABLE, endpoints());
    }

    /** Starts {@code mirach} with these arguments. It ends with the cluster. */
    public Command.Running startProcess(String options, String arguments) {
        Command.Running running =
                launch(options, arguments.split(" ", -1)).env("HOME", dir.toString()).start();
        others.add(running);
        return running;
    }

    private Command launch(String options, String... arguments) {
        List<String> words = new ArrayList<>(List.of(LAUNCHER.toString()));
        words.addAll(List.of(arguments));
        return Command.of(words).env("MIRACH_JAVA_OPTS", options);
    }

    /** Writes NAME.yaml, for a process that the test starts as a user would. */
    public Path writeConfig(String name, String... lines) throws IOException {
        return Files.writeString(
                dir.resolve(name + ".yaml"), "name: " + name + "\n" + String.join("\n", lines));
    }

    /** From now on, nodes may log errors in which this regular expression is found. */
    public void expectErrors(String pattern) {
        errors.expect(pattern);
    }

    /** Fails if a node has logged an unexpected error since the last call. */
    void checkErrors() {
        errors.check();
    }

    private interface Step {
        void run() throws InterruptedException;
    }

    private static void step(Step step) {
        try {
            step.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    /** Kills all processes, prints what they have logged, and checks the nodes' errors. */
    @Override
    public void close() throws IOException {
        others.forEach(running -> running.process().destroyForcibly().onExit().join());
        cluster.close();
        List<Path> logs = new ArrayList<>();
        cluster.nodes().forEach(node -> logs.add(node.log()));
        gateways.forEach(one -> logs.add(one.log()));
        others.forEach(running -> logs.add(running.outputFile()));
        for (Path log : logs) {
            if (Files.exists(log)) {
                System.out.println(log + "\n" + Files.readString(log, StandardCharsets.ISO_8859_1));
            }
        }
        others.forEach(Command.Running::close);
        checkErrors();
    }
}
