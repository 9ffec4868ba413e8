package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.LeaderView;
import io.mirach.server.placement.SlotAssignment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * What the meta leader hears of nodes and gateways: soft state, gathered anew by each leader.
 * Thread-safe.
 */
public final class NodeObservations {
    /** After so long without an announcement a gateway counts as down. */
    public static final long GATEWAY_DOWN_MS = 15_000;

    private record Heard(NodeHeartbeat heartbeat, long atNanos) {}

    private record HeardGateway(RegisterGateway told, long atNanos) {}

    // So long 'mirach status' says that a node has other addresses.
    private static final long MOVED_LATELY_MS = 600_000;

    private record Moved(StorageNode before, long atNanos) {}

    private final LongSupplier nanoTime;
    private final IntSupplier nodeCount;
    // Guarded by this.
    private final Map<String, Heard> nodes = new HashMap<>();
    private final Map<String, HeardGateway> gateways = new HashMap<>();
    private final HeardLeaders leaders = new HeardLeaders();
    private final Map<ClusterSight.Held, String> suspects = new HashMap<>();
    private final Map<ClusterSight.Held, Long> madeAnew = new HashMap<>();
    private final Map<UUID, Long> configurations = new HashMap<>();
    private final HeardReplicas replicas = new HeardReplicas();
    private final StillReplicas still = new StillReplicas();
    private final TwinNodes twins = new TwinNodes();
    // By data dirs with their addresses: two processes may say to be the same node.
    private final Map<List<DataDir>, Long> heardAt = new HashMap<>();
    private final Map<String, Moved> moved = new HashMap<>();
    private final GatewayRuns gatewayRuns;
    private final HeardDisks disks;
    private final KeyTroubles keyTroubles = new KeyTroubles();
    private final HeardRanks ranks;
    private long leadingSinceNanos;

    /**
     * @param nodeCount how many nodes the cluster has; does not block
     */
    public NodeObservations(LongSupplier nanoTime, IntSupplier nodeCount) {
        this.nanoTime = nanoTime;
        this.nodeCount = nodeCount;
        this.gatewayRuns = new GatewayRuns(nanoTime);
        this.disks = new HeardDisks(nanoTime);
        this.ranks = new HeardRanks(nanoTime);
        this.leadingSinceNanos = nanoTime.getAsLong();
    }

    /** This node has begun to lead the meta group: what was heard before is of no use. */
    public synchronized void begin() {
        nodes.clear();
        replicas.clear();
        gateways.clear();
        gatewayRuns.clear();
        leaders.clear();
        suspects.clear();
        madeAnew.clear();
        configurations.clear();
        ranks.clear();
        disks.clear();
        still.clear();
        twins.clear();
        heardAt.clear();
        moved.clear();
        leadingSinceNanos = nanoTime.getAsLong();
    }

    /** The map has other addresses of a node from now on. */
    public synchronized void moved(StorageNode before) {
        moved.put(before.name(), new Moved(before, nanoTime.getAsLong()));
    }

    /** Nodes that have moved in the last minutes, as they were before. */
    public synchronized List<StorageNode> movedNodes() {
        long now = nanoTime.getAsLong();
        moved.values()
                .removeIf(
                        move ->
                                TimeUnit.NANOSECONDS.toMillis(now - move.atNanos())
                                        > MOVED_LATELY_MS);
        return moved.values().stream().map(Moved::before).toList();
    }

    /** For how long this node has gathered. */
    public synchronized long gatheringMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - leadingSinceNanos);
    }

    public synchronized void heard(NodeHeartbeat heartbeat) {
        long now = nanoTime.getAsLong();
        boolean wasUp = isUp(heartbeat.node().name());
        twins.heard(heartbeat, now);
        nodes.put(heartbeat.node().name(), new Heard(heartbeat, now));
        heardAt.put(heartbeat.node().dataDirs(), now);
        replicas.heard(heartbeat.node().name(), heartbeat.replicas());
        ranks.heard(heartbeat);
        disks.heard(heartbeat);
        notifyAll();
        for (NodeHeartbeat.ReplicaReport report : heartbeat.replicas()) {
            ReplicaStatus status = report.status();
            still.heard(report, wasUp, now);
            leaders.heard(report, now);
            if (status.role() == ReplicaStatus.Role.LEADER) {
                suspectDistrusted(status);
            }
        }
    }

    private void suspectDistrusted(ReplicaStatus leader) {
        if (!isOutdated(leader)) {
            for (ReplicaStatus.Follower follower : leader.followers()) {
                follower.distrust()
                        .ifPresent(why -> suspect(leader.groupId(), follower.peer(), why));
            }
        }
    }

    public StillReplicas stillReplicas() {
        return still;
    }

    public HeardDisks disks() {
        return disks;
    }

    public TwinNodes twins() {
        return twins;
    }

    public HeardRanks ranks() {
        return ranks;
    }

    /**
     * A replica does not hold what others hold: it is to be made anew. Forgotten when another node
     * leads the meta group: whoever found it finds it again.
     */
    public synchronized void suspect(UUID raftGroupId, UUID dataDir, String why) {
        suspects.put(new ClusterSight.Held(dataDir, raftGroupId), why);
    }

    /** A data dir has a new replica: what was heard of the one before counts no more. */
    public synchronized void madeAnew(UUID raftGroupId, UUID dataDir) {
        ClusterSight.Held held = new ClusterSight.Held(dataDir, raftGroupId);
        suspects.remove(held);
        madeAnew.put(held, nanoTime.getAsLong());
    }

    /**
     * A group's members were changed: what its leader said before counts no more. Else the next
     * plan would rest on members that are gone, and undo what this one has done.
     *
     * @param index of the configuration that is in force now
     */
    public synchronized void configured(UUID raftGroupId, long index) {
        configurations.merge(raftGroupId, index, Math::max);
    }

    synchronized boolean isOutdated(ReplicaStatus leader) {
        return leader.configurationIndex() < configurations.getOrDefault(leader.groupId(), -1L);
    }

    synchronized boolean isOutdated(StorageNode node, UUID dataDir, UUID raftGroupId) {
        Long since = madeAnew.get(new ClusterSight.Held(dataDir, raftGroupId));
        Heard heard = nodes.get(node.name());
        return since != null && heard != null && heard.atNanos() - since <= 0;
    }

    private synchronized NodeHeartbeat.ReplicaReport withSuspicion(
            NodeHeartbeat.ReplicaReport report) {
        String why =
                suspects.get(new ClusterSight.Held(report.dataDir(), report.status().groupId()));
        return why == null ? report : report.with(report.damage().beyondRepair(why));
    }

    /** Grows whenever a node says something new of its replicas, such as that a peer is silent. */
    public synchronized long replicaChanges() {
        return replicas.changes();
    }

    /** Blocks until a node is heard, or for a while. */
    public synchronized void awaitNews(long atMostMs) throws InterruptedException {
        Scheduler.waitOn(this, TimeUnit.MILLISECONDS.toNanos(atMostMs));
    }

    public synchronized void heardGateway(RegisterGateway told) {
        gateways.put(told.gateway().name(), new HeardGateway(told, nanoTime.getAsLong()));
    }

    public KeyTroubles keyTroubles() {
        return keyTroubles;
    }

    public GatewayRuns gatewayRuns() {
        return gatewayRuns;
    }

    /** What a gateway last said of itself. */
    public synchronized Optional<RegisterGateway> ofGateway(String gateway) {
        return Optional.ofNullable(gateways.get(gateway)).map(HeardGateway::told);
    }

    /** Where a gateway serves metrics, as it last said. */
    public synchronized Optional<String> gatewayHttpAddress(String gateway) {
        return ofGateway(gateway).flatMap(RegisterGateway::httpAddress);
    }

    /** The exports that were taken from a gateway, as it last said. */
    public synchronized List<EndedExport> endedExports(String gateway) {
        return ofGateway(gateway).map(RegisterGateway::ended).orElse(List.of());
    }

    /** For how long nobody has said to lead a group: not longer than this node has listened. */
    public synchronized long unledMs(UUID raftGroupId) {
        return leaders.lastLedNanos(raftGroupId).map(this::ageMs).orElseGet(this::gatheringMs);
    }

    /** Whether a group has just begun a new term, whose leader may not have been heard yet. */
    public synchronized boolean changesLeader(UUID raftGroupId) {
        return leaders.electionNanos(raftGroupId).filter(at -> ageMs(at) < downMs()).isPresent();
    }

    /** A new group has had no time to elect a leader. */
    public synchronized void created(UUID raftGroupId) {
        leaders.created(raftGroupId, nanoTime.getAsLong());
    }

    /** Whether a group was created a moment ago, and its first leader has not been heard yet. */
    public synchronized boolean awaitsFirstLeader(UUID raftGroupId) {
        return leaders.wasNeverLed(raftGroupId) && unledMs(raftGroupId) <= SlotAssignment.UNLED_MS;
    }

    /** Somebody tries to move a group's leader: it rests anew. */
    public synchronized void moved(UUID raftGroupId) {
        leaders.moved(raftGroupId, nanoTime.getAsLong());
    }

    /** Milliseconds since a node was heard; empty if it never was. */
    public synchronized OptionalLong lastSeenMs(String node) {
        Heard heard = nodes.get(node);
        return heard == null ? OptionalLong.empty() : OptionalLong.of(ageMs(heard.atNanos()));
    }

    public synchronized OptionalLong gatewayLastSeenMs(String gateway) {
        HeardGateway heard = gateways.get(gateway);
        return heard == null ? OptionalLong.empty() : OptionalLong.of(ageMs(heard.atNanos()));
    }

    /** After so long without a heartbeat a node counts as down. */
    private long downMs() {
        return HeartbeatTimes.downMs(nodeCount.getAsInt());
    }

    /** Whether every node has had time to be heard. */
    boolean hasListenedEnough() {
        return gatheringMs() > HeartbeatTimes.allHeardMs(nodeCount.getAsInt());
    }

    public boolean isUp(String node) {
        OptionalLong seen = lastSeenMs(node);
        return seen.isPresent() && seen.getAsLong() <= downMs();
    }

    /** Whether a data dir's node is up, and serves it. */
    public boolean serves(String node, UUID dataDir) {
        return isUp(node) && !disks.isOut(dataDir);
    }

    /** One that a new leader has not heard yet is granted a full term. */
    public boolean isGatewayUp(String gateway) {
        OptionalLong seen = gatewayLastSeenMs(gateway);
        return seen.orElseGet(this::gatheringMs) <= GATEWAY_DOWN_MS || ranks.complains(gateway);
    }

    /**
     * Whether a node is no longer where the map has it. While it is heard there too, whoever says
     * to be it elsewhere runs on a copy of its data dirs.
     */
    public synchronized boolean hasLeft(StorageNode known) {
        Long last = heardAt.get(known.dataDirs());
        return (last == null ? gatheringMs() : ageMs(last)) > downMs();
    }

    /** The last heartbeat of a node, however old. */
    public synchronized Optional<NodeHeartbeat> of(String node) {
        return Optional.ofNullable(nodes.get(node)).map(Heard::heartbeat);
    }

    /** Whether every node of the map has been heard, or has had time enough. */
    public boolean complete(ClusterImage image) {
        return hasListenedEnough()
                || image.nodes().keySet().stream().allMatch(n -> lastSeenMs(n).isPresent());
    }

    /** What a live node last said of its replica of a group. */
    public Optional<ReplicaStatus> replica(Replica replica, UUID raftGroupId) {
        return report(replica, raftGroupId).map(NodeHeartbeat.ReplicaReport::status);
    }

    /** How far a live node is with bringing up its replica of a group, if it is about it. */
    public Optional<NodeHeartbeat.Backfill> backfill(Replica replica, UUID raftGroupId) {
        if (!isUp(replica.node())) {
            return Optional.empty();
        }
        return of(replica.node()).stream()
                .flatMap(heartbeat -> heartbeat.backfills().stream())
                .filter(backfill -> backfill.dataDir().equals(replica.dataDir()))
                .filter(backfill -> backfill.raftGroupId().equals(raftGroupId))
                .findFirst();
    }

    /** See {@link #replica}. */
    public synchronized Optional<NodeHeartbeat.ReplicaReport> report(
            Replica replica, UUID raftGroupId) {
        for (HeardReplicas.Heard heard : replicas.of(raftGroupId)) {
            if (heard.node().equals(replica.node())
                    && heard.report().dataDir().equals(replica.dataDir())
                    && isUp(heard.node())) {
                return Optional.of(withSuspicion(heard.report()));
            }
        }
        return Optional.empty();
    }

    /**
     * The leader's own view: of all live replicas that say they lead, the newest term's; wherever
     * it is, for a change of members may have outrun the map.
     */
    public Optional<ReplicaStatus> leader(UUID raftGroupId) {
        return leading(raftGroupId).map(NodeHeartbeat.ReplicaReport::status);
    }

    /**
     * A leader whose node is not heard, and whom a follower that is heard still follows. Another
     * follower of that term may be cut off from it.
     */
    public synchronized Optional<UUID> unheardLeader(ClusterImage image, UUID raftGroupId) {
        Predicate<ReplicaStatus> follows =
                status ->
                        status.role() == ReplicaStatus.Role.FOLLOWER && status.leader().isPresent();
        return replicas.of(raftGroupId).stream()
                .filter(heard -> isUp(heard.node()))
                .map(heard -> heard.report().status())
                .max(Comparator.comparingLong(ReplicaStatus::term).thenComparing(follows::test))
                .filter(follows)
                .flatMap(ReplicaStatus::leader)
                .filter(
                        dir ->
                                image.nodeOfDataDir(dir)
                                        .filter(node -> !isUp(node.name()))
                                        .isPresent());
    }

    private synchronized Optional<NodeHeartbeat.ReplicaReport> leading(UUID raftGroupId) {
        return replicas.of(raftGroupId).stream()
                .filter(heard -> isUp(heard.node()))
                .map(HeardReplicas.Heard::report)
                .filter(report -> report.status().role() == ReplicaStatus.Role.LEADER)
                .max(Comparator.comparingLong(report -> report.status().term()));
    }

    /**
     * All that {@code PlacementDriver} needs to see.
     *
     * @param replaceAfterMs how long a node may be away before it is replaced; 0: as long as it
     *     likes
     * @param nowMs wall clock
     * @param level what is in force
     */
    public ClusterSight sight(ClusterImage image, long replaceAfterMs, long nowMs) {
        Map<PlacementGroupId, LeaderView> views = new HashMap<>();
        for (PlacementGroup group : image.placementGroups().values()) {
            view(image, group.raftGroupId(), group.replicaSet())
                    .ifPresent(view -> views.put(group.id(), view));
        }
        Set<String> up = new HashSet<>();
        Set<String> away = new HashSet<>();
        Set<String> arrived = new HashSet<>();
        List<ClusterSight.Held> held = new ArrayList<>();
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>();
        for (StorageNode node : image.nodes().values()) {
            boolean joins = node.duty().state() == NodeDuty.State.JOINING;
            if (!isUp(node.name())) {
                boolean expected = joins || node.duty().inMaintenance(nowMs);
                if (!expected && replaceAfterMs > 0 && unheardMs(node.name()) > replaceAfterMs) {
                    away.add(node.name());
                }
                continue;
            }
            NodeHeartbeat heartbeat = of(node.name()).orElseThrow();
            List<DataDir> told = heartbeat.node().dataDirs();
            // A node learns a moment after the map that a disk was added or removed.
            if (joins
                    ? !told.equals(node.dataDirs())
                    : Collections.disjoint(told, node.dataDirs())) {
                // Another's, or a former one's: it is not the node that the map means.
                continue;
            }
            up.add(node.name());
            if (joins) {
                arrived.add(node.name());
            }
            heartbeat
                    .replicas()
                    .forEach(
                            report ->
                                    held.add(
                                            new ClusterSight.Held(
                                                    report.dataDir(), report.status().groupId())));
            rooms.putAll(disks.rooms(heartbeat));
        }
        return new ClusterSight(
                views,
                view(image, image.metaGroupId(), image.metaReplicas()),
                up,
                away,
                arrived,
                held,
                rooms,
                ranks.ranks(),
                disks.sight(image, rooms, replaceAfterMs, nowMs),
                nowMs);
    }

    /** For how long a node has not been heard: not longer than this node has listened. */
    public long unheardMs(String node) {
        return lastSeenMs(node).orElseGet(this::gatheringMs);
    }

    private Optional<LeaderView> view(ClusterImage image, UUID raftGroupId, ReplicaSet set) {
        return leading(raftGroupId)
                .map(
                        report ->
                                new LeaderViews(this, image)
                                        .of(report.dataDir(), report.status(), set));
    }

    synchronized long stableMs(UUID raftGroupId, UUID leader) {
        return leaders.sinceNanos(raftGroupId, leader).map(this::ageMs).orElse(0L);
    }

    private long ageMs(long sinceNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - sinceNanos);
    }
}
