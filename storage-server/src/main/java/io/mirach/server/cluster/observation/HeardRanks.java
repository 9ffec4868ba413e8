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
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The ranks of all data dirs, as the meta leader knows them. It hears what probers found, and
 * itself judges disks and the complaints of gateways. Thread-safe.
 */
public final class HeardRanks {
    // Until then a gateway may have tried a node that had not started yet.
    private static final long STARTED_MS = 10_000;
    private static final long COMPLAINT_LASTS_MS = 12_000;

    // Until then a new leader may not have heard what its predecessor has granted.
    private static final long GATHERS_MS = 3_000;
    // A new gateway that misses the meta leader cannot register. But names must not pile up.
    static final int UNREGISTERED_BELOW = 1_000;
    private static final String GRANTED = "complaints";

    private record Beat(long atNanos, long startedNanos) {}

    private record Accused(List<String> nodes, boolean most, long atNanos) {}

    private final LongSupplier nanoTime;
    private final HeardFindings ofProbers = new HeardFindings();
    private final HeardFindings ofNodes = new HeardFindings();
    private final HeardFindings granted = new HeardFindings();
    private final SlowDisks disks = new SlowDisks();
    private final Map<String, Beat> beats = new HashMap<>();
    private final Map<String, Accused> byGateway = new TreeMap<>();
    private OptionalLong clearedNanos = OptionalLong.empty();

    HeardRanks(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void clear() {
        List.of(ofProbers, ofNodes, granted).forEach(HeardFindings::clear);
        disks.clear();
        beats.clear();
        byGateway.clear();
        clearedNanos = OptionalLong.of(nanoTime.getAsLong());
    }

    synchronized void heard(NodeHeartbeat heartbeat) {
        long now = nanoTime.getAsLong();
        String node = heartbeat.node().name();
        ProbationReport report = heartbeat.run().probation();
        beats.put(node, new Beat(now, now - TimeUnit.MILLISECONDS.toNanos(report.ageMs())));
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

    /** Grants it against one node at a time, so that no gateway can chase leaders around. */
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
        Ranks ranks = ranks();
        List<StorageNode> nodes =
                image.nodes().values().stream()
                        .filter(node -> complaint.unreachable().contains(node.nativeAddress()))
                        .filter(node -> ranThroughout(node, now) && !isConvicted(node, ranks))
                        .toList();
        boolean most = 2 * nodes.size() > image.nodes().size();
        byGateway.put(
                complaint.gateway(),
                new Accused(nodes.stream().map(StorageNode::name).sorted().toList(), most, now));
        Set<UUID> shunned =
                ranks.byDataDir().keySet().stream()
                        .filter(dir -> ranks.find(dir, Cause.GATEWAY_CUT).isPresent())
                        .collect(Collectors.toSet());
        boolean gathers = clearedNanos.stream().anyMatch(at -> ageMs(at, now) < GATHERS_MS);
        nodes.stream()
                .filter(node -> !most && !gathers)
                .filter(node -> shunned.isEmpty() || dirsOf(node).anyMatch(shunned::contains))
                .findFirst()
                .ifPresent(node -> grant(node, image, now));
    }

    /** Of a node that was killed, gateways complain before it counts as down. */
    private boolean ranThroughout(StorageNode node, long nowNanos) {
        Beat last = beats.get(node.name());
        return last != null
                && ageMs(last.atNanos(), nowNanos) < Complaint.AFTER_MS * 2 / 3
                && ageMs(last.startedNanos(), nowNanos) >= STARTED_MS;
    }

    /** Then the fault is the node's, and not that of one path to it. */
    private static boolean isConvicted(StorageNode node, Ranks ranks) {
        return dirsOf(node)
                .flatMap(dir -> ranks.against(dir).stream())
                .anyMatch(finding -> finding.cause().isSuspicion());
    }

    private void grant(StorageNode node, ClusterImage image, long nowNanos) {
        List<String> gateways =
                byGateway.keySet().stream()
                        .filter(gateway -> !isCutFromMost(gateway))
                        .filter(gateway -> unreachableFrom(gateway).contains(node.name()))
                        .toList();
        List<PlacementGroupId> groups =
                gateways.stream()
                        .flatMap(gateway -> image.access().volumesOf(gateway).stream())
                        .flatMap(volume -> image.volumes().find(volume).stream())
                        .flatMap(volume -> volume.slots().stream())
                        .distinct()
                        .sorted()
                        .toList();
        String evidence = "gets no data from gateway " + gateways.get(0);
        long leftMs = ProbationTerm.FIRST.toMillis();
        granted.heard(
                GRANTED,
                dirsOf(node)
                        .map(
                                dir ->
                                        new Finding(
                                                dir,
                                                Cause.GATEWAY_CUT,
                                                evidence,
                                                leftMs,
                                                COMPLAINT_LASTS_MS,
                                                Optional.of(groups)))
                        .toList(),
                nowNanos);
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
        return complaintOf(gateway).map(Accused::nodes).orElse(List.of());
    }

    /** Then the fault is the gateway's, and no leader moves. */
    public synchronized boolean isCutFromMost(String gateway) {
        return complaintOf(gateway).filter(Accused::most).isPresent();
    }

    /** Whether a gateway is heard through other nodes, at least. */
    synchronized boolean complains(String gateway) {
        return complaintOf(gateway).isPresent();
    }

    /** What this leader itself holds against a node's data dirs. */
    public synchronized List<Finding> against(StorageNode node) {
        long now = nanoTime.getAsLong();
        return Stream.concat(
                        dirsOf(node).flatMap(dir -> disks.against(dir, now).stream()),
                        granted.all(now).stream()
                                .filter(
                                        finding ->
                                                dirsOf(node).anyMatch(finding.dataDir()::equals)))
                .toList();
    }

    public synchronized Ranks ranks() {
        long now = nanoTime.getAsLong();
        List<Finding> all = new ArrayList<>(ofProbers.seconded(now));
        all.addAll(disks.findings(now));
        all.addAll(granted.all(now));
        // With what former leaders have found.
        all.addAll(ofNodes.all(now));
        return Ranks.of(all);
    }
}
