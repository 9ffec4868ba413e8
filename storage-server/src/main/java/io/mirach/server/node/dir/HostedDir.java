package io.mirach.server.node.dir;

import io.mirach.model.ClusterLevel;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.BackfillListener;
import io.mirach.raft.CommandTimes;
import io.mirach.raft.FileStores;
import io.mirach.raft.LogPosition;
import io.mirach.raft.PeerConnections;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.StateDamagedException;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.DigestOrder;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.Backfills;
import io.mirach.server.maintenance.Digests;
import io.mirach.server.maintenance.NodeRepairs;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.MetaStore;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.space.Claim;
import io.mirach.server.store.space.Room;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One data dir at work: its stores, its Raft host and the state machines between. Thread-safe. */
public final class HostedDir implements Backfills.Dir, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HostedDir.class);

    /** What all data dirs of a node share. */
    public record Surroundings(
            NodeConfig config,
            StoreMemory memory,
            MetadataStateMachine.Listener metaListener,
            NodeRepairs repairs,
            ReadLease.Channel leaseChannel,
            RaftHost.FailureListener failureListener,
            Backfills backfills,
            Digests digests,
            Function<String, CommandTimes> timesOfDir,
            PeerConnections peers,
            RaftHost.Factory raft) {}

    private final Disk disk;
    // Each is this dir's own, since it waits for the disk.
    private final Executor deleting = Disk.thread("mirach-drop");
    private final Executor looking = Disk.thread("mirach-replicas");
    private final BoundedLook<List<NodeHeartbeat.ReplicaReport>> reports =
            new BoundedLook<>(looking, List.of());
    private final Path path;
    private final Path raftPath;
    private final FileStore fileStore;
    private final UUID id;
    private final UUID metaGroupId;
    private final IntSupplier level;
    private final ChunkStores stores;
    private final Surroundings around;
    private final CommandTimes times;
    private final Map<UUID, ReplicatedStateMachine<?>> machines = new ConcurrentHashMap<>();
    private final RaftHost host;
    private final DiskTime diskTime;
    private final Optional<String> outvotedAtStart;
    private volatile boolean mergesFit;
    private volatile CompletableFuture<Void> jobsCancelled =
            CompletableFuture.completedFuture(null);

    private HostedDir(Disk disk, String raftAddress, Surroundings around) throws IOException {
        this.disk = disk;
        NodeDir dir = disk.dir().orElseThrow();
        DirIdentity identity = dir.identity().orElseThrow();
        this.path = dir.path();
        this.raftPath = dir.raftPath();
        this.id = identity.dirId();
        this.metaGroupId = identity.metaGroupId();
        this.around = around;
        this.times = around.timesOfDir().apply(path.toString());
        this.fileStore = FileStores.of(path);
        long capacityBytes = fileStore.getTotalSpace();
        this.stores = ChunkStores.open(dir.storePath(), around.memory(), disk::fail);
        this.level = () -> dir.identity().orElse(identity).level();
        DiskShares shares =
                new DiskShares(
                        stores.freeSpace(),
                        capacityBytes,
                        machines.keySet(),
                        metaGroupId,
                        around.config().replication().logBytes());
        stores.limitJournals(shares::journalBytes);
        this.diskTime = new DiskTime(Scheduler::nanoTime);
        try {
            this.host =
                    around.raft()
                            .start(
                                    raftConfig(dir, raftAddress, around, shares),
                                    new Machines(),
                                    around.leaseChannel(),
                                    disk::fail,
                                    new BackfillListener() {
                                        @Override
                                        public void replicaNeedsBackfill(
                                                UUID groupId, LogPosition firstAvailable) {
                                            around.backfills()
                                                    .needed(
                                                            HostedDir.this,
                                                            groupId,
                                                            firstAvailable);
                                        }
                                    });
        } catch (IOException | RuntimeException e) {
            stores.abandon(e);
            stores.close();
            throw e;
        }
        // The mount point of a disk that was pulled must stay empty, and so must its successor.
        host.keepCounters(
                () ->
                        level.getAsInt() >= ClusterLevel.SAFE_DEFAULTS
                                && NodeDir.idAt(path).equals(Optional.of(id)));
        // One that was opened is outvoted after the start, however soon.
        this.outvotedAtStart =
                outvotedMap()
                        .filter(
                                why ->
                                        !machines.containsKey(metaGroupId)
                                                || !host.lostGroups().containsKey(metaGroupId));
        try {
            dropLeftovers();
        } catch (RuntimeException e) {
            abandon(e);
            close();
            throw e;
        }
        around.backfills().watch(this);
        stores.freeSpace().whileShort(this::shortenLogs);
        stores.freeSpace().whileShort(this::judgeMerges);
    }

    private void judgeMerges() {
        boolean fit = isSpaceLow();
        try {
            for (ReplicatedStateMachine<?> each : machines.values()) {
                fit &=
                        !(each instanceof ChunkStateMachine chunks)
                                || chunks.store().hasSpaceToMerge();
            }
        } catch (StoreException closing) {
            fit = false;
        }
        mergesFit = fit;
    }

    private void shortenLogs() {
        // That takes checkpoints, whose flushes must fit.
        if (stores.freeSpace().grant(Claim.BULK, 0)) {
            host.shortenLogs();
        }
    }

    /** Opens everything that lies in the dir. Blocks. */
    static HostedDir start(Disk disk, String raftAddress, Surroundings around) throws IOException {
        return new HostedDir(disk, raftAddress, around);
    }

    private static RaftHostConfig raftConfig(
            NodeDir dir, String raftAddress, Surroundings around, DiskShares shares) {
        NodeConfig config = around.config();
        UUID peer = dir.identity().orElseThrow().dirId();
        RaftHostConfig defaults = RaftHostConfig.defaults(peer, dir.raftPath(), raftAddress);
        long retentionBytes =
                config.replication().logBytes() > 0
                        ? config.replication().logBytes()
                        : defaults.logRetentionBytes();
        return new RaftHostConfig(
                peer,
                defaults.storageDir(),
                raftAddress,
                defaults.electionTimeoutMin(),
                defaults.electionTimeoutMax(),
                defaults.readLease(),
                defaults.readLeaseInterval(),
                defaults.maxEntryBytes(),
                defaults.maxEntriesInFlight(),
                config.replication().queueBytes(),
                // The log is purged with a checkpoint: it should not outgrow what is kept by much.
                Math.min(defaults.checkpointBytes(), retentionBytes),
                retentionBytes,
                around.peers(),
                defaults.memory(),
                shares);
    }

    private final class Machines implements RaftHost.StateMachines {
        @Override
        public ReplicatedStateMachine<?> open(UUID groupId) {
            return MetaGeneration.isMeta(groupId, metaGroupId) && !groupId.equals(metaGroupId)
                    ? MetaSuccession.openOther(stores, groupId, metaGroupId)
                    : HostedDir.this.open(groupId);
        }

        @Override
        public void handOver(UUID from, UUID to) {
            if (MetaGeneration.isMeta(from, metaGroupId)) {
                MetaSuccession.handOver(path, stores, from, to);
            } else {
                stores.handOver(from, to);
            }
            machines.remove(from);
        }

        /** Only blocks are what clients wait for. */
        @Override
        public CommandTimes times(UUID groupId) {
            return groupId.equals(metaGroupId) ? CommandTimes.NONE : times;
        }
    }

    private synchronized ReplicatedStateMachine<?> open(UUID groupId) {
        try {
            ReplicatedStateMachine<?> machine =
                    groupId.equals(metaGroupId)
                            ? openMeta()
                            : new ChunkStateMachine(
                                    groupId, stores, around.repairs().of(id), this::digestOrdered);
            machines.put(groupId, machine);
            return machine;
        } catch (StoreException e) {
            if (!e.isUnreadable()) {
                throw e;
            }
            // A store that does not open has no watcher yet.
            around.repairs().of(id).recordsDamaged(groupId, e.getMessage());
            throw new StateDamagedException("its records cannot be read", e);
        }
    }

    private MetadataStateMachine openMeta() {
        MetaStore store = stores.metaStore(metaGroupId);
        try {
            store.whenUnreadable(why -> around.repairs().of(id).recordsDamaged(metaGroupId, why));
            return new MetadataStateMachine(store, around.metaListener());
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    private void digestOrdered(UUID groupId, DigestOrder order, Supplier<StateExport> state) {
        if (order.concerns(id)) {
            var space = stores.freeSpace();
            around.digests()
                    .begin(id, groupId, order, state.get(), space::gate, space.totalBytes());
        }
    }

    public UUID id() {
        return id;
    }

    boolean hasOutvotedMap() {
        Optional<String> now = outvotedMap();
        return now.isPresent() && !now.equals(outvotedAtStart);
    }

    private Optional<String> outvotedMap() {
        return Optional.ofNullable(host.outvotedGroups().get(metaGroupId));
    }

    Executor deleting() {
        return deleting;
    }

    /** For {@link ReplicatedLog#status}, which lists files. */
    Executor looking() {
        return looking;
    }

    BoundedLook<List<NodeHeartbeat.ReplicaReport>> reports() {
        return reports;
    }

    public Path path() {
        return path;
    }

    @Override
    public RaftHost host() {
        return host;
    }

    @Override
    public Duration diskTime() {
        // A new replica of the meta group loads classes for seconds, whatever the disk does.
        return diskTime.of(host.syncTime(), host.applyTime(metaGroupId));
    }

    /** What the meta leader is told: low only while writes are refused. Never blocks. */
    Room room() {
        if (gate().isFull()) {
            return Room.LOW;
        }
        return stores.room() == Room.AMPLE ? Room.AMPLE : Room.SCARCE;
    }

    /** What its leaders are told; never blocks. */
    WriteGate gate() {
        WriteGate gate = stores.freeSpace().gate();
        return gate.isFull() && mergesFit ? WriteGate.MERGES_ONLY : gate;
    }

    // ---- Backfills.Dir ----

    @Override
    public long freeBytes() {
        try {
            return fileStore.getUsableSpace();
        } catch (IOException gone) {
            return 0;
        }
    }

    @Override
    public UUID dataDir() {
        return id;
    }

    @Override
    public ChunkStores stores() {
        return stores;
    }

    @Override
    public Optional<MetadataStateMachine> metaGroup(UUID raftGroupId) {
        return Optional.ofNullable(machines.get(raftGroupId))
                .filter(MetadataStateMachine.class::isInstance)
                .map(MetadataStateMachine.class::cast);
    }

    private boolean isSpaceLow() {
        return stores.room() == Room.LOW;
    }

    @Override
    public Optional<ChunkStateMachine> chunkMachine(UUID groupId) {
        return Optional.ofNullable(machines.get(groupId))
                .filter(ChunkStateMachine.class::isInstance)
                .map(ChunkStateMachine.class::cast);
    }

    /**
     * Deletes what is stored of a group whose Raft side is gone already. Blocks. Fails if the group
     * has come back meanwhile.
     */
    synchronized void drop(UUID groupId) {
        stores.drop(groupId);
        machines.remove(groupId);
    }

    /** What a process left that died between the two sides of a removal. */
    private void dropLeftovers() {
        Set<UUID> stored = new HashSet<>(stores.chunkGroups());
        stored.addAll(stores.metaGroups());
        for (UUID group : stored) {
            boolean here =
                    Files.exists(raftPath.resolve(group.toString()))
                            || host.groups().contains(group)
                            || host.lostGroups().containsKey(group);
            if (!here) {
                LOG.info("deleting what is left of group {}, which was removed from {}", group, id);
                drop(group);
            }
        }
    }

    /** The disk has failed: nothing is answered or stored from now on. Never blocks. */
    void abandon(Throwable cause) {
        host.abandon(cause);
        stores.abandon(cause);
        jobsCancelled = disk.whenResponsive(stores::cancelJobs);
    }

    /** Ends what the node does for this dir, before it is closed. Never blocks. */
    void release() {
        around.digests().release(id);
        around.repairs().drop(id);
        around.backfills().release(this);
    }

    /** Blocks as long as the disk hangs. */
    @Override
    public void close() {
        try {
            host.close();
        } finally {
            Scheduler.join(jobsCancelled);
            stores.close();
        }
    }
}
