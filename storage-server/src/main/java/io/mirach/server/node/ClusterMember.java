package io.mirach.server.node;

import io.mirach.admin.ClusterView;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.server.admin.AdminServer;
import io.mirach.server.admin.ClusterAdmin;
import io.mirach.server.admin.health.RollCall;
import io.mirach.server.admin.http.LeaderForwarding;
import io.mirach.server.alert.AlertFeeds;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.map.MapFollowing;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.history.Recorder;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.DirIdentity;
import io.mirach.server.node.dir.DirKeeper;
import io.mirach.server.node.dir.HostedGroups;
import io.mirach.server.node.dir.MapCache;
import io.mirach.server.node.dir.NewDirs;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.node.forming.NodeSecurity;
import io.mirach.server.probation.Probation;
import io.mirach.server.recovery.GenerationWatch;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.server.telemetry.ReplicaMetrics;
import io.mirach.server.transport.RequestHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that a node runs once it belongs to a cluster: its groups, the native protocol, the
 * cluster map, heartbeats, and, while it leads the meta group, the reconciler. Wiring only.
 */
public final class ClusterMember implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);
    private static final Duration FORM_TIMEOUT = Duration.ofSeconds(60);
    private static final long HAND_OVER_SECONDS = 3;

    private final NodeIdentity identity;
    private final Deque<Runnable> opened;
    private final MemberThreads threads;
    private final ClusterLinks links;
    private final MetaGroup meta;
    private final MetaServices metaServices;
    private final SecurityServices securityServices;
    private final ReplicaServices replicas;
    private final HostedGroups hosted;
    private final NewDirs newDirs;
    private final Probation probation;
    private final Heartbeats heartbeats;
    private final NodeRecovery recovery;
    private final ClusterAdmin admin;
    private final LeaderForwarding forwarding;
    private final RollCall rollCall;
    private final AlertFeeds alerts;

    /**
     * @param opened what has to be closed, the newest first; filled even if this fails
     */
    private ClusterMember(
            NodeConfig config,
            NodeIdentity identity,
            NodeSecurity security,
            NodeMetrics metrics,
            NodeEnvironment environment,
            Deque<Runnable> opened)
            throws IOException {
        this.identity = identity;
        this.opened = opened;
        StorageNode self = identity.asStorageNode();
        UUID clusterId = identity.membership().orElseThrow().clusterId();
        this.threads = new MemberThreads(environment.keyService(config.security()));
        opened.push(threads::close);
        EventLoops loops = environment.startLoops(config.eventLoops());
        opened.push(loops::close);
        ClusterMap map = MapCache.open(identity, threads.node, threads.map);
        this.links = ClusterLinks.open(clusterId, self, map, loops, security, environment);
        opened.push(links::close);

        this.replicas = new ReplicaServices(config, links, threads, metrics);
        GenerationWatch watch =
                new GenerationWatch(
                        links.metaGroupId(),
                        links.addresses()::image,
                        links.connections()::request);
        this.meta =
                new MetaGroup(
                        () ->
                                replicas.groups()
                                        .filter(any -> watch.isCurrent())
                                        .flatMap(HostedGroups::metaLog),
                        links.routing(),
                        security.credentials().keyring());
        this.metaServices = new MetaServices(config, self, links, meta, threads);
        this.securityServices = new SecurityServices(config, identity, links, meta, threads, loops);
        opened.push(securityServices::close);
        StoreMemory memory =
                new StoreMemory(config.store(), identity.disks().roster().dirs().size());
        metrics.showMemory(memory::usedBytes);
        DirKeeper keeper =
                replicas.open(
                        identity,
                        memory,
                        metaServices,
                        environment.raft(),
                        environment.failureListener(),
                        opened);
        this.hosted = replicas.groups().orElseThrow();
        this.newDirs = new NewDirs(config, identity, keeper::hasFailed);
        this.probation =
                new Probation(
                        new Probation.Node(
                                config.name(),
                                hosted::probedDirs,
                                links.addresses()::image,
                                hosted::awaitsMap,
                                () -> !replicas.backfills().progress().isEmpty()),
                        links.probeConnections()::request,
                        threads.probes);
        this.heartbeats =
                new Heartbeats(
                        identity,
                        hosted,
                        keeper,
                        replicas.backfills(),
                        meta,
                        map::topology,
                        probation);
        this.recovery = new NodeRecovery(identity, links, hosted, meta, watch, threads.node);
        this.admin = metaServices.admin(heartbeats::lastAnswer);
        this.rollCall =
                new RollCall(
                        config.name(),
                        heartbeats::unansweredMs,
                        links.connections()::request,
                        () -> TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime()));
        this.alerts =
                new AlertFeeds(
                        new AlertingMember(config.name(), links, meta, heartbeats, admin, rollCall),
                        environment.courier(),
                        security.keyring().folder(),
                        threads.keys);
        opened.push(alerts::close);
        heartbeats.onAnswer(
                reply -> {
                    rollCall.heardByLeader(reply.lastSeenMs());
                    alerts.leaderAnswered();
                });
        this.forwarding =
                new LeaderForwarding(
                        config.name(),
                        heartbeats::leaderHttpAddress,
                        () -> heartbeats.lastAnswer().map(HeartbeatReply::leaderHttpAddress),
                        security.credentials(),
                        threads.forwarding);
        opened.push(
                environment.listen(
                        config.nativeAddress(),
                        loops,
                        handlers(metrics),
                        () -> links.hello(config.name()),
                        security.authenticator()));
        metrics.showReplicas(
                () ->
                        new ReplicaMetrics.Observed(
                                hosted.reports(),
                                map.topology(),
                                keeper.usage(),
                                replicas.backfills().progress()));
        metrics.showCleaning(hosted::storesByPath);
        metrics.showHealth(admin::health);
        metrics.showProbation(metaServices::ranks, map::topology);
        metrics.showCapacity(admin::df);
        metrics.showBackups(admin::backupAges);
        followAddresses(config);

        map.onTopologyVersion(hosted::serve);
        map.onTopology(image -> keeper.tend());
        map.onImage(image -> metaServices.reconciler().wake());
    }

    /** Opens what lies in the data dirs and begins to serve. Blocks. */
    static ClusterMember start(
            NodeConfig config,
            NodeIdentity identity,
            NodeSecurity security,
            NodeMetrics metrics,
            NodeEnvironment environment)
            throws IOException {
        Deque<Runnable> opened = new ArrayDeque<>();
        ClusterMember member;
        try {
            member = new ClusterMember(config, identity, security, metrics, environment, opened);
        } catch (IOException | RuntimeException e) {
            opened.forEach(Runnable::run);
            throw e;
        }
        member.startBackgroundWork();
        return member;
    }

    private void startBackgroundWork() {
        probation.start();
        heartbeats.start(threads.node);
        securityServices.start(threads.keys);
        alerts.start();
        recovery.start(heartbeats::isUnanswered);
        metaServices.reconciler().start();
        Pulse.start(
                threads.history,
                Recorder.INTERVAL,
                Recorder.INTERVAL,
                () -> metaServices.recorder().tick(meta.leads()));
        admin.eventRecorder(identity.asStorageNode().name(), heartbeats::unansweredMs)
                .start(threads.events);
        MetaMembership membership =
                new MetaMembership(identity.asStorageNode().name(), Scheduler::nanoTime);
        new MapFollowing(
                        links.map(),
                        links.addresses(),
                        links.connections(),
                        threads.map,
                        () -> needOfMap(membership))
                .start();
    }

    private MapFollowing.Need needOfMap(MetaMembership membership) {
        long leaderVersion = heartbeats.lastAnswer().map(HeartbeatReply::mapVersion).orElse(0L);
        if (hosted.metaLog().isPresent() && membership.isCurrent(topology(), leaderVersion)) {
            return MapFollowing.Need.NOTHING;
        }
        return hosted.awaitsMap() ? MapFollowing.Need.TOPOLOGY_AT_ONCE : MapFollowing.Need.TOPOLOGY;
    }

    private Map<Opcode, RequestHandler> handlers(NodeMetrics metrics) {
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(replicas.startHandlers());
        handlers.putAll(metaServices.handlers(links.security().refusals(), probation::passOn));
        handlers.replaceAll(securityServices::guarded);
        handlers.replaceAll(metrics.requests()::measured);
        handlers.putAll(securityServices.handlers());
        handlers.putAll(recovery.handlers());
        handlers.putAll(metaServices.recorder().handlers(metrics::takeLoad));
        handlers.putAll(replicas.leaseHandlers());
        handlers.putAll(probation.handlers());
        return handlers;
    }

    /** Tells the replicas where their peers are, now and whenever that may have changed. */
    private void followAddresses(NodeConfig config) throws IOException {
        reach();
        askNeighbours(config.endpoints());
        askNeighbours(links.security().rekeyedAt());
        links.map().onTopology(image -> reach());
    }

    private void reach() {
        hosted.reach(links.addresses().image());
        links.lookUpAhead();
    }

    /** See {@link ConfiguredNodes}. */
    void askNeighbours(List<HttpEndpoint> endpoints) {
        new ConfiguredNodes(
                        endpoints,
                        links.security().credentials(),
                        links.clusterId(),
                        links.addresses(),
                        heartbeats::isUnanswered,
                        this::reach)
                .start(threads.count);
    }

    /** Creates this node's replica of the meta group, if it is to have one. Only while forming. */
    void createMetaReplica() {
        Optional<UUID> dir = identity.firstMetaDir();
        if (dir.isEmpty()) {
            return;
        }
        DirIdentity first = identity.membership().orElseThrow();
        List<Peer> peers =
                first.metaMembers().stream()
                        .map(m -> new Peer(m.dataDir(), m.raftAddress()))
                        .toList();
        await(
                hosted.create(
                        dir.get(),
                        new RaftGroupMembers(first.metaGroupId(), peers, Optional.empty())));
    }

    /** Logs the first map and waits until it is known here. */
    void form(NodeCommand.FormCluster form) {
        log(form);
        raise(form.nodes());
        await(links.map().await(image -> image.version() > 0, FORM_TIMEOUT.toMillis()));
    }

    /** Of a cluster that is formed. The raise may be missing, if forming was interrupted. */
    void secure(TrustCommand.Secure first) {
        raise(topology().nodes().values());
        log(
                identity.level() >= ClusterLevel.SAFE_DEFAULTS
                        ? new TrustCommand.Secure(securityServices.sealed(first.first()))
                        : first);
    }

    private void raise(Collection<StorageNode> nodes) {
        // All nodes of a new cluster were given the same level with their identities.
        int level = identity.level();
        Set<UUID> dirs = LevelCommand.dataDirs(nodes);
        log(new LevelCommand.Raising(level, dirs));
        log(new LevelCommand.Raised(level, dirs));
    }

    void log(MetaCommand command) {
        await(meta.change(command, FORM_TIMEOUT).thenApply(MetaReply::orThrow));
    }

    private static void await(CompletableFuture<?> done) {
        try {
            Scheduler.join(done);
        } catch (CompletionException e) {
            Throwable cause = FutureFailure.cause(e);
            if (cause instanceof MirachException known) {
                throw known;
            }
            throw new MirachException(
                    ErrorCode.INTERNAL, "the metadata group cannot be made: " + cause, e);
        }
    }

    NewDirs newDirs() {
        return newDirs;
    }

    ClusterImage topology() {
        return links.map().topology();
    }

    boolean hasOutvotedMap() {
        return hosted.hasOutvotedMap() || recovery.isSuperseded();
    }

    ClusterView view() {
        return admin.cluster();
    }

    AdminServer.Membership admin() {
        return new AdminServer.Membership(admin, forwarding, recovery, rollCall);
    }

    @Override
    public void close() {
        close(/* handOver= */ true);
    }

    void close(boolean handOver) {
        // First those who give orders.
        threads.stop();
        if (handOver) {
            handOver();
        }
        boolean outvoted = hasOutvotedMap();
        opened.forEach(Runnable::run);
        if (outvoted) {
            MapCache.forget(identity);
        }
    }

    /** So that the groups pause for a moment, and not until an election. */
    private void handOver() {
        try {
            Scheduler.get(probation.leave(), HAND_OVER_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.info("not every leadership was handed over: {}", e.toString());
        }
    }
}
