package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.HeardFindings;
import io.mirach.server.probation.ProbationReport;
import io.mirach.server.probation.ProbationTerm;
import io.mirach.server.probation.Rank;
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The ranks of all data dirs, as the meta leader knows them. It hears what probers, gateways and
 * the nodes themselves found, and itself judges disks. Thread-safe.
 */
public final class HeardRanks {
    private static final long COMPLAINT_LASTS_MS = 12_000;

    // A new gateway that misses the meta leader cannot register. But names must not pile up.
    static final int UNREGISTERED_BELOW = 1_000;

    private record Accused(List<StorageNode> nodes, int among, long atNanos) {}

    private final LongSupplier nanoTime;
    private final HeardFindings ofProbers = new HeardFindings();
    private final HeardFindings ofNodes = new HeardFindings();
    private final HeardFindings ofHandOvers = new HeardFindings();
    private final SlowDisks disks = new SlowDisks();
    private final Map<String, Accused> byGateway = new TreeMap<>();

    HeardRanks(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void clear() {
        List.of(ofProbers, ofNodes, ofHandOvers).forEach(HeardFindings::clear);
        disks.clear();
        byGateway.clear();
    }

    synchronized void heard(NodeHeartbeat heartbeat) {
        long now = nanoTime.getAsLong();
        String node = heartbeat.node().name();
        ProbationReport report = heartbeat.run().probation();
        ofProbers.heard(node, report.verdicts(), now);
        ofNodes.heard(node, report.own(), now);
        disks.heard(heartbeat.dirs().stream().map(dir -> speed(heartbeat, dir)).toList(), now);
    }

    private static SlowDisks.Speed speed(NodeHeartbeat heartbeat, NodeHeartbeat.DirUsage dir) {
        return new SlowDisks.Speed(
                dir.dataDir(),
                heartbeat.disks().stream()
                        .filter(disk -> disk.dataDir().equals(Optional.of(dir.dataDir())))
                        .map(DiskReport::deviceClass)
                        .findFirst()
                        .orElse(Pool.DEFAULT_CLASS),
                dir.syncMs(),
                heartbeat.run().probation().reads().stream()
                        .filter(reads -> reads.dataDir().equals(dir.dataDir()))
                        .findFirst());
    }

    /** For the health checks. The nodes in question hear of it directly. */
    public synchronized void heard(Complaint complaint, ClusterImage image) {
        if (complaint.unreachable().isEmpty()) {
            byGateway.remove(complaint.gateway());
            return;
        }
        long now = nanoTime.getAsLong();
        byGateway.values().removeIf(last -> ageMs(last.atNanos(), now) >= COMPLAINT_LASTS_MS);
        if (byGateway.size() >= UNREGISTERED_BELOW
                && !image.gateways().containsKey(complaint.gateway())) {
            return;
        }
        List<StorageNode> nodes =
                image.nodes().values().stream()
                        .filter(node -> complaint.unreachable().contains(node.nativeAddress()))
                        .toList();
        byGateway.put(complaint.gateway(), new Accused(nodes, image.nodes().size(), now));
    }

    /**
     * A data dir did not take over a group, so others go first for a term.
     *
     * @param group empty for the meta group
     */
    public synchronized void failedToLead(UUID dataDir, Optional<PlacementGroupId> group) {
        long ms = ProbationTerm.FIRST.toMillis();
        Finding failed =
                Finding.of(dataDir, Cause.CATCHING_UP, "did not take over", ms)
                        .in(group.stream().toList());
        ofHandOvers.heard(dataDir + " " + group, List.of(failed), nanoTime.getAsLong());
    }

    private static Stream<UUID> dirsOf(StorageNode node) {
        return node.dataDirs().stream().map(DataDir::id);
    }

    private static long ageMs(long sinceNanos, long nowNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos - sinceNanos);
    }

    private Optional<Accused> complaintOf(String gateway) {
        return Optional.ofNullable(byGateway.get(gateway))
                .filter(last -> ageMs(last.atNanos(), nanoTime.getAsLong()) < COMPLAINT_LASTS_MS);
    }

    /** The nodes that run, and that a gateway does not reach. */
    public synchronized List<String> unreachableFrom(String gateway) {
        List<StorageNode> accused = complaintOf(gateway).map(Accused::nodes).orElse(List.of());
        if (accused.isEmpty()) {
            return List.of();
        }
        Ranks ranks = ranks();
        return accused.stream()
                .filter(node -> isOnlyCutOff(node, ranks))
                .map(StorageNode::name)
                .sorted()
                .toList();
    }

    /**
     * A node that tells of a complaint runs. If probers suspect it, the fault is its own, and not
     * that of one path to it.
     */
    private static boolean isOnlyCutOff(StorageNode node, Ranks ranks) {
        List<Cause> causes =
                dirsOf(node)
                        .flatMap(dir -> ranks.against(dir).stream())
                        .map(Finding::cause)
                        .toList();
        return causes.contains(Cause.GATEWAY_CUT)
                && causes.stream()
                        .noneMatch(
                                cause -> cause.rank() == Rank.UNREACHABLE || cause.isSuspicion());
    }

    /** Then the fault is the gateway's. */
    public synchronized boolean isCutFromMost(String gateway) {
        return complaintOf(gateway)
                .filter(last -> 2 * unreachableFrom(gateway).size() > last.among())
                .isPresent();
    }

    /** Whether a gateway is heard through other nodes, at least. */
    synchronized boolean complains(String gateway) {
        return complaintOf(gateway).isPresent();
    }

    /** What this leader itself holds against a node's data dirs. */
    public synchronized List<Finding> against(StorageNode node) {
        long now = nanoTime.getAsLong();
        return dirsOf(node).flatMap(dir -> disks.against(dir, now).stream()).toList();
    }

    public synchronized Ranks ranks() {
        long now = nanoTime.getAsLong();
        List<Finding> all = new ArrayList<>(ofProbers.seconded(now));
        all.addAll(disks.findings(now));
        all.addAll(ofHandOvers.all(now));
        // With what former leaders have found.
        all.addAll(ofNodes.all(now));
        return Ranks.of(all);
    }
}
