package io.mirach.server.admin.health;

import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView.Health;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.observation.NodeObservations;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Judges the health of placement groups and their replicas. */
final class GroupHealth {
    /** A replica that something is wrong with. */
    private record Troubled(PgView pg, PgView.Member member) {
        private static String progress(PgView.Backfill backfill) {
            return backfill.round() == 0
                    ? backfill.problem().orElse("waits for its turn")
                    : "round "
                            + backfill.round()
                            + ", "
                            + (backfill.doneBytes() >> 20)
                            + " of "
                            + (backfill.totalBytes() >> 20)
                            + " MiB";
        }

        private static String compared(PgView.Unproven proof) {
            return proof.totalBytes() == 0
                    ? "not compared yet"
                    : (proof.doneBytes() >> 20)
                            + " of "
                            + (proof.totalBytes() >> 20)
                            + " MiB compared";
        }

        private Optional<String> damage() {
            PgView.Damage damage = member.damage();
            return damage.beyondRepair()
                    .or(() -> Optional.of(damage.blocks() + " blocks are damaged"))
                    .filter(what -> !damage.intact());
        }

        @Override
        public String toString() {
            return name(pg)
                    + " on "
                    + member.node()
                    + ", data dir "
                    + member.dataDir()
                    + member.lostBecause()
                            .or(this::damage)
                            .or(() -> member.backfill().map(Troubled::progress))
                            .or(() -> member.unproven().map(Troubled::compared))
                            .map(because -> ": " + because)
                            .orElse(
                                    member.lagEntries() < 0
                                            ? ""
                                            : ": " + member.lagEntries() + " entries behind");
        }
    }

    private final HealthReasons reasons;
    private final NodeObservations seen;

    GroupHealth(HealthReasons reasons, NodeObservations seen) {
        this.seen = seen;
        this.reasons = reasons;
    }

    void judge(List<PgView> all, List<NodeSummary> nodes) {
        judgeServing(all.stream().filter(this::staysUnled).toList(), PgView.Condition.UNSERVED);
        judgeServing(all, PgView.Condition.CREATING);
        all.forEach(this::judgeRecovery);
        all.forEach(this::judgeScrub);
        all.forEach(this::judgeBackfills);
        Map<String, Map<String, List<Troubled>>> byNode = new HashMap<>();
        for (PgView pg : all) {
            for (PgView.Member member : pg.members()) {
                trouble(pg, member)
                        .ifPresent(
                                code ->
                                        byNode.computeIfAbsent(
                                                        member.node(), node -> new TreeMap<>())
                                                .computeIfAbsent(code, c -> new ArrayList<>())
                                                .add(new Troubled(pg, member)));
            }
        }
        for (NodeSummary node : nodes) {
            byNode.getOrDefault(node.name(), Map.of())
                    .forEach((code, replicas) -> judgeReplicas(code, replicas, node));
        }
    }

    /** The leader is looked up last: it may have been heard since the view was made. */
    private boolean staysUnled(PgView pg) {
        return !seen.changesLeader(pg.raftGroupId()) && seen.leader(pg.raftGroupId()).isEmpty();
    }

    /** It is told until somebody says that what is left of before may go. */
    private void judgeRecovery(PgView pg) {
        if (pg.recovery().filter(recovery -> !recovery.discards()).isEmpty()) {
            return;
        }
        PgView.Recovery recovery = pg.recovery().get();
        Instant at = Instant.ofEpochMilli(recovery.orderedAtMs()).truncatedTo(ChronoUnit.SECONDS);
        if (pg.state() == PgView.Condition.RECOVERING) {
            reasons.add(
                    Health.ERROR,
                    "PG_RECOVERING",
                    name(pg)
                            + (recovery.appliedIndex() < 0
                                    ? " is to be recreated empty on "
                                    : " is to go on from the replica on ")
                            + recovery.survivor()
                            + ", as requested at "
                            + at
                            + "; until it has taken over nothing is served",
                    "mirach pg ls --watch; the log of node " + recovery.survivor());
            return;
        }
        reasons.add(
                Health.WARN,
                "PG_RECOVERED",
                name(pg)
                        + (recovery.appliedIndex() < 0
                                ? " had lost every replica and was recreated empty at " + at
                                : " had lost its quorum and was recovered at "
                                        + at
                                        + " from the replica on "
                                        + recovery.survivor()
                                        + ", with possible loss")
                        + ": check what is on the volumes that use it; their snapshots and backups do not expire until you end the recovery"
                        + (recovery.leftOn().isEmpty()
                                ? ""
                                : "; what it was before is kept on "
                                        + String.join(", ", recovery.leftOn())),
                "when all is checked: mirach pg recover " + name(pg) + " --discard-old");
    }

    private void judgeBackfills(PgView pg) {
        for (PgView.Member member : pg.members()) {
            member.backfill()
                    .filter(backfill -> backfill.round() > 0)
                    .flatMap(PgView.Backfill::problem)
                    .ifPresent(
                            why ->
                                    reasons.add(
                                            Health.WARN,
                                            "BACKFILL_TOO_SLOW",
                                            "the backfill of %s on node %s cannot finish: %s"
                                                    .formatted(name(pg), member.node(), why),
                                            "look at that node's link and disk, or limit the volumes' write rates"));
        }
    }

    private void judgeScrub(PgView pg) {
        pg.scrub()
                .finding()
                .ifPresent(
                        finding ->
                                reasons.add(
                                        Health.ERROR,
                                        "PG_DIFFERENT",
                                        name(pg) + ": " + finding,
                                        "mirach pg verify " + name(pg)));
    }

    private void judgeServing(List<PgView> all, PgView.Condition condition) {
        List<PgView> groups = all.stream().filter(pg -> pg.state() == condition).toList();
        if (groups.isEmpty()) {
            return;
        }
        boolean one = groups.size() == 1;
        List<String> items = one ? List.of() : groups.stream().map(GroupHealth::name).toList();
        if (condition == PgView.Condition.UNSERVED) {
            reasons.add(
                    Health.ERROR,
                    "PG_NO_LEADER",
                    names(groups)
                            + (one
                                    ? " has no leader: nothing in it is served"
                                    : " have no leader: nothing in them is served"),
                    one
                            ? "mirach node ls; if its disks are gone: mirach pg recover "
                                    + name(groups.get(0))
                                    + " --dry-run"
                            : "mirach node ls; if their disks are gone: mirach pg recover PG"
                                    + " --dry-run",
                    items);
        } else {
            reasons.add(
                    Health.WARN,
                    "PG_CREATING",
                    names(groups) + (one ? " is" : " are") + " being created",
                    "mirach pg ls --watch; if its nodes are gone: mirach pg recover PG --empty",
                    items);
        }
    }

    /** What is wrong with a replica of a group that is served, or lost whether served or not. */
    private Optional<String> trouble(PgView pg, PgView.Member member) {
        if (member.incoming()) {
            // Its state says nothing of those that count.
            return Optional.empty();
        }
        if (member.lostBecause().isPresent()) {
            return Optional.of("REPLICA_LOST");
        }
        if (pg.state() != PgView.Condition.DEGRADED && pg.state() != PgView.Condition.HEALTHY) {
            return Optional.empty();
        }
        if (!member.damage().intact()) {
            return Optional.of("REPLICA_DAMAGED");
        }
        if (member.needsBackfill()) {
            return Optional.of("REPLICA_NEEDS_BACKFILL");
        }
        if (member.role().equals(ClusterReports.UNREACHABLE)) {
            return Optional.of("REPLICA_MISSING");
        }
        if (member.role().equals(ReplicaStatus.Role.LISTENER.name())) {
            return Optional.of("REPLICA_WITHOUT_VOTE");
        }
        if (seen.stillReplicas().contains(member.dataDir(), pg.raftGroupId())) {
            return Optional.of("REPLICA_STALLED");
        }
        if (member.unproven().isPresent()) {
            return Optional.of("REPLICA_UNPROVEN");
        }
        return member.lagEntries() > ClusterReports.LAGGING_ENTRIES
                ? Optional.of("REPLICA_LAGS")
                : Optional.empty();
    }

    private void judgeReplicas(String code, List<Troubled> replicas, NodeSummary node) {
        String have =
                names(replicas.stream().map(Troubled::pg).toList())
                        + (replicas.size() == 1 ? " has" : " have")
                        + " a replica on "
                        + node.name();
        boolean down = node.state() == NodeSummary.State.DOWN;
        List<String> items = replicas.stream().map(Troubled::toString).toList();
        switch (code) {
            case "REPLICA_LOST" ->
                    reasons.add(
                            Health.ERROR,
                            code,
                            have
                                    + " that is lost: its log is not as the node left it, so it is"
                                    + " set aside and takes no part",
                            "mirach pg ls",
                            items);
            case "REPLICA_DAMAGED" ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + (replicas.stream()
                                                    .anyMatch(
                                                            r ->
                                                                    r.member()
                                                                            .damage()
                                                                            .beyondRepair()
                                                                            .isPresent())
                                            ? " that is to be rebuilt"
                                            : " with damaged blocks: they are not served from"
                                                    + " there, and repaired from another one")
                                    + "; the disk may be failing",
                            "mirach pg ls --watch",
                            items);
            case "REPLICA_MISSING" -> {
                if (down) {
                    reasons.add(
                            Health.WARN, code, have + ", which is down", "mirach node ls", items);
                } else if (replicas.stream()
                        .noneMatch(r -> seen.serves(node.name(), r.member().dataDir()))) {
                    reasons.add(
                            Health.WARN,
                            code,
                            have + ", on a disk that does not serve",
                            "mirach disk ls " + node.name(),
                            items);
                } else {
                    reasons.add(
                            Health.WARN,
                            code,
                            have + ", which is up and does not answer its leader",
                            "see that the nodes reach its raft-address, also with large packets (MTU)",
                            items);
                }
            }
            case "REPLICA_STALLED" ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + " that stands still: it applies nothing, though more is committed",
                            "look at the disk and the log of that node; restart it if it stays so",
                            items);
            case "REPLICA_UNPROVEN" ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + " that is new and unverified: it votes, and its blocks are"
                                    + " being compared",
                            "mirach pg ls --watch",
                            items);
            case "REPLICA_WITHOUT_VOTE" ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + " that is being rebuilt: it has no vote until it is verified"
                                    + " to hold what the others hold",
                            "mirach pg ls --watch",
                            items);
            case "REPLICA_NEEDS_BACKFILL" ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + (down ? ", which is down and" : " that")
                                    + " has fallen behind the log that is kept"
                                    + (replicas.stream()
                                                    .anyMatch(
                                                            r -> r.member().backfill().isPresent())
                                            ? ", and is being brought up"
                                            : ""),
                            "mirach pg ls --watch",
                            items);
            default ->
                    reasons.add(
                            Health.WARN,
                            code,
                            have
                                    + " that is up to "
                                    + replicas.stream()
                                            .mapToLong(r -> r.member().lagEntries())
                                            .max()
                                            .orElse(0)
                                    + " entries behind",
                            "mirach pg ls --watch",
                            items);
        }
    }

    private static String name(PgView pg) {
        return pg.id() == 0 ? "the metadata group" : "pg" + pg.id();
    }

    /** Names one or two of them, counts more. */
    private static String names(List<PgView> groups) {
        List<PgView> placement = groups.stream().filter(pg -> pg.id() != 0).toList();
        String counted =
                placement.size() > 1
                        ? placement.size() + " placement groups"
                        : placement.stream().map(GroupHealth::name).findFirst().orElse("");
        if (placement.size() == groups.size()) {
            return counted;
        }
        return placement.isEmpty() ? "the metadata group" : "the metadata group and " + counted;
    }
}
