package io.mirach.server.node;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.Json;
import io.mirach.server.cluster.ClusterMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the newest cluster map on disk, so that a node that starts knows the others and its groups
 * before it has heard from anyone. Only a hint: not synced, and left out if it cannot be read.
 */
final class MapCache {
    private static final Logger LOG = LoggerFactory.getLogger(MapCache.class);

    private static final String WHOLE = "cluster-map.json";
    private static final String TOPOLOGY = "topology.json";
    private static final long WRITE_PAUSE_MS = 500;

    private final Path file;
    private final ScheduledExecutorService thread;
    private final AtomicReference<ClusterImage> unwritten = new AtomicReference<>();

    /**
     * @param thread where the file is written; may block on the disk
     */
    private MapCache(Path file, ScheduledExecutorService thread) {
        this.file = file;
        this.thread = thread;
    }

    /** The map that a node begins with. Newer ones are kept from now on. */
    static ClusterMap open(NodeIdentity identity, MemberThreads threads) {
        UUID clusterId = identity.membership().orElseThrow().clusterId();
        // Two names: older releases would take a topology for a map without volumes.
        MapCache whole = new MapCache(identity.firstDir().path().resolve(WHOLE), threads.node);
        MapCache topology =
                new MapCache(identity.firstDir().path().resolve(TOPOLOGY), threads.node);
        Optional<ClusterImage> kept = topology.read(clusterId);
        if (kept.isPresent() && identity.level() >= ClusterLevel.MAP_IN_PARTS) {
            delete(whole.file);
        }
        ClusterMap map =
                new ClusterMap(
                        whole.read(clusterId).orElseGet(identity::bootstrapImage), threads.map);
        kept.ifPresent(map::publishTopology);
        map.onTopology(image -> topology.keep(image.topology()));
        map.onImage(
                image -> {
                    if (identity.level() < ClusterLevel.MAP_IN_PARTS) {
                        whole.keep(image);
                    }
                });
        return map;
    }

    /** What a stopped node has kept may have a higher version than the map that counts. */
    static void forget(NodeIdentity identity) {
        delete(identity.firstDir().path().resolve(WHOLE));
        delete(identity.firstDir().path().resolve(TOPOLOGY));
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("cannot delete {}: {}", file, e.toString());
        }
    }

    private Optional<ClusterImage> read(UUID clusterId) {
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
            try {
                thread.schedule(this::write, WRITE_PAUSE_MS, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException stopping) {
                LOG.debug("map version {} comes at the end", image.version());
            }
        }
    }

    private void write() {
        ClusterImage image = unwritten.getAndSet(null);
        try {
            Path fresh = file.resolveSibling(file.getFileName() + ".new");
            Files.write(fresh, Json.mapper().writeValueAsBytes(image));
            Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            LOG.warn("cannot keep the cluster map in {}: {}", file, e.toString());
        }
    }
}
