package io.mirach.ops.chaos.cluster;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.ClusterView;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.VerificationView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.cli.CliClock;
import io.mirach.client.cipher.SectorCipher;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.chaos.history.Violation;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A cluster of separate node processes on this machine. Confined to one thread, except {@link
 * #close}.
 */
public final class Cluster implements AutoCloseable {
    /** What takes longer does not happen. */
    public static final Duration LIMIT = Duration.ofMinutes(3);

    public static final int MAX_DIRS_PER_NODE = 4;

    /** As many as {@code cluster init} makes on three disks. */
    public static final int DEFAULT_GROUPS = 8;

    private static final long FIRST_LOOK_MS = 50;
    private static final long LAST_LOOK_MS = 500;
    private static final Duration ADMIN_READ_LIMIT = Duration.ofSeconds(3);

    private final Network network;
    private final Equipment equipment;
    private final List<ClusterNode> nodes = new ArrayList<>();
    // Closed by any thread.
    private final List<Gateway> gateways = new CopyOnWriteArrayList<>();
    private final List<MountedVolume> mounts = new CopyOnWriteArrayList<>();
    private final List<Guest> guests = new CopyOnWriteArrayList<>();
    private final CliClock clock;
    private final Map<String, Credentials> joined = new HashMap<>();
    // Of a closed cluster, once it is formed.
    private volatile Optional<Credentials> administrator = Optional.empty();
    private volatile AdminClient admin;
    private volatile Optional<EncryptedProject> encryption = Optional.empty();
    private int placementGroups;
    private boolean zoned;
    private boolean autoscaled;

    /** With one data dir for each node. */
    public Cluster(
            Network network,
            int nodeCount,
            int placementGroups,
            Equipment equipment,
            CliClock clock) {
        this(network, nodeCount, 1, placementGroups, equipment, clock);
    }

    public Cluster(
            Network network,
            int nodeCount,
            int dirsPerNode,
            int placementGroups,
            Equipment equipment,
            CliClock clock) {
        this.network = network;
        this.equipment = equipment;
        this.placementGroups = placementGroups;
        this.clock = clock;
        for (int number = 1; number <= nodeCount; number++) {
            nodes.add(new ClusterNode(number, dirsPerNode, network, equipment));
        }
        this.admin = clientOf(endpoints());
    }

    private AdminClient clientOf(List<String> endpoints) {
        return new AdminClient(
                endpoints.stream().map(HttpEndpoint::parse).toList(),
                administrator.orElse(Credentials.NONE),
                ADMIN_READ_LIMIT,
                AdminClient.CHANGE_TIMEOUT);
    }

    public Network network() {
        return network;
    }

    public Equipment equipment() {
        return equipment;
    }

    public List<ClusterNode> nodes() {
        return List.copyOf(nodes);
    }

    public AdminClient admin() {
        return admin;
    }

    public CliClock clock() {
        return clock;
    }

    /** A gateway to this cluster, not started yet; it ends with the cluster. */
    public Gateway newGateway() {
        return newGateway(Gateway.NAME, List.of(), equipment.folder(), Optional.empty());
    }

    /**
     * The same for NVMe/TCP, with a folder of its name.
     *
     * @param machine its number in the network, which no node has
     */
    public Gateway newGateway(String name, int machine, URI nvme) {
        try {
            Path folder = Files.createDirectory(equipment.folder().resolve(name));
            return newGateway(name, network.commandPrefix(machine), folder, Optional.of(nvme));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The same for NBD alone, on this machine. */
    public Gateway newGateway(String name, Path folder) {
        return newGateway(name, List.of(), folder, Optional.empty());
    }

    /** A backup worker, with these lines in its configuration. */
    public Gateway newWorker(String name, String settings) throws IOException {
        Path folder = Files.createDirectory(equipment.folder().resolve(name));
        Gateway worker =
                new Gateway(name, List.of(), equipment, folder, endpoints(), Optional.empty());
        worker.configure(settings);
        return join(worker, Joining.asWorker(name));
    }

    private Gateway newGateway(String name, List<String> machine, Path folder, Optional<URI> nvme) {
        return join(
                new Gateway(name, machine, equipment, folder, endpoints(), nvme),
                Joining.asGateway(name));
    }

    private Gateway join(Gateway gateway, GrantRequest grant) {
        gateways.add(gateway);
        if (isClosed()) {
            Joining.joinGateway(admin, grant, gateway.stateDir());
        }
        return gateway;
    }

    /** Whether the gateway has announced itself. */
    public boolean knows(Gateway gateway) {
        return admin.gateways().stream().anyMatch(known -> known.name().equals(gateway.name()));
    }

    /** Begins to boot; it ends with the cluster. */
    public Guest newGuest(String kernel) {
        String name = guests.isEmpty() ? "guest" : "guest-" + (guests.size() + 1);
        Guest guest = new Guest(equipment.folder(), name, kernel);
        guests.add(guest);
        return guest;
    }

    /** For a client in this process that stands for the gateway of that name. */
    public Credentials credentialsOf(String gateway) {
        if (!isClosed()) {
            return Credentials.NONE;
        }
        return joined.computeIfAbsent(
                gateway,
                name ->
                        Credentials.ofMachine(
                                Joining.joinGateway(
                                        admin,
                                        Joining.asGateway(name),
                                        equipment.folder().resolve(name + "-state"))));
    }

    /** Whether it was {@link #startClosed started closed}. */
    public boolean isClosed() {
        return administrator.isPresent();
    }

    /** What a gateway exports, to be mounted; it ends with the cluster. */
    public MountedVolume newMount(Gateway gateway, String export) {
        return newMount(gateway, export, equipment.folder());
    }

    /** The same in an existing folder of its own, as several are mounted. */
    public MountedVolume newMount(Gateway gateway, String export, Path folder) {
        MountedVolume mount =
                new MountedVolume(
                        folder,
                        gateway.uri(export).socket().orElseThrow(),
                        export,
                        isClosed(),
                        clock);
        mounts.add(mount);
        return mount;
    }

    /** The nodes' HTTP addresses. */
    public List<String> endpoints() {
        return IntStream.rangeClosed(1, nodes.size()).mapToObj(network::httpAddress).toList();
    }

    /** Before the start: volumes are to lie in a {@link ZonedPool}. */
    public void spreadOverZones() {
        zoned = true;
        nodes.forEach(node -> node.setZone(ZonedPool.zoneOf(node)));
    }

    /** Before the start: the cluster chooses its groups. See {@link ClusterNode#useDefaults}. */
    public void useDefaults(String javaOptions) {
        autoscaled = true;
        nodes.forEach(node -> node.useDefaults(javaOptions));
    }

    private int groupsAtInit() {
        return autoscaled ? 0 : zoned ? 1 : placementGroups;
    }

    public boolean isZoned() {
        return zoned;
    }

    /** Starts the nodes, forms an open cluster of them, and waits until it serves. */
    public void start() throws InterruptedException {
        nodes.forEach(ClusterNode::start);
        for (ClusterNode node : nodes) {
            awaitAnswer(node);
        }
        admin.calls()
                .one(
                        ClusterCalls.initClusterWithoutAuthentication(
                                new InitRequest(endpoints(), groupsAtInit())),
                        ClusterView.class);
        finishStart();
    }

    /** The same with keys, TLS and an audit log. Guests keep LUKS on what they mount. */
    public void startClosed() throws InterruptedException {
        nodes.forEach(ClusterNode::addStateDir);
        nodes.forEach(ClusterNode::start);
        for (ClusterNode node : nodes) {
            await(node.name() + " to answer", () -> !node.adminSocket().node().initialised());
        }
        administrator = Optional.of(Joining.found(nodes, groupsAtInit()));
        admin = clientOf(endpoints());
        finishStart();
        encryption.ifPresent(project -> project.encrypt(admin));
    }

    private void finishStart() throws InterruptedException {
        if (zoned) {
            ZonedPool.create(this, placementGroups);
        }
        awaitServing();
        // Most workloads are to cross groups.
        new PoolClient(admin)
                .set(
                        zoned ? ZonedPool.NAME : Pool.DEFAULT,
                        PoolSettings.NONE.withStripes(Slot.COUNT));
    }

    /** Before the start of a closed cluster: all volumes are to be encrypted. */
    public void encryptVolumes() throws InterruptedException {
        try {
            encryption =
                    Optional.of(
                            new EncryptedProject(
                                    equipment.folder().resolve("vault"), network.ownAddress()));
            String lines = encryption.get().startVault();
            nodes.forEach(node -> node.reconfigure(text -> text + lines));
        } catch (IOException e) {
            throw new ChaosException("cannot start Vault: " + e.getMessage(), e);
        }
    }

    /** For a client that bypasses the library; empty unless the volume is encrypted. */
    public Optional<SectorCipher> cipherOf(Volume volume) {
        return encryption.map(project -> project.cipherOf(VolumeKey.of(volume).orElseThrow()));
    }

    /** Asks one node only. */
    public AdminClient adminOf(ClusterNode node) {
        return clientOf(List.of(network.httpAddress(node.number())));
    }

    public void awaitAnswer(ClusterNode node) throws InterruptedException {
        AdminClient one = adminOf(node);
        await(
                node.name() + " to answer",
                () -> {
                    one.node();
                    return true;
                });
    }

    /** Waits until all nodes are up and every placement group has a leader. */
    public void awaitServing() throws InterruptedException {
        awaitServing(placementGroupCount());
    }

    void awaitServing(int groups) throws InterruptedException {
        await(
                "all nodes to be up and every placement group to be led",
                () -> {
                    StatusView status = admin.status();
                    return status.pgs().total() >= groups
                            && status.pgs().unserved() == 0
                            && status.nodes().stream()
                                    .allMatch(node -> node.state() == NodeSummary.State.UP);
                });
    }

    /**
     * Waits until every placement group has all its replicas, each with its vote. Before that,
     * another one lost could be one too many.
     */
    public void awaitWhole() throws InterruptedException {
        await(
                "every placement group to be healthy",
                () ->
                        admin.placementGroups().stream()
                                .allMatch(group -> group.state() == PgView.Condition.HEALTHY));
    }

    /** In all groups of its pool. */
    public void createVolume(String name, long sizeBytes, int extentBytes)
            throws InterruptedException {
        createVolume(name, sizeBytes, extentBytes, Stripes.AUTO);
    }

    public void createVolume(String name, long sizeBytes, int extentBytes, int stripes)
            throws InterruptedException {
        admin.createVolume(
                new CreateVolumeRequest(
                                name,
                                sizeBytes,
                                extentBytes,
                                VolumeLabels.NONE,
                                Optional.empty(),
                                zoned ? Optional.of(ZonedPool.NAME) : Optional.empty(),
                                VolumeOptions.Change.NONE)
                        .withStripes(stripes));
        await(
                "volume " + name + " to be known to every placement group",
                () -> admin.volume(name).state() == Volume.State.AVAILABLE);
    }

    /**
     * What a node's duty shall be; until a meta leader takes it: there may be none for a moment.
     */
    public void order(ClusterNode node, NodeDutyRequest duty) throws InterruptedException {
        await(
                node.name() + " to get " + duty,
                () -> {
                    admin.setDuty(node.name(), duty);
                    return true;
                });
    }

    /** A further pool has got so many groups, which faults are to strike too. */
    public void countGroups(int more) {
        placementGroups += more;
    }

    public int placementGroupCount() {
        return firstGroupInUse() - 1 + placementGroups;
    }

    /** This placement group and all later ones hold the workload's blocks. */
    public int firstGroupInUse() {
        return zoned ? 2 : 1;
    }

    /** The node that leads one of the placement groups that hold blocks, drawn at random. */
    public ClusterNode someLeader(Random random) throws InterruptedException {
        return awaitLeader(firstGroupInUse() + random.nextInt(placementGroups));
    }

    public ClusterNode awaitLeader(int group) throws InterruptedException {
        List<ClusterNode> found = new ArrayList<>();
        await(
                "placement group " + group + " to be led",
                () -> {
                    leaderOf(group).ifPresent(found::add);
                    return !found.isEmpty();
                });
        return found.get(0);
    }

    /** One of the placement groups that hold blocks, drawn at random. */
    public PgView someGroup(Random random) throws InterruptedException {
        return group(firstGroupInUse() + random.nextInt(placementGroups));
    }

    public PgView group(int group) throws InterruptedException {
        List<PgView> found = new ArrayList<>();
        await(
                "an answer about placement group " + group,
                () ->
                        admin.placementGroups().stream()
                                .filter(view -> view.id() == group)
                                .anyMatch(found::add));
        return found.get(0);
    }

    /**
     * Has all replicas of all placement groups compared, by the digests of what they hold as of the
     * same entry; waits for those that lag, are lost or are made anew.
     */
    public List<Violation> compareReplicas() throws InterruptedException {
        return Comparison.ofAll(this);
    }

    /** Of one group: EQUAL, DIFFERENT or DAMAGED. */
    public VerificationView compareReplicas(int group) throws InterruptedException {
        return new Comparison(this, group).await();
    }

    private Optional<ClusterNode> leaderOf(int group) {
        return admin.placementGroups().stream()
                .filter(view -> view.id() == group)
                .map(PgView::leader)
                .flatMap(Optional::stream)
                .flatMap(name -> nodes.stream().filter(node -> node.name().equals(name)))
                .findFirst();
    }

    /** What is waited for. */
    public interface Condition {
        boolean holds() throws InterruptedException;
    }

    /** Waits; no answer counts as false. Fails when a node that should run has ended. */
    public void await(String what, Condition condition) throws InterruptedException {
        await(what, condition, () -> "not so yet");
    }

    /** The same; a failure says what was seen instead. */
    public void await(String what, Condition condition, Supplier<String> sight)
            throws InterruptedException {
        await(what, LIMIT, condition, sight);
    }

    public void await(String what, Duration limit, Condition condition, Supplier<String> sight)
            throws InterruptedException {
        long begun = clock.nanoTime();
        Optional<MirachException> last = Optional.empty();
        while (clock.nanoTime() - begun < limit.toNanos()) {
            for (ClusterNode node : nodes) {
                if (node.shouldRun() && !node.isAlive()) {
                    throw new ChaosException(node.end());
                }
            }
            try {
                if (condition.holds()) {
                    return;
                }
                last = Optional.empty();
            } catch (MirachException e) {
                last = Optional.of(e);
            }
            // Each look costs the nodes CPU time, and so delays what is waited for.
            long tenthMs = (clock.nanoTime() - begun) / 10_000_000;
            clock.pause(Duration.ofMillis(Math.min(FIRST_LOOK_MS + tenthMs, LAST_LOOK_MS)));
        }
        throw new ChaosException(
                "waited "
                        + limit.toSeconds()
                        + " s in vain for "
                        + what
                        + ": "
                        + last.map(MirachException::toString).orElseGet(sight));
    }

    public void dumpThreads() {
        nodes.forEach(ClusterNode::dumpThreads);
    }

    /** Ends all at once; their data stays. */
    @Override
    public void close() {
        guests.forEach(Guest::close);
        mounts.forEach(MountedVolume::close);
        gateways.forEach(Gateway::close);
        nodes.forEach(ClusterNode::destroy);
        encryption.ifPresent(EncryptedProject::close);
        network.close();
    }
}
