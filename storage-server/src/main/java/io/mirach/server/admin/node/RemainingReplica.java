package io.mirach.server.admin.node;

import io.mirach.model.Replica;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.Salvage;
import io.mirach.server.cluster.observation.NodeHeartbeat.ReplicaReport;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** A replica of a group that may need a recovery, and its last report. */
record RemainingReplica(
        Replica replica,
        Optional<ReplicaReport> report,
        boolean up,
        boolean mixed,
        boolean unproven) {
    static final long UNKNOWN = -1;

    // As Raft compares logs.
    private static final Comparator<LogPosition> BY_LOG =
            Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

    static final Comparator<RemainingReplica> BEST_LAST =
            Comparator.comparing((RemainingReplica left) -> !left.mixed)
                    .thenComparing(RemainingReplica::reach, BY_LOG)
                    .thenComparing(left -> left.salvage().isEmpty())
                    .thenComparing(left -> !left.unproven)
                    .thenComparingLong(RemainingReplica::applied);

    /**
     * Whether one of the voters that are present leads, or could win an election. Mixed replicas
     * vote, but cannot lead.
     */
    static boolean canElect(List<RemainingReplica> present, int voters) {
        return present.stream()
                .filter(candidate -> !candidate.mixed)
                .anyMatch(
                        candidate ->
                                2
                                                * present.stream()
                                                        .filter(voter -> voter.supports(candidate))
                                                        .count()
                                        > voters);
    }

    private boolean supports(RemainingReplica candidate) {
        Optional<LogPosition> own = report.flatMap(ReplicaReport::lastEntry);
        Optional<LogPosition> other = candidate.report.flatMap(ReplicaReport::lastEntry);
        // Logs that still grow were reported at different moments.
        if (candidate.status().role() == ReplicaStatus.Role.LEADER
                || own.isEmpty()
                || other.isEmpty()) {
            return true;
        }
        // A candidate that knows of a commit ignores the vote of an empty log.
        return BY_LOG.compare(own.get(), other.get()) <= 0
                && (own.get().index() >= 0 || candidate.status().commitIndex() < 0);
    }

    private ReplicaStatus status() {
        return report.orElseThrow().status();
    }

    Optional<Salvage> salvage() {
        return report.flatMap(ReplicaReport::salvage);
    }

    boolean isUsable() {
        if (!up || report.filter(r -> r.damage().beyondRepair().isEmpty()).isEmpty()) {
            return false;
        }
        if (status().role() == ReplicaStatus.Role.LOST) {
            return salvage().isPresent();
        }
        // After a restart without a leader, all that it has may be in its log.
        return applied() >= 0 || (!mixed && status().logStartIndex() == 0);
    }

    /** Neither a quarantined replica votes, nor one that has stopped at damaged records. */
    boolean votes() {
        return up
                && report.isPresent()
                && status().role() != ReplicaStatus.Role.LOST
                && (status().role() != ReplicaStatus.Role.CLOSED
                        || report.get().damage().beyondRepair().isEmpty());
    }

    /** The position that a recovery from it would reach, at least. */
    private LogPosition reach() {
        return salvage()
                .map(Salvage::last)
                .or(() -> report.map(r -> r.lastEntry().orElse(r.status().applied())))
                .orElse(LogPosition.NONE);
    }

    /** For a quarantined replica, how far a recovery would apply its log. */
    long applied() {
        return salvage().isPresent()
                ? reach().index()
                : report.map(r -> r.status().applied().index()).orElse(UNKNOWN);
    }

    /** The newest entry that it knows some replica to have had. */
    long newest() {
        if (report.isEmpty()) {
            return UNKNOWN;
        }
        // A mixed replica does not apply what it has acknowledged.
        long own = mixed ? reach().index() : applied();
        long committed = salvage().map(Salvage::appliedIndex).orElse(status().commitIndex());
        return status().followers().stream()
                .mapToLong(ReplicaStatus.Follower::matchIndex)
                .reduce(Math.max(own, committed), Math::max);
    }
}
