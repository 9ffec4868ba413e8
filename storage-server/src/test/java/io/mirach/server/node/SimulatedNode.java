package io.mirach.server.node;

import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.key.KeyWrapper;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.raft.RaftHost;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.alert.Courier;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.keys.KeyService;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.node.config.DeviceClasses;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.node.forming.NodeSecurity;
import io.mirach.server.simulation.Simulation;
import io.mirach.server.simulation.world.FakeRaft;
import io.mirach.server.simulation.world.Network;
import io.mirach.server.simulation.world.SimulatedDisk;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.SimulatedThread;
import io.mirach.server.simulation.world.World;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.server.transport.RequestHandler;
import io.mirach.server.transport.SimulatedRoutes;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * A real {@link ClusterMember} with real stores, in place of a {@link NodeProcess}. One caller at a
 * time starts and stops it.
 */
public final class SimulatedNode {
    /**
     * All nodes of a cluster that enforces authentication have this one key, so a replaced node
     * needs no new one.
     */
    public static final String KEY_DIGEST = "0".repeat(64);

    private static final long MIB = 1 << 20;
    private static final Duration REPLACE_AFTER = Duration.ofSeconds(10);
    private static final Duration TRASH_KEEP = Duration.ofSeconds(10);

    private final World world;
    private final Network network;
    private final FakeRaft raft;
    private final Courier courier;
    private final NodeConfig config;
    private final Optional<Path> stateDir;
    private final Map<UUID, Path> disks = new LinkedHashMap<>();
    private final Map<Path, SimulatedDisk> devices;
    private final Set<Path> toWipe = new HashSet<>();
    private Optional<KeyWrapper> keyService = Optional.empty();
    private SimulatedProcess process;
    private NodeIdentity identity;
    private NodeSecurity security;
    private Optional<ClusterMember> member = Optional.empty();

    public SimulatedNode(
            World world,
            Network network,
            FakeRaft raft,
            Courier courier,
            int number,
            Map<Path, SimulatedDisk> devices,
            Optional<Path> stateDir) {
        List<Path> dirs = List.copyOf(devices.keySet());
        this.devices = devices;
        this.stateDir = stateDir;
        this.world = world;
        this.network = network;
        this.raft = raft;
        this.courier = courier;
        // No socket is ever opened for these addresses.
        String host = "127.0.0." + number;
        this.config =
                new NodeConfig(
                        "n" + number,
                        dirs,
                        new NodeAddress(host, 1),
                        new NodeAddress(host, 2),
                        new NodeAddress(host, 3),
                        "",
                        "",
                        Map.of(),
                        // Nothing is flushed on close, so a crash loses all since the last
                        // checkpoint.
                        new StoreConfig(
                                4 * MIB,
                                world.oneOf(List.of(0L, 4 * MIB)),
                                512 * MIB,
                                32 * MIB,
                                32 * MIB,
                                1,
                                256,
                                1024 * MIB,
                                Duration.ofSeconds(1),
                                false),
                        ChunkServiceConfig.defaults(dirs.size()),
                        new NodeConfig.Replication(
                                32 * MIB, 0, 0, 32 * MIB, 16 * MIB, REPLACE_AFTER, Duration.ZERO),
                        new LoopConfig(1, LoopConfig.DEFAULT_BUSY_POLL),
                        Duration.ofSeconds(10),
                        TRASH_KEEP,
                        List.of(),
                        SecurityConfig.NONE,
                        DeviceClasses.NONE);
        toWipe.addAll(dirs);
    }

    public String name() {
        return config.name();
    }

    public SimulatedProcess process() {
        return process;
    }

    /** The data dirs that were not lost. */
    public List<UUID> disks() {
        return List.copyOf(disks.keySet());
    }

    public SimulatedDisk diskOf(UUID dataDir) {
        return devices.get(disks.get(dataDir));
    }

    public boolean serves() {
        return member.isPresent();
    }

    /** As {@code mirach node start} does after a recovery of the meta group. */
    public void restartIfSuperseded() {
        if (member.filter(ClusterMember::hasOutvotedMap).isPresent()) {
            crash();
            start();
        }
    }

    public void start() {
        world.trace("starts " + name());
        process = new SimulatedProcess(world, name());
        process.call(
                () -> {
                    for (Path dir : toWipe) {
                        wipe(dir);
                    }
                    toWipe.clear();
                    identity = NodeIdentity.open(config);
                    return identity.membership().isPresent() ? takePart() : null;
                });
    }

    private static void wipe(Path dir) throws IOException {
        Simulation.delete(dir);
        Files.createDirectories(dir);
        // A sparse ballast, so that the node allocates none.
        try (RandomAccessFile ballast =
                new RandomAccessFile(dir.resolve("mirach-ballast").toFile(), "rw")) {
            ballast.setLength(512 * MIB);
        }
    }

    private ClusterMember takePart() throws IOException {
        NodeSecurity open = NodeSecurity.open(config, identity);
        security = stateDir.map(dir -> SimulatedKeys.addTo(open, dir)).orElse(open);
        member =
                Optional.of(
                        ClusterMember.start(
                                config, identity, security, new NodeMetrics(), new Environment()));
        return member.get();
    }

    public NodeView view() {
        return identity.view();
    }

    public void initialise(NodeInitRequest request) {
        for (int i = 0; i < request.dataDirIds().size(); i++) {
            disks.put(request.dataDirIds().get(i), config.dataDirs().get(i));
        }
        process.call(
                () -> {
                    identity.initialise(request);
                    takePart().createMetaReplica();
                    return null;
                });
    }

    public void form(NodeCommand.FormCluster form) {
        process.call(Executors.callable(() -> member.orElseThrow().form(form)));
    }

    public void log(MetaCommand command) {
        process.call(Executors.callable(() -> member.orElseThrow().log(command)));
    }

    public Optional<Trust> trust() {
        return security.keyring().trust();
    }

    public boolean leads() {
        return api(Optional.empty(), "").leads();
    }

    /** For the holder of the token with that digest, or else for the administrator. */
    public SimulatedApi api(Optional<String> token, String action) {
        Authenticator judge = security.authenticator();
        Caller caller = token.map(digest -> judge.ofToken(digest, "tenant")).orElse(operator());
        judge.require(caller, Permission.LOCATE, action);
        return new SimulatedApi(member.orElseThrow().admin().admin(), caller, action);
    }

    public void recoverMetaGroup() {
        process.call(() -> member.orElseThrow().admin().recovery().recover(operator(), "recover"));
    }

    public void crash() {
        if (!process.hasCrashed()) {
            world.trace("crashes " + name());
            Optional<ClusterMember> last = member;
            member = Optional.empty();
            process.crash(
                    () -> {
                        last.ifPresent(ClusterMember::close);
                        identity.close();
                    });
        }
    }

    /** The disk fails at once, and is empty at the next start. */
    public void loseDisk(UUID dataDir) {
        world.trace("loses disk " + dataDir + " of " + name());
        toWipe.add(disks.remove(dataDir));
        raft.loseDisk(dataDir);
    }

    /**
     * From its next start on. The cluster then enforces authentication, so the operator is root.
     */
    public void useKeyService(KeyWrapper service) {
        keyService = Optional.of(service);
    }

    private Caller operator() {
        return keyService.isPresent() ? Caller.local("root", name()) : Caller.anyone("operator");
    }

    private final class Environment extends NodeEnvironment {
        private final SimulatedThread loop = process.newThread();

        Environment() {
            super(
                    (what, cause) ->
                            world.fail(new AssertionError(name() + " stopped: " + what, cause)));
        }

        @Override
        RaftHost.Factory raft() {
            return (host, machines, leases, failures, backfills) ->
                    raft.start(host, diskOf(host.peerId()), machines, leases, failures, backfills);
        }

        @Override
        KeyService keyService(SecurityConfig unused) {
            return new KeyService(
                    keyService, new Random(keyService.isPresent() ? world.random().nextLong() : 0));
        }

        @Override
        Courier courier() {
            return courier;
        }

        @Override
        EventLoops startLoops(LoopConfig loops) {
            return EventLoops.of(loop);
        }

        @Override
        NodeConnections connect(
                EventLoops loops,
                Credentials credentials,
                String self,
                UUID clusterId,
                Optional<Long> metaGeneration) {
            return network.connect(
                    loop,
                    stateDir.isPresent()
                            ? Caller.of(
                                    keyService.isPresent() ? KEY_DIGEST : "",
                                    Grant.ofNode(name()),
                                    name())
                            : Caller.anyone(name()),
                    metaGeneration);
        }

        @Override
        Runnable listen(
                NodeAddress address,
                EventLoops loops,
                Map<Opcode, RequestHandler> handlers,
                Supplier<Hello> hello,
                Authenticator authenticator) {
            return network.listen(
                    address.toString(),
                    loop,
                    SimulatedRoutes.of(address, handlers, hello, authenticator));
        }
    }
}
