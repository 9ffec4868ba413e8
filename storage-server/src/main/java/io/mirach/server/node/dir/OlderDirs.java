package io.mirach.server.node.dir;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.DurableFiles;
import io.mirach.server.node.config.NodeConfig;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds and marks data dirs from before {@link ClusterLevel#OLDEST_SERVING}. Unlike {@link Disks},
 * it finds them without a lock or a write, so the release that wrote them can still start. Blocks.
 *
 * <p>One marked dir is enough for a node to start: it keeps older releases out, and the node marks
 * each other dir before it opens that one's store.
 */
public final class OlderDirs {
    // Not the node's own draft: a killed root would leave a file that the node cannot replace.
    private static final String DRAFT = NodeDir.IDENTITY_FILE + ".migrating";

    private final NodeConfig config;
    private final Set<DirRoster> rosters = ConcurrentHashMap.newKeySet();
    private final Map<Path, DirIdentity> found = new ConcurrentSkipListMap<>();
    private final Map<Path, DiskFault> faults = new ConcurrentSkipListMap<>();
    private final CompletableFuture<Void> foundMarked = new CompletableFuture<>();

    private OlderDirs(NodeConfig config) {
        this.config = config;
    }

    /**
     * Whether the node has data dirs, and none of them is marked. The first marked dir answers
     * that, so a disk that hangs delays no start.
     */
    public static boolean needMigration(NodeConfig config) {
        OlderDirs dirs = new OlderDirs(config);
        Scheduler.join(CompletableFuture.anyOf(dirs.visitAll(), dirs.foundMarked));
        return !dirs.found.isEmpty() && dirs.found.values().stream().allMatch(OlderDirs::isOlder);
    }

    static MirachException refusal(NodeConfig config) {
        // Its exit code makes the service wait between attempts.
        return new MirachException(
                        ErrorCode.INVALID_CONFIG,
                        "the data of node '%s' is below feature level %d; nothing was changed"
                                .formatted(config.name(), ClusterLevel.OLDEST_SERVING))
                .withRemedy(
                        "without downtime, install Mirach 0.6.0 first and run 'mirach cluster"
                                + " upgrade'; or stop all nodes and gateways, and run 'mirach node"
                                + " migrate --config FILE' on each node; see docs/upgrade.md");
    }

    /**
     * Marks the node's data dirs, and touches no empty folder. It may be killed and repeated.
     *
     * @param check gets the cluster's id and each other node of the kept map, before any change
     * @param tell gets a line about each data dir
     */
    public static void mark(NodeConfig config, PeerCheck check, Consumer<String> tell)
            throws IOException {
        OlderDirs dirs = new OlderDirs(config);
        Scheduler.join(dirs.visitAll());
        for (Map.Entry<Path, DiskFault> each : dirs.faults.entrySet()) {
            if (dirs.found.isEmpty() || each.getValue().isMistake()) {
                each.getValue().raise();
            }
            tell.accept(each.getKey() + " is left out. " + each.getValue().reason());
        }
        if (dirs.found.isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "no data of node '%s' is in %s"
                                    .formatted(config.name(), config.dataDirs()))
                    .withRemedy(
                            "mount its disks, and run this as root or as the node's user; a new"
                                    + " node needs no migration");
        }
        // A copy, since a disk that hung may answer late.
        Map<Path, DirIdentity> found = new TreeMap<>(dirs.found);
        NodeIdentity.requireTogether(found);
        dirs.markAll(found, check, tell);
    }

    /** Fails if another node rules out the migration. */
    public interface PeerCheck {
        void require(UUID clusterId, List<StorageNode> others);
    }

    private void markAll(Map<Path, DirIdentity> dirs, PeerCheck check, Consumer<String> tell)
            throws IOException {
        List<FileChannel> locks = new ArrayList<>();
        try {
            for (Path path : dirs.keySet()) {
                locks.add(lock(path));
                // The node may have changed it until it stopped.
                dirs.put(path, NodeDir.readIdentity(path, config.name()).orElseThrow());
            }
            if (dirs.values().stream().anyMatch(OlderDirs::isOlder)) {
                UUID clusterId = dirs.values().iterator().next().clusterId();
                check.require(clusterId, otherNodes(dirs.keySet(), clusterId));
            }
            for (Map.Entry<Path, DirIdentity> each : dirs.entrySet()) {
                Path path = each.getKey();
                int level = each.getValue().level();
                if (isOlder(each.getValue())) {
                    write(path, each.getValue());
                    tell.accept(path + " is migrated from level " + level);
                } else {
                    tell.accept(path + " is at level " + level + " already");
                }
            }
        } finally {
            for (FileChannel lock : locks) {
                lock.close();
            }
        }
    }

    private static boolean isOlder(DirIdentity dir) {
        return dir.level() < ClusterLevel.OLDEST_SERVING;
    }

    private List<StorageNode> otherNodes(Set<Path> dirs, UUID clusterId) {
        return dirs.stream()
                .flatMap(
                        dir ->
                                Stream.of(
                                        dir.resolve(MapCache.TOPOLOGY),
                                        dir.resolve(MapCache.WHOLE)))
                .flatMap(file -> MapCache.read(file, clusterId).stream())
                .max(Comparator.comparingLong(ClusterImage::version))
                .stream()
                .flatMap(image -> image.nodes().values().stream())
                .filter(node -> !node.name().equals(config.name()))
                .toList();
    }

    private static FileChannel lock(Path dir) throws IOException {
        if (Files.notExists(dir.resolve(NodeDir.LOCK_FILE))) {
            DurableFiles.rename(draft(dir, new byte[0]), dir.resolve(NodeDir.LOCK_FILE));
        }
        return NodeDir.lock(dir);
    }

    private static void write(Path dir, DirIdentity old) throws IOException {
        DirIdentity marked = old.raised(ClusterLevel.OLDEST_SERVING, NodeIdentity.VERSION);
        DurableFiles.rename(
                draft(dir, Json.mapper().writeValueAsBytes(marked)),
                dir.resolve(NodeDir.IDENTITY_FILE));
    }

    /** A synced file with the owner, group and mode of the dir's identity. */
    private static Path draft(Path dir, byte[] content) throws IOException {
        Path model = dir.resolve(NodeDir.IDENTITY_FILE);
        Path draft = dir.resolve(DRAFT);
        Files.copy(
                model,
                draft,
                StandardCopyOption.COPY_ATTRIBUTES,
                StandardCopyOption.REPLACE_EXISTING,
                NOFOLLOW_LINKS);
        if (!Files.getOwner(draft).equals(Files.getOwner(model))) {
            Files.delete(draft);
            throw new IOException(model + " belongs to another user");
        }
        Files.write(draft, content, StandardOpenOption.TRUNCATE_EXISTING, NOFOLLOW_LINKS);
        DurableFiles.sync(draft);
        return draft;
    }

    /** As {@link Disks#open} looks: the configuration's folders, then where missing dirs were. */
    private CompletableFuture<?> visitAll() {
        return visit(config.dataDirs().stream(), this::read)
                .thenCompose(
                        done -> {
                            if (rosters.isEmpty()) {
                                config.security().stateDir().ifPresent(this::readRoster);
                            }
                            return visit(
                                    missing().map(dir -> Path.of(dir.path())), this::readIfMissing);
                        });
    }

    private Stream<DirRoster.Entry> missing() {
        List<UUID> here = found.values().stream().map(DirIdentity::dirId).toList();
        return rosters.stream().max(Comparator.comparingLong(DirRoster::version)).stream()
                .flatMap(DirRoster::all)
                .filter(dir -> !dir.path().isEmpty() && !here.contains(dir.id()));
    }

    /** Side by side; a folder that hangs is left out. */
    private CompletableFuture<?> visit(Stream<Path> folders, Consumer<Path> reader) {
        List<CompletableFuture<?>> visits = new ArrayList<>();
        for (Path folder : folders.toList()) {
            visits.add(
                    Scheduler.completeOnTimeout(
                            CompletableFuture.runAsync(
                                    () -> reader.accept(folder), Disk.thread("mirach-level")),
                            null,
                            Disk.TICK.toMillis() * Disk.HUNG_TICKS,
                            TimeUnit.MILLISECONDS));
        }
        return CompletableFuture.allOf(visits.toArray(CompletableFuture[]::new));
    }

    /** Another disk may be mounted there by now. */
    private void readIfMissing(Path folder) {
        Optional<UUID> id = NodeDir.idAt(folder);
        if (missing().anyMatch(dir -> id.equals(Optional.of(dir.id())))) {
            read(folder);
        }
    }

    private void read(Path folder) {
        try {
            Optional<DirIdentity> identity = NodeDir.readIdentity(folder, config.name());
            if (identity.isPresent()) {
                readRoster(folder);
                found.put(folder, identity.get());
                if (!isOlder(identity.get())) {
                    foundMarked.complete(null);
                }
            }
        } catch (IOException | RuntimeException e) {
            faults.put(folder, new DiskFault("It cannot be read", e));
        }
    }

    private void readRoster(Path folder) {
        try {
            rosters.add(Disks.parse(Files.readAllBytes(folder.resolve(DirRoster.FILE))));
        } catch (IOException absentOrDamaged) {
            // Dirs below level 4 have none.
        }
    }
}
