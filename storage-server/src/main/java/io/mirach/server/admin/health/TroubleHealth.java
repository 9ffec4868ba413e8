package io.mirach.server.admin.health;

import io.mirach.admin.StatusView.Health;
import io.mirach.config.WrittenSize;
import io.mirach.model.ClusterImage;
import io.mirach.server.cluster.observation.DirTrouble;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.List;

/** Names the disks that hold writes back, and those whose background jobs keep failing. */
record TroubleHealth(ClusterImage image, NodeObservations seen, HealthReasons reasons) {
    void judge() {
        image.nodes().keySet().stream().sorted().filter(seen::isUp).forEach(this::judge);
    }

    private void judge(String node) {
        for (NodeHeartbeat.DirUsage dir :
                seen.of(node).map(NodeHeartbeat::dirs).orElse(List.of())) {
            if (dir.trouble().isPresent()) {
                DirTrouble trouble = dir.trouble().get();
                String disk = dir.path() + " on node " + node;
                trouble.throttledTo().ifPresent(rate -> judgeThrottle(disk, rate));
                judgeJobs(node, disk, trouble.failingJobs());
            }
        }
    }

    /** One severity for both: a gate that hovers around WAIT must not fill the event history. */
    private void judgeThrottle(String disk, long bytesPerSecond) {
        reasons.add(
                Health.WARN,
                "WRITES_THROTTLED",
                disk
                        + " holds writes back, or just did, until garbage collection frees space: "
                        + (bytesPerSecond == 0
                                ? "writes to its PGs wait"
                                : "each of its PGs may write "
                                        + WrittenSize.format(bytesPerSecond)
                                        + "/s"),
                "mirach df; if it lasts: discard, delete volumes or snapshots, or add disks");
    }

    private void judgeJobs(String node, String disk, List<DirTrouble.FailingJob> jobs) {
        List<String> all = jobs.stream().map(TroubleHealth::described).toList();
        if (!all.isEmpty()) {
            reasons.add(
                    Health.WARN,
                    "JOB_FAILING",
                    disk + ": " + all.get(0) + (all.size() > 1 ? "; other jobs fail too" : ""),
                    "see the log of node " + node + "; on it: mirach doctor",
                    all);
        }
    }

    private static String described(DirTrouble.FailingJob job) {
        return "%s has been failing for %s: %s"
                .formatted(job.name(), ClockHealth.span(job.forMs()), job.error());
    }
}
