package io.mirach.server.admin.health;

import io.mirach.admin.StatusView.Health;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.Ranks;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/** Names the nodes and disks that are on probation, with the evidence. */
record ProbationHealth(ClusterImage image, NodeObservations seen, HealthReasons reasons) {
    private static final String EFFECT = ". It leads no group that a better disk can lead";

    static boolean isSlow(Ranks ranks, UUID dataDir) {
        return ranks.against(dataDir).stream()
                .map(Finding::cause)
                .anyMatch(cause -> cause == Cause.SLOW_DISK || cause.isSuspicion());
    }

    void judge() {
        Ranks ranks = seen.ranks().ranks();
        ranks.byDataDir().keySet().stream()
                .flatMap(dir -> image.nodeOfDataDir(dir).stream())
                .distinct()
                .sorted(Comparator.comparing(StorageNode::name))
                .forEach(node -> judge(node, ranks));
    }

    private void judge(StorageNode node, Ranks ranks) {
        node.dataDirs().stream()
                .flatMap(dir -> ranks.against(dir.id()).stream())
                .filter(finding -> finding.cause().isSuspicion())
                .findFirst()
                .ifPresent(finding -> judgeNode(node, finding));
        for (DataDir dir : node.dataDirs()) {
            ranks.find(dir.id(), Cause.SLOW_DISK).ifPresent(finding -> judgeDisk(node, finding));
        }
    }

    private void judgeNode(StorageNode node, Finding finding) {
        reasons.add(
                Health.WARN,
                "NODE_SUSPECT",
                "node " + node.name() + " " + finding.evidence() + EFFECT,
                "look at that node's links, cables and CPU load; on it: mirach doctor");
    }

    private void judgeDisk(StorageNode node, Finding finding) {
        String path =
                seen.of(node.name()).map(NodeHeartbeat::dirs).orElse(List.of()).stream()
                        .filter(dir -> dir.dataDir().equals(finding.dataDir()))
                        .map(NodeHeartbeat.DirUsage::path)
                        .findFirst()
                        .orElse("data dir " + finding.dataDir());
        reasons.add(
                Health.WARN,
                "DISK_SLOW",
                "%s on node %s is much slower than the others, or just was: it %s%s"
                        .formatted(path, node.name(), finding.evidence(), EFFECT),
                "look at that disk; if it stays so: mirach node drain " + node.name());
    }
}
