package io.mirach.server.cluster.observation;

import io.mirach.raft.ReplicaStatus;
import java.util.List;
import java.util.Optional;

/** What a node has told the meta leader of its replicas, and need not tell again. Thread-safe. */
public final class ReportedReplicas {
    // The leader makes no difference between followers that answered within so long.
    private static final long IN_CONTACT_MS = 1_000;

    private List<NodeHeartbeat.ReplicaReport> told = List.of();
    private long stamp;
    private boolean known;
    private int beatsSinceAnswer;

    /**
     * @param firstStamp one that no former life of this node came near
     */
    public ReportedReplicas(long firstStamp) {
        this.stamp = firstStamp;
    }

    /** A heartbeat as it is to be sent. */
    public synchronized NodeHeartbeat shorten(NodeHeartbeat whole) {
        List<NodeHeartbeat.ReplicaReport> now =
                whole.replicas().stream().map(ReportedReplicas::steady).toList();
        if (!now.equals(told)) {
            told = now;
            stamp++;
            known = false;
        }
        return new NodeHeartbeat(
                whole.node(),
                whole.dirs(),
                known ? List.of() : now,
                whole.backfills(),
                whole.levels(),
                new NodeHeartbeat.Reports(stamp, known),
                whole.run());
    }

    /** Whether a heartbeat need not be sent: in a large cluster, most without news. */
    public synchronized boolean spare(NodeHeartbeat heartbeat, int nodes) {
        return ++beatsSinceAnswer < HeartbeatTimes.quietBeats(nodes)
                && heartbeat.isShort()
                && heartbeat.backfills().isEmpty()
                && !heartbeat.run().probation().hasNews();
    }

    /** Returns whether the heartbeat has counted. A short one does not at a new leader. */
    public synchronized boolean answered(NodeHeartbeat sent, HeartbeatReply reply) {
        known = reply.stamp().equals(Optional.of(stamp));
        beatsSinceAnswer = 0;
        return reply.stamp().isPresent() || !sent.isShort();
    }

    private static NodeHeartbeat.ReplicaReport steady(NodeHeartbeat.ReplicaReport report) {
        ReplicaStatus status = report.status();
        return new NodeHeartbeat.ReplicaReport(
                report.dataDir(),
                new ReplicaStatus(
                        status.groupId(),
                        status.role(),
                        status.term(),
                        status.leader(),
                        status.applied(),
                        status.durable(),
                        status.commitIndex(),
                        status.logStartIndex(),
                        status.logBytes(),
                        status.followers().stream().map(ReportedReplicas::steady).toList(),
                        status.members(),
                        status.configurationIndex()),
                report.lostBecause(),
                report.damage(),
                report.unmergedBytes(),
                report.liveBytes(),
                report.lastEntry(),
                report.salvage());
    }

    private static ReplicaStatus.Follower steady(ReplicaStatus.Follower follower) {
        return follower.lastContactMs() < IN_CONTACT_MS
                ? new ReplicaStatus.Follower(
                        follower.peer(),
                        follower.matchIndex(),
                        0,
                        follower.needsBackfill(),
                        follower.distrust())
                : follower;
    }
}
