package io.mirach.server.admin.leader;

import io.mirach.admin.PgView;
import io.mirach.model.Block;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import java.util.Optional;
import java.util.UUID;

/** Shows a replica by what its node, its leader and the map say of it. */
record MemberViews(NodeObservations seen) {
    // A follower answers several times a second; a pause of the whole machine is no silence.
    private static final long SILENT_MS = 10_000;

    PgView.Member of(
            Replica replica,
            UUID raftGroupId,
            Optional<ReplicaStatus> leader,
            boolean incoming,
            Proofs proofs) {
        Optional<NodeHeartbeat.ReplicaReport> report = seen.report(replica, raftGroupId);
        Optional<ReplicaStatus> own = report.map(NodeHeartbeat.ReplicaReport::status);
        Optional<ReplicaStatus.Follower> asFollower =
                leader.stream()
                        .flatMap(l -> l.followers().stream())
                        .filter(f -> f.peer().equals(replica.dataDir()))
                        .findFirst();
        boolean leads =
                own.isPresent()
                        && leader.isPresent()
                        && own.get().role() == ReplicaStatus.Role.LEADER
                        && own.get().term() == leader.get().term();
        String role =
                own.map(ReplicaStatus::role).map(Enum::name).orElse(ClusterReports.UNREACHABLE);
        if (!leads && role.equals(ReplicaStatus.Role.LEADER.name())) {
            // It has not yet heard of the newer term.
            role = ReplicaStatus.Role.FOLLOWER.name();
        }
        if (!leads && asFollower.filter(f -> f.lastContactMs() > SILENT_MS).isPresent()) {
            // Its node may be heard all the same, by another address.
            role = ClusterReports.UNREACHABLE;
        }
        return new PgView.Member(
                replica.node(),
                replica.dataDir(),
                role,
                own.map(status -> status.applied().index()).orElse(-1L),
                leads ? 0 : asFollower.map(f -> lag(leader.get(), f)).orElse(-1L),
                asFollower.map(ReplicaStatus.Follower::needsBackfill).orElse(false),
                seen.backfill(replica, raftGroupId).map(MemberViews::backfill),
                report.flatMap(NodeHeartbeat.ReplicaReport::lostBecause),
                incoming,
                report.map(NodeHeartbeat.ReplicaReport::damage)
                        .map(MemberViews::damage)
                        .orElse(PgView.Damage.NONE),
                proofs.certification(replica.dataDir()).flatMap(MemberViews::unproven));
    }

    private static Optional<PgView.Unproven> unproven(Proof proof) {
        return Optional.of(proof.cursor())
                .filter(at -> !proof.complete())
                .map(
                        at ->
                                new PgView.Unproven(
                                        at.doneBlocks() * Block.BYTES,
                                        at.totalBlocks() * Block.BYTES));
    }

    private static PgView.Damage damage(NodeHeartbeat.Damage seen) {
        return new PgView.Damage(seen.blocks(), seen.repaired(), seen.beyondRepair());
    }

    private static PgView.Backfill backfill(NodeHeartbeat.Backfill seen) {
        long left = (seen.totalBlocks() - seen.doneBlocks()) * Block.BYTES;
        return new PgView.Backfill(
                seen.round(),
                seen.doneBlocks() * Block.BYTES,
                seen.totalBlocks() * Block.BYTES,
                seen.bytesPerSecond(),
                seen.bytesPerSecond() == 0 ? -1 : left / seen.bytesPerSecond(),
                seen.problem());
    }

    private static long lag(ReplicaStatus leader, ReplicaStatus.Follower follower) {
        return Math.max(0, leader.commitIndex() - follower.matchIndex());
    }
}
