package io.mirach.server.node.dir;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.chunk.ChunkReply;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.LayerReaper;
import io.mirach.server.chunk.service.LiveBytes;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.NodeRepairs;
import io.mirach.server.maintenance.Repairs;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.probation.OwnDir;
import io.mirach.server.probation.Rank;
import io.mirach.server.probation.Ranks;
import io.mirach.server.store.ChunkStores;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All Raft groups that this node's serving data dirs hold. Thread-safe. */
public final class HostedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);

    private final UUID metaGroupId;
    private final Map<UUID, HostedDir> dirs = new ConcurrentHashMap<>();
    private final Map<UUID, ProbedDisk> probed = new ConcurrentHashMap<>();
    private final ChunkService chunks;
    private final NodeRepairs repairs;
    private final LayerReaper reaper;
    private final LiveBytes live;
    // Which Raft group is which, as far as this node knows. Guarded by this.
    private final ServedByMap servedByMap = new ServedByMap();
    // Guarded by this.
    private Optional<ClusterImage> map = Optional.empty();
    private Optional<ClusterImage> addresses = Optional.empty();
    private Ranks ranks = Ranks.ALL_SOUND;

    public HostedGroups(
            UUID metaGroupId,
            ChunkService chunks,
            NodeRepairs repairs,
            LayerReaper reaper,
            LiveBytes live) {
        this.metaGroupId = metaGroupId;
        this.chunks = chunks;
        this.repairs = repairs;
        this.reaper = reaper;
        this.live = live;
    }

    /** A data dir begins to serve. */
    synchronized void add(HostedDir dir) {
        dirs.put(dir.id(), dir);
        probed.put(dir.id(), new ProbedDisk(dir, this, () -> chunks.traffic(dir.id())));
        addresses.ifPresent(this::reach);
        serveWhatMayBe();
    }

    /** A data dir gets no more requests. */
    synchronized void withdraw(HostedDir dir) {
        dirs.remove(dir.id());
        probed.remove(dir.id());
        chunks.stopIf((dataDir, id, machine) -> dataDir.equals(dir.id()));
    }

    /** This node's replica of the meta group; of two, the one that leads. */
    public Optional<ReplicatedLog<MetaReply>> metaLog() {
        return dirs.values().stream()
                .flatMap(dir -> dir.host().<MetaReply>log(metaGroupId).stream())
                .reduce((one, other) -> other.leads() ? other : one);
    }

    /** The read leases of a data dir of this node. */
    public Optional<ReadLease> readLease(UUID dataDir) {
        return Optional.ofNullable(dirs.get(dataDir)).map(dir -> dir.host().readLease());
    }

    /** Where the other data dirs of the cluster are. */
    public synchronized void reach(ClusterImage image) {
        addresses = Optional.of(image);
        for (StorageNode node : image.nodes().values()) {
            for (DataDir dir : node.dataDirs()) {
                Peer peer = new Peer(dir.id(), dir.raftAddress());
                dirs.values().forEach(own -> own.host().reach(peer));
            }
        }
    }

    /** What a data dir tells its leaders; open if this node does not have it. Never blocks. */
    public WriteGate gate(UUID dataDir) {
        HostedDir dir = dirs.get(dataDir);
        return dir == null ? WriteGate.OPEN : dir.gate();
    }

    /**
     * Every replica here, for heartbeats and metrics. Those of a dir that hangs are as last seen.
     */
    public List<NodeHeartbeat.ReplicaReport> reports() {
        List<CompletableFuture<List<NodeHeartbeat.ReplicaReport>>> asked =
                dirs.values().stream().map(this::lookAt).toList();
        return asked.stream().flatMap(answer -> Scheduler.join(answer).stream()).toList();
    }

    CompletableFuture<List<NodeHeartbeat.ReplicaReport>> lookAt(HostedDir dir) {
        return dir.reports().at(() -> reports(dir));
    }

    private List<NodeHeartbeat.ReplicaReport> reports(HostedDir dir) {
        List<NodeHeartbeat.ReplicaReport> reports = new ArrayList<>();
        for (UUID group : dir.host().groups()) {
            dir.host()
                    .log(group)
                    .ifPresent(
                            log ->
                                    reports.add(
                                            NodeHeartbeat.ReplicaReport.of(dir.id(), log.status())
                                                    .with(repairs.of(dir.id()).damageOf(group))
                                                    .withLastEntry(log.lastEntry())
                                                    .withLive(live.of(group))
                                                    .withUnmerged(
                                                            log.leads()
                                                                    ? reaper.waitingBytes(group)
                                                                    : 0)));
        }
        dir.host()
                .lostGroups()
                .forEach(
                        (group, because) ->
                                reports.add(
                                        NodeHeartbeat.ReplicaReport.lost(dir.id(), group, because)
                                                .withSalvage(dir.host().salvage(group))
                                                .with(damageOfLost(dir, group, because))));
        return reports;
    }

    /**
     * The state of an outvoted replica is of another history: the next one must not begin with it.
     */
    private NodeHeartbeat.Damage damageOfLost(HostedDir dir, UUID group, String because) {
        NodeHeartbeat.Damage damage = repairs.of(dir.id()).damageOf(group);
        return dir.host().outvotedGroups().containsKey(group)
                ? damage.beyondRepair(because)
                : damage;
    }

    /** See {@link RaftHost#outvotedGroups}. */
    public List<NodeHeartbeat.Outvoted> outvoted() {
        List<NodeHeartbeat.Outvoted> all = new ArrayList<>();
        for (HostedDir dir : dirs.values()) {
            dir.host()
                    .outvotedGroups()
                    .forEach(
                            (group, why) ->
                                    all.add(new NodeHeartbeat.Outvoted(dir.id(), group, why)));
        }
        return all;
    }

    /** Whether the replica of the meta group was outvoted since this node started. */
    public boolean hasOutvotedMap() {
        return dirs.values().stream().anyMatch(HostedDir::hasOutvotedMap);
    }

    public CompletableFuture<Void> discardOutvoted(NodeHeartbeat.Outvoted replica) {
        return dir(replica.dataDir()).host().discardOutvoted(replica.raftGroupId());
    }

    /** The replica of a placement group here, to be repaired or to repair others. */
    public Optional<Repairs.Held> repairable(UUID dataDir, UUID raftGroupId) {
        HostedDir dir = dirs.get(dataDir);
        if (dir != null) {
            Optional<ReplicatedLog<ChunkReply>> log = dir.host().log(raftGroupId);
            Optional<ChunkStateMachine> machine = dir.chunkMachine(raftGroupId);
            if (log.isPresent() && machine.isPresent()) {
                return Optional.of(new Repairs.Held(dir.id(), machine.get(), log.get()));
            }
        }
        return Optional.empty();
    }

    /** How far a replica here is. */
    public OptionalLong appliedIndex(UUID dataDir, UUID raftGroupId) {
        // Not what its state says: that is further before the digest has begun that an entry
        // orders.
        return Optional.ofNullable(dirs.get(dataDir))
                .flatMap(dir -> dir.host().log(raftGroupId))
                .map(log -> OptionalLong.of(log.applied().index()))
                .orElse(OptionalLong.empty());
    }

    /**
     * Creates a replica of a new placement group on one of this node's dirs. Idempotent. CONFLICT
     * if the group was created long ago, and the replica is not here.
     */
    public CompletableFuture<Void> create(
            UUID dataDir, PlacementGroupId id, RaftGroupMembers members) {
        UUID raftGroupId = members.groupId();
        boolean mayBeCreated;
        synchronized (this) {
            mayBeCreated = servedByMap.mayBeCreated(id, raftGroupId);
        }
        if (!mayBeCreated && dir(dataDir).host().log(raftGroupId).isEmpty()) {
            throw new MirachException(
                    ErrorCode.CONFLICT,
                    "the request to create "
                            + id
                            + " as Raft group "
                            + raftGroupId
                            + " is too late");
        }
        return create(dataDir, members);
    }

    /** Creates a replica on one of this node's dirs. Idempotent. */
    public CompletableFuture<Void> create(UUID dataDir, RaftGroupMembers members) {
        return dir(dataDir).host().createGroup(members);
    }

    /** Creates a replica of a group that others have, to follow without a vote. Idempotent. */
    public CompletableFuture<Void> createLearner(
            UUID dataDir, RaftGroupMembers voters, Peer self, LogPosition without) {
        return dir(dataDir).host().createLearner(voters, self, without);
    }

    /**
     * Has one of this node's dirs go on from its replica of a group as the only member of another;
     * see {@link RaftHost#succeed}.
     */
    public CompletableFuture<Void> succeed(
            PlacementGroupId id, UUID replaced, UUID raftGroupId, Peer self) {
        HostedDir dir = dir(self.id());
        // Whatever comes of it: the map says that this one is not served any more.
        stopServing(id, dir.chunkMachine(replaced));
        return dir.host()
                .succeed(replaced, raftGroupId, self)
                .thenRun(() -> repairs.of(dir.id()).forget(replaced));
    }

    /** Changes the members of a group that one of this node's dirs leads. */
    public CompletableFuture<LogPosition> changeMembers(
            UUID dataDir,
            UUID raftGroupId,
            Set<UUID> expectedVoters,
            List<Peer> voters,
            List<Peer> learners) {
        ReplicatedLog<?> log = log(dataDir, raftGroupId);
        return CompletableFuture.runAsync(
                        () -> requireMembers(log.status(), voters), dir(dataDir).looking())
                .thenCompose(checked -> log.changeMembers(expectedVoters, voters, learners));
    }

    /**
     * A promotion that comes after its move was cancelled would leave a voter that the map does not
     * know, perhaps beside another on the same node.
     */
    private static void requireMembers(ReplicaStatus status, List<Peer> voters) {
        Members members = status.members();
        for (Peer voter : voters) {
            if (status.role() == ReplicaStatus.Role.LEADER
                    && !members.voters().contains(voter.id())
                    && !members.learners().contains(voter.id())) {
                throw new MirachException(
                        ErrorCode.CONFLICT,
                        "data dir " + voter.id() + " is no learner, and gets no vote");
            }
        }
    }

    /** Offers what the map says of the groups here to block requests, and nothing else. */
    public synchronized void serve(ClusterImage image) {
        map = Optional.of(image);
        if (servedByMap.learned(image)) {
            serveWhatMayBe();
        }
    }

    /** Empty while the map here may be from before this process started. */
    synchronized Optional<ClusterImage> currentMap() {
        return map.filter(image -> image.version() > 0 && !servedByMap.awaitsMap());
    }

    /** Whether nothing is served, since the map here may be too old. */
    public synchronized boolean awaitsMap() {
        return servedByMap.awaitsMap();
    }

    /** The meta leader says which map there was, at least, since this process started. */
    public synchronized void confirmed(long mapVersion) {
        if (servedByMap.confirmed(mapVersion)) {
            serveWhatMayBe();
        }
    }

    /** The meta leader says which level is in force. */
    public void atLevel(int level) {
        if (level >= ClusterLevel.PERMITS) {
            dirs.values().forEach(dir -> dir.host().readLease().noLeasesHold());
            chunks.givePermits();
        }
    }

    private void serveWhatMayBe() {
        chunks.stopIf(
                (dataDir, id, machine) -> {
                    boolean replaced = servedByMap.isReplaced(id, machine.groupId());
                    if (replaced) {
                        LOG.warn("{} is another Raft group now: not served from here", id);
                    }
                    return replaced;
                });
        for (PlacementGroup group : servedByMap.groups()) {
            for (Replica replica : group.replicaSet().holders()) {
                HostedDir dir = dirs.get(replica.dataDir());
                if (dir != null) {
                    serve(dir, group.id(), group.raftGroupId());
                    judge(dir, group);
                }
            }
        }
    }

    /**
     * A replica that is unproven, or on probation, is the last choice to lead, and none to read
     * from.
     */
    private void judge(HostedDir dir, PlacementGroup group) {
        boolean unproven = Proofs.of(group).unproven(dir.id());
        Rank rank = ranks.of(dir.id(), Optional.of(group.id()));
        dir.host()
                .standLast(
                        group.raftGroupId(),
                        unproven ? Rank.UNREACHABLE.headStart() : rank.headStart());
        chunks.answerAsFollower(dir.id(), group.id(), !unproven && rank == Rank.SOUND);
    }

    /** A data dir's replicas stand last in elections while it is on probation. */
    synchronized void rank(HostedDir dir, Ranks now) {
        ranks = now;
        dir.host().standLast(metaGroupId, now.of(dir.id(), Optional.empty()).headStart());
        map.ifPresent(
                image -> image.placementGroups().values().forEach(group -> judge(dir, group)));
    }

    /** The data dirs that serve, each the same object until it is opened again. */
    public List<? extends OwnDir> probedDirs() {
        return List.copyOf(probed.values());
    }

    public synchronized void serve(UUID dataDir, PlacementGroupId id, UUID raftGroupId) {
        serve(dir(dataDir), id, raftGroupId);
    }

    private void serve(HostedDir dir, PlacementGroupId id, UUID raftGroupId) {
        if (servedByMap.isReplaced(id, raftGroupId)) {
            return; // An order from before its recovery, or one that this node's map is behind.
        }
        Optional<ReplicatedLog<ChunkReply>> log = dir.host().log(raftGroupId);
        Optional<ChunkStateMachine> machine = dir.chunkMachine(raftGroupId);
        if (log.isPresent()
                && machine.isPresent()
                && chunks.serve(dir.id(), id, log.get(), machine.get())) {
            LOG.info("serving {} from data dir {}", id, dir.id());
            map.map(image -> image.placementGroups().get(id))
                    .filter(group -> group.raftGroupId().equals(raftGroupId))
                    .ifPresent(group -> judge(dir, group));
        }
    }

    /**
     * Deletes a replica; see {@link RaftHost#removeGroup}.
     *
     * @param id empty for the meta group, and for one that the map does not know
     */
    public CompletableFuture<Void> remove(
            UUID dataDir, Optional<PlacementGroupId> id, UUID raftGroupId, long configuration) {
        if (id.isEmpty() ? isPlacementGroup(raftGroupId) : raftGroupId.equals(metaGroupId)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, raftGroupId + " is not the group of that name");
        }
        HostedDir dir = dir(dataDir);
        id.ifPresent(group -> stopServing(group, dir.chunkMachine(raftGroupId)));
        return dir.host()
                .removeGroup(raftGroupId, configuration)
                .whenComplete(
                        (removed, refused) -> {
                            if (refused != null) {
                                id.ifPresent(group -> serve(dataDir, group, raftGroupId));
                            }
                        })
                .thenRunAsync(
                        () -> {
                            repairs.of(dir.id()).forget(raftGroupId);
                            dir.drop(raftGroupId);
                        },
                        dir.deleting());
    }

    /** Another data dir of this node may serve the group by now. */
    private synchronized void stopServing(
            PlacementGroupId group, Optional<ChunkStateMachine> machine) {
        machine.ifPresent(
                ended ->
                        chunks.stopIf(
                                (dataDir, id, served) -> id.equals(group) && served == ended));
    }

    private synchronized boolean isPlacementGroup(UUID raftGroupId) {
        return servedByMap.groups().stream()
                .anyMatch(group -> group.raftGroupId().equals(raftGroupId));
    }

    public CompletableFuture<Void> transfer(UUID dataDir, UUID raftGroupId, UUID to) {
        return log(dataDir, raftGroupId).transferLeadership(to);
    }

    private ReplicatedLog<?> log(UUID dataDir, UUID raftGroupId) {
        return dir(dataDir)
                .host()
                .log(raftGroupId)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                                        "group " + raftGroupId + " is not on " + dataDir));
    }

    public Collection<HostedDir> dirs() {
        return dirs.values();
    }

    public Map<String, ChunkStores> storesByPath() {
        Map<String, ChunkStores> stores = new HashMap<>();
        dirs.values().forEach(dir -> stores.put(dir.path().toString(), dir.stores()));
        return stores;
    }

    public HostedDir dir(UUID dataDir) {
        HostedDir dir = dirs.get(dataDir);
        if (dir == null) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_NODE, "this node serves no data dir " + dataDir);
        }
        return dir;
    }
}
