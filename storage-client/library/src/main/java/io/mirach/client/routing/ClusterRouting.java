package io.mirach.client.routing;

import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.ReplicaSet;
import io.mirach.model.SlowRequest;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.protocol.data.Permit;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * A {@link LeaderRouter} for each group of the cluster, members taken from the newest cluster map.
 * Thread-safe; never blocks.
 */
public final class ClusterRouting {
    private static final ReplicaSet NO_REPLICAS = new ReplicaSet(0, List.of(), Optional.empty());

    private final Supplier<ClusterImage> image;
    private final NodeConnections connections;
    private final EventExecutor timer;
    private final RoutingConfig config;
    private final DoubleSupplier jitter;
    private final LeaderRouter meta;
    private final StallWatch stalls;
    private final NodeDistances distances;
    private final Map<PlacementGroupId, LeaderRouter> placementGroups = new ConcurrentHashMap<>();

    /**
     * @param timer runs what was paused
     */
    public ClusterRouting(
            Supplier<ClusterImage> image,
            NodeConnections connections,
            EventExecutor timer,
            RoutingConfig config) {
        this(image, connections, timer, config, () -> Scheduler.random().nextDouble());
    }

    ClusterRouting(
            Supplier<ClusterImage> image,
            NodeConnections connections,
            EventExecutor timer,
            RoutingConfig config,
            DoubleSupplier jitter) {
        this.image = image;
        this.connections = connections;
        this.timer = timer;
        this.config = config;
        this.jitter = jitter;
        this.distances = new NodeDistances(connections::request);
        this.stalls = new StallWatch(image, connections::request, timer);
        connections.onSilence(stalls::silent);
        this.meta =
                router(
                        new LeaderRouter.Group(
                                "metadata group",
                                ClusterImage::metaReplicas,
                                Optional.empty(),
                                Optional.empty()));
    }

    /** The meta group's leader. */
    public LeaderRouter meta() {
        return meta;
    }

    /** A placement group's leader. One that the map does not know is waited for. */
    public LeaderRouter placementGroup(PlacementGroupId id) {
        LeaderRouter known = placementGroups.get(id);
        return known != null ? known : placementGroups.computeIfAbsent(id, this::newRouter);
    }

    /** The member that is believed to lead a placement group, if any is. */
    public Optional<Target> believedLeader(PlacementGroupId id) {
        return placementGroup(id).believedLeader().flatMap(this::locate);
    }

    /** Of a permit's followers, one that is clearly nearer than its leader. */
    public Optional<Target> nearFollower(Permit permit) {
        List<Target> followers =
                permit.followers().stream().flatMap(dir -> locate(dir).stream()).toList();
        return locate(permit.leader()).flatMap(leader -> distances.nearerThan(leader, followers));
    }

    private Optional<Target> locate(UUID dataDir) {
        return image.get()
                .nodeOfDataDir(dataDir)
                .map(node -> new Target(dataDir, node.nativeAddress()));
    }

    /** As {@link NodeConnections#request}. The outcome tells no router who leads. */
    public CompletableFuture<ByteBuf> askOnce(
            Target member, Opcode opcode, ByteBuf body, Duration timeout) {
        return connections.request(member.address(), opcode, body, timeout);
    }

    /** Where a gateway's requests do not get on; to be asked every few seconds. */
    public Optional<Stalls> stalls(String gateway) {
        Map<PlacementGroupId, Duration> waits = new HashMap<>();
        placementGroups.forEach((id, router) -> waits.put(id, router.longestWait()));
        return stalls.look(gateway, waits);
    }

    /** A gateway logs it, and tells of it with its {@link #stalls}. */
    public void wasSlow(String volume, SlowRequest request) {
        stalls.slow(volume, request);
    }

    private LeaderRouter newRouter(PlacementGroupId id) {
        PlacementGroup now = image.get().placementGroups().get(id);
        return router(
                new LeaderRouter.Group(
                        "placement group " + id,
                        current -> {
                            PlacementGroup group = current.placementGroups().get(id);
                            return group == null ? NO_REPLICAS : group.replicaSet();
                        },
                        Optional.ofNullable(now).map(PlacementGroup::preferredLeader),
                        Optional.of(id)));
    }

    private LeaderRouter router(LeaderRouter.Group group) {
        return new LeaderRouter(group, image, connections, timer, config, jitter, stalls::doubt);
    }
}
