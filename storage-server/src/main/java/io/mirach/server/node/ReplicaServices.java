package io.mirach.server.node;

import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReadLease;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.LayerReaper;
import io.mirach.server.chunk.service.LiveBytes;
import io.mirach.server.chunk.service.PeerRoom;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.VolumeHeads;
import io.mirach.server.maintenance.Backfills;
import io.mirach.server.maintenance.Digests;
import io.mirach.server.maintenance.NodeRepairs;
import io.mirach.server.maintenance.Repairs;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.move.MissedMoves;
import io.mirach.server.move.MoveWorker;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.DirKeeper;
import io.mirach.server.node.dir.HostedDir;
import io.mirach.server.node.dir.HostedGroups;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.server.transport.LeaseChannel;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A node's replicas, and what serves, repairs and copies their blocks. Wiring only. Thread-safe.
 */
final class ReplicaServices {
    private final NodeConfig config;
    private final ClusterLinks links;
    private final MemberThreads threads;
    private final NodeMetrics metrics;
    private final PeerRoom peerRoom = new PeerRoom(Scheduler::nanoTime);
    private final VolumeHeads heads;
    private final ChunkService chunks;
    private final NodeRepairs repairs;
    private final Backfills backfills;
    private final Digests digests;
    private final LayerReaper reaper;
    private final MoveWorker moves;
    // Its state machines call back while it opens.
    private volatile Optional<HostedGroups> groups = Optional.empty();

    ReplicaServices(
            NodeConfig config, ClusterLinks links, MemberThreads threads, NodeMetrics metrics) {
        this.config = config;
        this.links = links;
        this.threads = threads;
        this.metrics = metrics;
        this.heads = new VolumeHeads(links.map(), links.addresses(), links.connections()::request);
        this.repairs = new NodeRepairs(this::repairsOf);
        this.chunks = new ChunkService(config.chunks(), peerRoom, heads, ByteBufAllocator.DEFAULT);
        this.backfills =
                new Backfills(
                        links.connections()::request,
                        links::addressOfDataDir,
                        config.replication().backfillBytesPerSecond(),
                        ByteBufAllocator.DEFAULT);
        this.digests =
                new Digests(
                        this::appliedIndex,
                        repairs::of,
                        new Digests.Pace(
                                config.replication().scrubBytesPerSecond(),
                                config.replication()
                                        .backfillBytesPerSecondOr(
                                                Backfills.DEFAULT_BYTES_PER_SECOND),
                                Digests.Pace.MAX_HOLD),
                        ByteBufAllocator.DEFAULT);
        this.reaper = new LayerReaper(chunks, config.replication().mergeBytesPerSecond());
        this.moves =
                new MoveWorker(chunks, reaper, new GroupOrders(links.routing()), backfills.limit());
    }

    /**
     * Opens the replicas in the data dirs; once. Blocks.
     *
     * @param memory is closed with them
     * @param opened gets what has to be closed, the newest first
     */
    DirKeeper open(
            NodeIdentity identity,
            StoreMemory memory,
            MetadataStateMachine.Listener metaListener,
            RaftHost.Factory raft,
            RaftHost.FailureListener failureListener,
            Deque<Runnable> opened)
            throws IOException {
        LiveBytes live = new LiveBytes(chunks, threads.count);
        HostedGroups hosted =
                new HostedGroups(
                        identity.membership().orElseThrow().metaGroupId(),
                        chunks,
                        repairs,
                        reaper,
                        live);
        DirKeeper keeper =
                new DirKeeper(
                        identity,
                        hosted,
                        new HostedDir.Surroundings(
                                config,
                                memory,
                                metaListener,
                                repairs,
                                leaseChannel(),
                                failureListener,
                                backfills,
                                digests,
                                metrics::stages,
                                links.security().peers(links.map()::topology),
                                raft));
        opened.push(
                () -> {
                    keeper.close();
                    // A thread that a disk holds must not find freed memory when it returns.
                    if (!keeper.hasOpenStores()) {
                        memory.close();
                    }
                });
        opened.push(repairs::close);
        opened.push(backfills::close);
        opened.push(digests::close);
        opened.push(chunks::close);
        opened.push(reaper::close);
        opened.push(moves::close);
        keeper.start();
        reaper.start();
        live.start();
        this.groups = Optional.of(hosted);
        return keeper;
    }

    /** Empty until {@link #open} has returned. */
    Optional<HostedGroups> groups() {
        return groups;
    }

    Backfills backfills() {
        return backfills;
    }

    /** Starts what answers requests to the open replicas; once. */
    Map<Opcode, RequestHandler> startHandlers() {
        HostedGroups hosted = groups.orElseThrow();
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(Opcode.class);
        handlers.putAll(chunks.handlers(metrics.volumes(links.map(), heads, threads.map)));
        handlers.replaceAll(
                new MissedMoves(links.map()::topology, heads::liesOutside)::redirecting);
        handlers.putAll(moves.handlers());
        handlers.putAll(new NodeAgent(hosted).handlers());
        handlers.putAll(new StoredCounts(chunks, threads.count, Scheduler::nanoTime).handlers());
        handlers.putAll(backfills.handlers());
        handlers.putAll(digests.handlers());
        handlers.putAll(repairs.handlers());
        return handlers;
    }

    Map<Opcode, RequestHandler> leaseHandlers() {
        HostedGroups hosted = groups.orElseThrow();
        return Map.of(
                Opcode.LEASE_CLAIMS,
                LeaseChannel.handler(this::readLease, hosted::gate, ByteBufAllocator.DEFAULT));
    }

    private Repairs repairsOf(UUID dataDir) {
        return new Repairs(
                group -> groups.flatMap(hosted -> hosted.repairable(dataDir, group)),
                links.connections()::request,
                links::addressOfDataDir,
                ByteBufAllocator.DEFAULT);
    }

    private LeaseChannel leaseChannel() {
        return new LeaseChannel(
                links.leaseConnections(),
                links::addressOfDataDir,
                peerRoom,
                ByteBufAllocator.DEFAULT);
    }

    private OptionalLong appliedIndex(UUID dataDir, UUID raftGroupId) {
        return groups.map(hosted -> hosted.appliedIndex(dataDir, raftGroupId))
                .orElseGet(OptionalLong::empty);
    }

    private Optional<ReadLease> readLease(UUID dataDir) {
        return groups.flatMap(hosted -> hosted.readLease(dataDir));
    }
}
