package io.mirach.server.simulation;

import io.mirach.admin.ScrubRequest;
import io.mirach.raft.FileStores;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.FakeGroup;
import io.mirach.server.simulation.world.SimulatedDisk;
import io.mirach.server.simulation.world.World;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.failure.DamagedBlockException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The disks of one seed. It fills and damages them. */
final class Disks {
    // A leader remembers a follower's gate for 5 s, and its refusal may be long on its way.
    private static final long REMEMBERED_NANOS = 10 * World.SECOND;
    private static final long SCRUB_EVERY_NANOS = 20 * World.SECOND;

    private final SimulatedCluster cluster;
    private final World world;
    private final long totalBytes;
    private final Map<Path, SimulatedDisk> all = new LinkedHashMap<>();
    private long filledUntilNanos;
    private Optional<UUID> damaged = Optional.empty();
    private long nextScrubNanos;

    Disks(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.totalBytes = world.oneOf(SimulatedDisk.SIZES);
        FileStores.replace(this::holding);
    }

    private SimulatedDisk holding(Path path) {
        return all.containsKey(path) ? all.get(path) : holding(path.getParent());
    }

    Map<Path, SimulatedDisk> add(List<Path> dirs) {
        Map<Path, SimulatedDisk> added = new LinkedHashMap<>();
        dirs.forEach(dir -> added.put(dir, new SimulatedDisk(world, dir, totalBytes)));
        all.putAll(added);
        return added;
    }

    private Map<UUID, SimulatedDisk> withReplicas() {
        Map<UUID, SimulatedDisk> disks = new LinkedHashMap<>();
        for (SimulatedNode node : cluster.serving()) {
            node.disks().stream()
                    .filter(dir -> !replicasOn(dir).isEmpty())
                    .forEach(dir -> disks.put(dir, node.diskOf(dir)));
        }
        return disks;
    }

    private List<ReplicatedStateMachine<?>> replicasOn(UUID dir) {
        List<ReplicatedStateMachine<?>> found = new ArrayList<>();
        cluster.map().placementGroups().values().stream()
                .flatMap(group -> cluster.raft.group(group.raftGroupId()).stream())
                .map(group -> group.machines().get(dir))
                .filter(machine -> machine instanceof ChunkStateMachine each && !each.isMixed())
                .forEach(found::add);
        return found;
    }

    /** Another program leaves little for the guests to fill, or takes most of the reserve too. */
    void fillSome() {
        List<SimulatedDisk> disks = List.copyOf(withReplicas().values());
        for (int left = disks.isEmpty() ? 0 : world.random().nextInt(1, 3); left > 0; left--) {
            SimulatedDisk disk = world.oneOf(disks);
            disk.fill(
                    world.chance(0.4)
                            ? disk.reserveBytes() / 8 * 3
                            : disk.reserveBytes() + world.random().nextLong(256 << 10));
            filledUntilNanos = World.FOREVER;
        }
    }

    void freeAll() {
        all.values().forEach(SimulatedDisk::free);
        filledUntilNanos = Math.min(filledUntilNanos, world.now() + REMEMBERED_NANOS);
    }

    boolean wereFilledSince(long nanos) {
        return nanos < filledUntilNanos;
    }

    /** Flips a bit in each segment of one running disk. */
    void damageBlocks() {
        Map<UUID, SimulatedDisk> disks = withReplicas();
        if (disks.isEmpty()) {
            return;
        }
        UUID dir = world.oneOf(List.copyOf(disks.keySet()));
        world.trace("damages blocks on " + dir);
        damaged = Optional.of(dir);
        for (Path segment : disks.get(dir).keptSegments()) {
            try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
                if (file.length() > 0) {
                    long at = world.random().nextLong(file.length());
                    file.seek(at);
                    int before = file.read();
                    file.seek(at);
                    file.write(before ^ 4);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** The node restarts, and finds RocksDB's tables of that group damaged. */
    void damageRecords(SimulatedNode node, FakeGroup group) {
        node.crash();
        for (UUID dir : node.disks()) {
            world.trace("damages records of " + group.id + " on " + dir);
            try {
                StoreTampering.damageRecords(node.diskOf(dir).storePath(), group.id);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        node.start();
    }

    boolean haveDamage() {
        try {
            damaged.map(this::replicasOn)
                    .orElse(List.of())
                    .forEach(machine -> Rest.content(world, machine));
            return false;
        } catch (DamagedBlockException e) {
            return true;
        }
    }

    /** The next scheduled scrub is a week away. */
    void scrubIfDamaged() {
        if (world.now() >= nextScrubNanos && haveDamage()) {
            nextScrubNanos = world.now() + SCRUB_EVERY_NANOS;
            cluster.order("scrub", api -> api.scrubs().scrub(new ScrubRequest(List.of())));
        }
    }

    /** A crash could undo them, and the next loss would then take the last intact copy. */
    void checkpointRepairs() {
        damaged.map(this::replicasOn).orElse(List.of()).forEach(ReplicatedStateMachine::checkpoint);
        damaged = Optional.empty();
    }
}
