package io.mirach.server.node.dir;

import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeInitRequest.MetaMember;
import io.mirach.admin.NodeView;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.GroupTable;
import io.mirach.model.NodeDuty;
import io.mirach.model.NodeTable;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeTable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.node.config.NodeCapacity;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's data dirs as a whole, and the cluster that they belong to. The node is a member as
 * soon as one sound dir has an identity. Thread-safe.
 */
public final class NodeIdentity implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeIdentity.class);
    static final String VERSION = version();
    private static final long STARTED_AT_MS = ManagementFactory.getRuntimeMXBean().getStartTime();

    private final NodeConfig config;
    private final Disks disks;
    private final AtomicInteger noted = new AtomicInteger();
    private final AtomicInteger required = new AtomicInteger();
    private volatile Optional<DirIdentity> membership = Optional.empty();
    private volatile boolean secured;

    private NodeIdentity(NodeConfig config) {
        this.config = config;
        this.disks = new Disks(config);
    }

    private static String version() {
        String built = NodeIdentity.class.getPackage().getImplementationVersion();
        return built == null ? "development" : built;
    }

    /**
     * Opens and locks the data dirs, and checks that they belong together. Those that cannot be
     * opened are left out, if another one makes this node a member. Blocks.
     */
    public static NodeIdentity open(NodeConfig config) throws IOException {
        if (OlderDirs.needMigration(config)) {
            throw OlderDirs.refusal(config);
        }
        NodeIdentity identity = new NodeIdentity(config);
        try {
            identity.read();
            return identity;
        } catch (IOException | RuntimeException e) {
            identity.close();
            throw e;
        }
    }

    private void read() throws IOException {
        disks.open();
        Disks.awaitEach(
                disks.sound(),
                disk ->
                        disk.use(
                                "It cannot be read",
                                dir -> {
                                    if (dir.isSecured()) {
                                        secured = true;
                                    }
                                }));
        List<NodeDir> known = dirs();
        for (Disk disk : disks.all()) {
            Optional<DiskFault> fault = disk.fault();
            if (fault.isPresent() && (known.isEmpty() || fault.get().isMistake())) {
                fault.get().raise();
            }
        }
        if (known.isEmpty()) {
            return;
        }
        Map<Path, DirIdentity> identities = new LinkedHashMap<>();
        known.forEach(dir -> identities.put(dir.path(), dir.identity().orElseThrow()));
        requireTogether(identities);
        membership =
                known.stream()
                        .flatMap(dir -> dir.identity().stream())
                        .max(Comparator.comparingLong(DirIdentity::generation));
        known.forEach(
                dir -> required.accumulateAndGet(dir.identity().orElseThrow().level(), Math::max));
        if (required.get() < ClusterLevel.OLDEST_SERVING) {
            // Its disk was mounted just now, or answered late.
            throw OlderDirs.refusal(config);
        }
        if (disks.roster().version() == 0) {
            disks.guessRoster(
                    MapCache.keptNode(this, config.name())
                            .map(StorageNode::dataDirs)
                            .orElse(List.of()));
        }
        noteLevel();
    }

    static void requireTogether(Map<Path, DirIdentity> known) {
        Map.Entry<Path, DirIdentity> first = known.entrySet().iterator().next();
        Map<UUID, Path> paths = new HashMap<>();
        for (Map.Entry<Path, DirIdentity> dir : known.entrySet()) {
            if (!dir.getValue().clusterId().equals(first.getValue().clusterId())) {
                throw new MirachException(
                        ErrorCode.WRONG_CLUSTER,
                        "data dirs "
                                + first.getKey()
                                + " and "
                                + dir.getKey()
                                + " belong to different clusters");
            }
            Path twin = paths.put(dir.getValue().dirId(), dir.getKey());
            if (twin != null) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "data dirs "
                                        + twin
                                        + " and "
                                        + dir.getKey()
                                        + " are copies of one disk")
                        .withRemedy("name only the newer one under data-dirs");
            }
        }
    }

    /** Whether a node that found only empty folders has had a disk mounted over one of them. */
    public boolean hasNewDisks() {
        return membership.isEmpty()
                && disks.all().stream()
                        .anyMatch(
                                disk -> disk.sight().id().isPresent() && disk.identity().isEmpty());
    }

    /** That of its data dirs; empty if none belongs to any. */
    public Optional<UUID> clusterId() {
        return membership.map(DirIdentity::clusterId);
    }

    /** Whether it has been in a secured cluster. Then losing its state-dir must not open it. */
    public boolean isSecured() {
        return secured;
    }

    /** Blocks if that is news. */
    public void markSecured() {
        if (!secured) {
            secured = true;
            Disks.awaitEach(disks.sound(), this::update);
        }
    }

    /**
     * Has a data dir note the node's level, its meta group, its roster, and whether it is secured.
     */
    CompletableFuture<Void> update(Disk disk) {
        return disk.use(
                "Its identity cannot be written",
                dir -> {
                    DirIdentity known = dir.identity().orElseThrow();
                    int level = required.get();
                    if (known.level() < level) {
                        dir.initialise(known.raised(level, VERSION));
                        LOG.info(
                                "data dir {} needs a release of level {} from now on",
                                dir.path(),
                                level);
                    }
                    noteMetaGroup(dir);
                    if (secured) {
                        dir.markSecured();
                    }
                    disks.writeRoster(dir);
                    noteLevel();
                });
    }

    private void noteMetaGroup(NodeDir dir) {
        DirIdentity known = dir.identity().orElseThrow();
        membership
                .map(node -> known.following(node.metaGroupId(), node.metaMembers()))
                .filter(next -> !next.equals(known))
                .ifPresent(dir::initialise);
    }

    /** Notes a recovered meta group in the data dirs, for the next start. Blocks. */
    public synchronized void follow(UUID metaGroupId, List<MetaMember> members) {

        membership = membership.map(known -> known.following(metaGroupId, members));
        Disks.awaitEach(disks.sound(), this::update);
    }

    /** Whether a data dir lacks the level or the roster. */
    boolean isBehind(Disk disk) {
        return disk.dir()
                .filter(
                        dir ->
                                dir.identity().orElseThrow().level() < required.get()
                                        || disks.lacksRoster(dir))
                .isPresent();
    }

    public Disks disks() {
        return disks;
    }

    /** The sound ones that have an identity. */
    List<NodeDir> dirs() {
        return disks.sound().stream().flatMap(disk -> disk.dir().stream()).toList();
    }

    /** Where a node keeps the plan of the cluster that it forms. */
    public NodeDir planDir() {
        return disks.all().stream().flatMap(disk -> disk.dir().stream()).findFirst().orElseThrow();
    }

    /** Who one of the data dirs is; empty until the node is initialised. */
    public Optional<DirIdentity> membership() {
        return membership;
    }

    /** The data dir here that is among the meta group's first members. */
    public Optional<UUID> firstMetaDir() {
        return membership.orElseThrow().metaMembers().stream()
                .map(MetaMember::dataDir)
                .filter(disks.roster()::lists)
                .findFirst();
    }

    /** The same request again changes nothing; ALREADY_INITIALISED if another one was before. */
    public synchronized void initialise(NodeInitRequest request) {
        int level = request.level().orElse(0);
        requireAble(level);
        if (level < ClusterLevel.OLDEST_SERVING) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "node '%s' joins no cluster below level %d"
                                    .formatted(config.name(), ClusterLevel.OLDEST_SERVING))
                    .withRemedy("upgrade the cluster first; see docs/upgrade.md");
        }
        List<Disks.Place> places = disks.places();
        if (request.dataDirIds().size() != places.size()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "node '"
                            + config.name()
                            + "' has "
                            + places.size()
                            + " data dirs, and "
                            + request.dataDirIds().size()
                            + " ids are given");
        }
        List<DirRoster.Entry> entries = new ArrayList<>();
        for (int i = 0; i < places.size(); i++) {
            requireNewOr(identityOf(request, i), places.get(i));
            entries.add(
                    new DirRoster.Entry(
                            request.dataDirIds().get(i), places.get(i).portOffset(), "", ""));
        }
        required.accumulateAndGet(level, Math::max);
        for (int i = 0; i < places.size(); i++) {
            if (places.get(i).isVacant()) {
                give(places.get(i).disk().orElseThrow(), identityOf(request, i));
            }
        }
        // A node that knows its dirs learns of new ones from the map.
        disks.change(roster -> roster.version() == 0 ? DirRoster.of(entries) : roster);
        Disks.awaitEach(disks.sound(), this::update);
        membership = membership.or(() -> dirs().get(0).identity());
    }

    /** Gives an empty folder its identity. Blocks. */
    void give(Disk disk, DirIdentity given) {
        await(
                disk,
                disk.run(
                                () -> {
                                    // A member leaves the folders unlocked that it does not use.
                                    Optional<NodeDir> held = disk.dir();
                                    NodeDir dir =
                                            held.orElseGet(
                                                    () -> NodeDir.open(disk.path(), config.name()));
                                    try {
                                        if (NodeDir.idAt(disk.path()).isPresent()) {
                                            throw new MirachException(
                                                    ErrorCode.CONFLICT,
                                                    "a data dir was just mounted at "
                                                            + disk.path());
                                        }
                                        dir.initialise(given.raised(required.get(), VERSION));
                                    } finally {
                                        if (held.isEmpty()) {
                                            dir.close();
                                        }
                                    }
                                })
                        .thenCompose(written -> disk.look()));
    }

    /** Waits for work on a disk; fails with MirachException. */
    static void await(Disk disk, CompletableFuture<Void> work) {
        try {
            Scheduler.join(work);
        } catch (CompletionException e) {
            throw e.getCause() instanceof MirachException known
                    ? known
                    : new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "cannot use data dir " + disk.path() + ": " + e.getCause(),
                            e);
        }
    }

    /** The level that all sound data dirs ask of a release. Others take it before they serve. */
    public int level() {
        return noted.get();
    }

    private void noteLevel() {
        dirs().stream()
                .mapToInt(dir -> dir.identity().orElseThrow().level())
                .min()
                // A dir that missed the migration opens no store until it is marked.
                .ifPresent(
                        level ->
                                noted.accumulateAndGet(
                                        Math.max(level, ClusterLevel.OLDEST_SERVING), Math::max));
    }

    /** Begins to keep releases below a level out of all data dirs, for good. Never blocks. */
    public void raise(int level) {
        requireAble(level);
        if (required.getAndAccumulate(level, Math::max) < level) {
            disks.sound().forEach(this::update);
        }
        noteLevel();
    }

    private void requireAble(int level) {
        if (level > ClusterLevel.NEWEST) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "the cluster needs level "
                                    + level
                                    + "; node '"
                                    + config.name()
                                    + "' works up to level "
                                    + ClusterLevel.NEWEST)
                    .withRemedy("install the release that the other nodes run");
        }
    }

    private DirIdentity identityOf(NodeInitRequest request, int dirIndex) {
        return new DirIdentity(
                DirIdentity.FORMAT,
                request.clusterId(),
                request.dataDirIds().get(dirIndex),
                config.name(),
                request.metaGroupId(),
                request.metaMembers(),
                Optional.empty());
    }

    private void requireNewOr(DirIdentity given, Disks.Place place) {
        DirIdentity known = membership.orElse(given).ofDir(place.id().orElse(given.dirId()));
        if (!known.isSameAs(given)) {
            throw new MirachException(
                    ErrorCode.ALREADY_INITIALISED,
                    "data dir "
                            + place.path()
                            + " of node '"
                            + config.name()
                            + "' belongs to cluster "
                            + known.clusterId());
        }
    }

    public NodeView view() {
        List<DataDirView> views = disks.places().stream().map(this::view).toList();
        return new NodeView(
                        config.name(),
                        VERSION,
                        membership.isPresent()
                                && views.stream().allMatch(dir -> dir.id().isPresent()),
                        clusterId(),
                        config.nativeAddress().toString(),
                        config.httpAddress().toString(),
                        config.zone(),
                        config.rack(),
                        config.labels(),
                        views,
                        STARTED_AT_MS,
                        ClusterLevel.TOLD,
                        OptionalInt.empty())
                .withMaxReplicas(NodeCapacity.maxReplicas());
    }

    private DataDirView view(Disks.Place place) {
        Disk.Sight sight = place.disk().map(Disk::sight).orElse(Disk.Sight.NOTHING);
        return new DataDirView(
                place.id(),
                place.path(),
                config.raftAddressOf(place.portOffset()),
                sight.capacityBytes(),
                sight.availableBytes(),
                disks.classOf(place.path()));
    }

    DataDir asDataDir(DirRoster.Entry dir) {
        return new DataDir(dir.id(), config.raftAddressOf(dir.portOffset()));
    }

    /** As the cluster map describes this node. */
    public StorageNode asStorageNode() {
        return new StorageNode(
                config.name(),
                disks.roster().dirs().stream().map(this::asDataDir).toList(),
                config.nativeAddress().toString(),
                config.httpAddress().toString(),
                config.zone(),
                config.rack(),
                config.labels(),
                NodeDuty.FULL);
    }

    /** Version 0 of the map: the meta group's members, so that they find each other. */
    ClusterImage bootstrapImage() {
        DirIdentity member = membership().orElseThrow();
        Map<String, StorageNode> nodes = new HashMap<>();
        List<Replica> replicas = new ArrayList<>();
        for (MetaMember meta : member.metaMembers()) {
            replicas.add(new Replica(meta.node(), meta.dataDir()));
            nodes.put(
                    meta.node(),
                    new StorageNode(
                            meta.node(),
                            List.of(new DataDir(meta.dataDir(), meta.raftAddress())),
                            meta.nativeAddress(),
                            "",
                            "",
                            "",
                            Map.of(),
                            NodeDuty.FULL));
        }
        return new ClusterImage(
                0,
                member.clusterId(),
                member.metaGroupId(),
                new ReplicaSet(0, replicas, Optional.empty()),
                NodeTable.of(nodes),
                GroupTable.of(Map.of()),
                VolumeTable.EMPTY,
                AccessTable.EMPTY,
                Map.of(),
                Map.of(),
                Optional.empty());
    }

    @Override
    public void close() {
        disks.close();
    }
}
