package io.mirach.server.scale;

import static io.mirach.server.TestRecords.nodeOf;
import static io.mirach.server.TestRecords.replicaSetOf;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.Pulse;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.GroupTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.ScrubTimes;
import io.mirach.model.StorageNode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.map.MapFollowing;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.HeartbeatTimes;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.ReportedReplicas;
import io.mirach.server.store.space.Room;
import io.mirach.server.transport.NativeServer;
import io.mirach.server.transport.NativeServerConfig;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Nodes without disks, in one process. Each has its own port and connections, beats, follows the
 * topology, and says that every order was carried out.
 */
final class SimulatedNodes implements AutoCloseable {
    private static final int DIRS = 4;
    private static final int GROUPS_PER_NODE = 10;

    private final EventLoops loops = EventLoops.start("simulated", 1);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final List<StorageNode> nodes = new ArrayList<>();
    private final List<NativeServer> servers = new ArrayList<>();
    private final AtomicLong orders = new AtomicLong();
    private volatile Optional<UUID> clusterId = Optional.empty();
    private volatile boolean written;

    /**
     * @param count a multiple of three, for as many zones
     */
    SimulatedNodes(int count) throws IOException {
        Map<Opcode, RequestHandler> handlers =
                Map.of(
                        Opcode.GROUP_ORDER,
                        (caller, body) -> {
                            body.release();
                            orders.incrementAndGet();
                            return CompletableFuture.completedFuture(Unpooled.EMPTY_BUFFER);
                        },
                        Opcode.STORED_BYTES,
                        (caller, body) -> {
                            StoredBytes.Query query =
                                    JsonBody.decode(body, StoredBytes.Query.class);
                            return CompletableFuture.completedFuture(
                                    JsonBody.encode(
                                            new StoredBytes(
                                                    query.groups().stream()
                                                            .map(
                                                                    group ->
                                                                            new StoredBytes.OfGroup(
                                                                                    group,
                                                                                    List.of()))
                                                            .toList(),
                                                    Optional.empty()),
                                            ByteBufAllocator.DEFAULT));
                        });
        for (int i = 0; i < count; i++) {
            String name = "simulated-" + i;
            NativeServer server =
                    NativeServer.start(
                            NativeServerConfig.at(NodeAddress.parse("127.0.0.1:0")),
                            loops,
                            handlers,
                            name,
                            () -> clusterId,
                            Authenticator.open());
            servers.add(server);
            String address = server.address().toString();
            nodes.add(
                    nodeOf(
                            name,
                            Stream.generate(() -> new DataDir(UUID.randomUUID(), address))
                                    .limit(DIRS)
                                    .toList(),
                            address,
                            address,
                            "zone-" + i % 3,
                            "rack-" + i / 30,
                            Map.of()));
        }
    }

    /** How many orders the groups have had. */
    long orders() {
        return orders.get();
    }

    /** Whether all groups take writes, so that every heartbeat has news of every replica. */
    void written(boolean now) {
        written = now;
    }

    /**
     * A map with these nodes and their groups. Its own nodes are in maintenance, so that nothing
     * moves to them.
     */
    ClusterImage addTo(ClusterImage image, long nowMs) {
        Map<String, StorageNode> all = new HashMap<>(image.nodes());
        all.replaceAll(
                (name, node) -> node.with(node.duty().inMaintenanceUntil(nowMs + 86_400_000)));
        nodes.forEach(node -> all.put(node.name(), node));
        GroupTable groups = image.placementGroups();
        for (int i = 0; i < nodes.size() * GROUPS_PER_NODE; i++) {
            List<Replica> replicas = new ArrayList<>();
            for (int k = 0; k < 3; k++) {
                StorageNode node = nodes.get((i + k) % nodes.size());
                replicas.add(
                        new Replica(
                                node.name(), node.dataDirs().get(i / nodes.size() % DIRS).id()));
            }
            groups =
                    groups.with(
                            new PlacementGroup(
                                            new PlacementGroupId(groups.size() + 1),
                                            UUID.randomUUID(),
                                            replicaSetOf(1, replicas),
                                            replicas.get(0).dataDir(),
                                            PlacementGroup.State.ACTIVE,
                                            ScrubTimes.NEVER,
                                            Optional.empty(),
                                            Optional.empty(),
                                            Optional.empty())
                                    .with(new ScrubTimes(nowMs, 0)));
        }
        return image.withNodes(all).with(groups);
    }

    void start(ClusterImage topology) {
        clusterId = Optional.of(topology.clusterId());
        for (int i = 0; i < nodes.size(); i++) {
            StorageNode node = nodes.get(i);
            NodeConnections connections = connect(node.name());
            ClusterMap map = new ClusterMap(topology, thread);
            new MapFollowing(
                            map,
                            new NodeAddresses(map::topology),
                            connections,
                            thread,
                            () -> MapFollowing.Need.TOPOLOGY)
                    .start();
            MetaGroup meta = meta(topology, connections);
            ReportedReplicas reported = new ReportedReplicas(0);
            List<PlacementGroup> groups =
                    topology.placementGroups().values().stream()
                            .filter(group -> replicaOn(node, group).isPresent())
                            .toList();
            Pulse.start(
                    thread,
                    Duration.ofMillis(HeartbeatTimes.INTERVAL_MS * i / nodes.size()),
                    Duration.ofMillis(HeartbeatTimes.INTERVAL_MS),
                    () -> {
                        NodeHeartbeat beat = reported.shorten(heartbeat(node, groups));
                        if (reported.spare(beat, topology.nodes().size())) {
                            return;
                        }
                        meta.call(Opcode.HEARTBEAT, beat, Duration.ofSeconds(1))
                                .thenAccept(
                                        reply ->
                                                reported.answered(
                                                        beat,
                                                        JsonBody.decode(
                                                                reply, HeartbeatReply.class)));
                    });
        }
    }

    NodeConnections connect(String name) {
        return new NodeConnections(loops, TransportConfig.DEFAULT, name, () -> clusterId);
    }

    MetaGroup meta(ClusterImage topology, NodeConnections connections) {
        return new MetaGroup(
                Optional::empty,
                new ClusterRouting(
                        () -> topology, connections, loops.next(), RoutingConfig.DEFAULT));
    }

    private static Optional<UUID> replicaOn(StorageNode node, PlacementGroup group) {
        return group.replicaSet().replicas().stream()
                .filter(replica -> replica.node().equals(node.name()))
                .map(Replica::dataDir)
                .findAny();
    }

    private NodeHeartbeat heartbeat(StorageNode node, List<PlacementGroup> groups) {
        long index = written ? System.currentTimeMillis() / 100 : 100;
        return TestRecords.heartbeat(
                node,
                node.dataDirs().stream()
                        .map(
                                dir ->
                                        TestRecords.dirUsage(
                                                dir.id(),
                                                "/disks/1",
                                                1L << 43,
                                                1L << 40,
                                                OptionalLong.of(1 << 30),
                                                1L << 42,
                                                Room.AMPLE,
                                                1))
                        .toList(),
                groups.stream()
                        .map(group -> report(group, replicaOn(node, group).orElseThrow(), index))
                        .toList(),
                List.of());
    }

    private static NodeHeartbeat.ReplicaReport report(PlacementGroup group, UUID dir, long index) {
        boolean leads = dir.equals(group.preferredLeader());
        List<UUID> voters = group.replicaSet().replicas().stream().map(Replica::dataDir).toList();
        LogPosition position = new LogPosition(1, index);
        return NodeHeartbeat.ReplicaReport.of(
                dir,
                new ReplicaStatus(
                        group.raftGroupId(),
                        leads ? ReplicaStatus.Role.LEADER : ReplicaStatus.Role.FOLLOWER,
                        1,
                        Optional.of(group.preferredLeader()),
                        position,
                        position,
                        index,
                        0,
                        0,
                        voters.stream()
                                .filter(voter -> leads && !voter.equals(dir))
                                .map(
                                        voter ->
                                                new ReplicaStatus.Follower(
                                                        voter, index, 1, false, Optional.empty()))
                                .toList(),
                        new Members(Set.copyOf(voters), Set.of(), false),
                        1));
    }

    @Override
    public void close() {
        thread.shutdownNow();
        servers.forEach(NativeServer::close);
        loops.close();
    }
}
