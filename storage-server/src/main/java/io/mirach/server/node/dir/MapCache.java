package io.mirach.server.node.dir;

import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.os.AtomicFile;
import io.mirach.protocol.Json;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.map.ClusterMap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the newest cluster map in each data dir, so that a node that starts knows the others and
 * its groups before it has heard from anyone. Only a hint: not synced, and left out if it cannot be
 * read.
 */
public final class MapCache {
    private static final Logger LOG = LoggerFactory.getLogger(MapCache.class);

    // Only read: the first two releases kept this instead of the topology.
    public static final String WHOLE = "cluster-map.json";
    public static final String TOPOLOGY = "topology.json";
    private static final long WRITE_PAUSE_MS = 500;

    private final NodeIdentity identity;
    private final ScheduledExecutorService thread;
    private final AtomicReference<ClusterImage> unwritten = new AtomicReference<>();
    // Not in the tasks: they pile up before a disk that hangs.
    private volatile byte @Nullable [] content;

    private MapCache(NodeIdentity identity, ScheduledExecutorService thread) {
        this.identity = identity;
        this.thread = thread;
    }

    /** The map that a node begins with. Newer ones are kept from now on. */
    public static ClusterMap open(
            NodeIdentity identity,
            ScheduledExecutorService diskThread,
            ScheduledExecutorService mapThread) {
        MapCache cache = new MapCache(identity, diskThread);
        Optional<ClusterImage> kept = newest(identity, TOPOLOGY);
        if (kept.isPresent()) {
            delete(identity, WHOLE);
        }
        ClusterMap map =
                new ClusterMap(
                        newest(identity, WHOLE).orElseGet(identity::bootstrapImage), mapThread);
        kept.ifPresent(map::publishTopology);
        map.onTopology(image -> cache.keep(image.topology()));
        return map;
    }

    /** What a stopped node has kept may have a higher version than the map that counts. */
    public static void forget(NodeIdentity identity) {
        delete(identity, WHOLE);
        delete(identity, TOPOLOGY);
    }

    /** A node as the kept map has it. Blocks. */
    static Optional<StorageNode> keptNode(NodeIdentity identity, String node) {
        return kept(identity).map(image -> image.nodes().get(node));
    }

    /** The nodes that a member knows of before it serves. Blocks. */
    public static ClusterImage lastKnown(NodeIdentity identity) {
        return kept(identity).orElseGet(identity::bootstrapImage);
    }

    private static Optional<ClusterImage> kept(NodeIdentity identity) {
        return newest(identity, TOPOLOGY).or(() -> newest(identity, WHOLE));
    }

    private static Optional<ClusterImage> newest(NodeIdentity identity, String name) {
        UUID clusterId = identity.clusterId().orElseThrow();
        List<ClusterImage> kept = new CopyOnWriteArrayList<>();
        Disks.awaitEach(
                identity.disks().sound(),
                disk ->
                        disk.run(
                                () ->
                                        read(disk.path().resolve(name), clusterId)
                                                .ifPresent(kept::add)));
        UUID metaGroupId = identity.membership().orElseThrow().metaGroupId();
        return kept.stream()
                .filter(image -> image.metaGroupId().equals(metaGroupId))
                .max(Comparator.comparingLong(ClusterImage::version));
    }

    private static void delete(NodeIdentity identity, String name) {
        Disks.awaitEach(
                identity.disks().sound(),
                disk -> disk.run(() -> delete(disk.path().resolve(name))));
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("cannot delete {}: {}", file, e.toString());
        }
    }

    static Optional<ClusterImage> read(Path file, UUID clusterId) {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        try {
            ClusterImage image =
                    Json.mapper().readValue(Files.readAllBytes(file), ClusterImage.class);
            return Optional.ofNullable(image).filter(i -> i.clusterId().equals(clusterId));
        } catch (IOException | RuntimeException e) {
            LOG.warn("{} cannot be read and is left out: {}", file, e.getMessage());
            return Optional.empty();
        }
    }

    /** Writes soon; of maps that follow each other quickly only the last. */
    private void keep(ClusterImage image) {
        if (image.version() > 0 && unwritten.getAndSet(image) == null) {
            Scheduler.scheduleUnlessStopped(
                    thread, this::writeAll, WRITE_PAUSE_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void writeAll() {
        try {
            content = Json.mapper().writeValueAsBytes(unwritten.getAndSet(null));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (Disk disk : identity.disks().sound()) {
            disk.use("The map cannot be kept", dir -> write(dir.path().resolve(TOPOLOGY)));
        }
    }

    private void write(Path file) {
        try {
            AtomicFile.replace(file, Objects.requireNonNull(content));
        } catch (IOException e) {
            LOG.warn("cannot keep the cluster map in {}: {}", file, e.toString());
        }
    }
}
