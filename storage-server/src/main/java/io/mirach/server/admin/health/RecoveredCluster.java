package io.mirach.server.admin.health;

import io.mirach.admin.ClusterRecoveryView;
import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Opcode;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.ReplicaOrder;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryCommand;
import io.mirach.server.recovery.Stocktaking;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What an administrator has to know and do after a recovery of the meta group. Blocks. */
public final class RecoveredCluster {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveredCluster.class);
    private static final String DISCARD = "mirach cluster recover --discard-old";

    private record Held(StorageNode node, UUID dataDir, UUID raftGroupId) {}

    private final MetaLeader leader;
    private final NodeObservations seen;

    public RecoveredCluster(MetaLeader leader, NodeObservations seen) {
        this.leader = leader;
        this.seen = seen;
    }

    List<StatusView.Reason> reasons() {
        MetaState state = leader.state();
        HealthReasons reasons = new HealthReasons();
        state.recovery().ifPresent(recovery -> judge(state, recovery, reasons));
        return reasons.sorted();
    }

    private void judge(MetaState state, MetaRecovery recovery, HealthReasons reasons) {
        ClusterImage image = state.image().orElseThrow();
        String what =
                "the metadata group was recovered from "
                        + recovery.survivor()
                        + " at "
                        + Instant.ofEpochSecond(recovery.atMs() / 1000);
        if (!recovery.stockTaken()) {
            List<String> awaited =
                    Stocktaking.awaited(image, seen).stream()
                            .map(group -> group + " has no leader")
                            .toList();
            reasons.add(
                    StatusView.Health.ERROR,
                    ClusterRecoveryView.RECOVERING,
                    what
                            + "; no volume is served until all placement groups have said what they hold",
                    awaited.isEmpty()
                            ? "mirach status --watch"
                            : "start all nodes that are left; then: mirach pg recover all --dry-run",
                    awaited);
        } else if (recovery.awaitsCheck()) {
            List<String> findings = findings(image, recovery);
            reasons.add(
                    StatusView.Health.WARN,
                    ClusterRecoveryView.RECOVERED,
                    what
                            + ", and may have lost the latest configuration changes; snapshots and backups do not expire until you end the recovery; volumes that differed from its map: "
                            + findings.size(),
                    "check them and redo the latest configuration changes, as docs/recovery.md says; then: "
                            + DISCARD,
                    findings);
        }
        int disabled = state.security().map(known -> known.disabled().size()).orElse(0);
        if (disabled > 0) {
            reasons.add(
                    StatusView.Health.WARN,
                    ClusterRecoveryView.REVOCATIONS_IN_DOUBT,
                    "the recovery may have lost revocations, so users, drivers, gateways and NBD clients are disabled: "
                            + disabled,
                    "as root on a node, check 'mirach access ls' and revoke again; then: mirach access confirm");
        } else if (recovery.awaitsCheck()
                && state.security().isPresent()
                && state.level().inForce() < ClusterLevel.SAFE_DEFAULTS) {
            reasons.add(
                    StatusView.Health.WARN,
                    ClusterRecoveryView.REVOCATIONS_IN_DOUBT,
                    "keys and tokens that were revoked shortly before the metadata group was lost may be valid again",
                    "revoke them again; see: mirach access ls");
        }
        List<String> kept = kept(image, recovery.awaitsCheck());
        if (recovery.stockTaken() && !kept.isEmpty()) {
            reasons.add(
                    StatusView.Health.WARN,
                    ClusterRecoveryView.REPLICAS_KEPT,
                    "replicas that the recovered map does not name are kept: " + kept.size(),
                    "when all is checked: " + DISCARD,
                    kept);
        }
    }

    private static List<String> findings(ClusterImage image, MetaRecovery recovery) {
        return recovery.findings().entrySet().stream()
                .flatMap(
                        each ->
                                image
                                        .volumes()
                                        .find(new VolumeId(Long.parseLong(each.getKey())))
                                        .map(
                                                volume ->
                                                        "volume "
                                                                + volume.name()
                                                                + ": "
                                                                + each.getValue())
                                        .stream())
                .sorted()
                .toList();
    }

    /**
     * @param strays also replicas of known groups, which the reconciler would remove otherwise
     */
    private List<String> kept(ClusterImage image, boolean strays) {
        Map<UUID, ReplicaSet> sets =
                new HashMap<>(Map.of(image.metaGroupId(), image.metaReplicas()));
        image.placementGroups()
                .values()
                .forEach(group -> sets.put(group.raftGroupId(), group.replicaSet()));
        Set<UUID> known = knownGroups(image);
        List<String> kept = new ArrayList<>();
        for (Held held : held()) {
            ReplicaSet set = sets.get(held.raftGroupId());
            if (!known.contains(held.raftGroupId())
                    || (strays
                            && set != null
                            && !set.holders()
                                    .contains(new Replica(held.node().name(), held.dataDir())))) {
                kept.add(
                        held.node().name()
                                + ": a replica of "
                                + (MetaGeneration.isMeta(held.raftGroupId(), image.metaGroupId())
                                        ? "metadata"
                                        : "Raft")
                                + " group "
                                + held.raftGroupId());
            }
        }
        return kept;
    }

    private List<Held> held() {
        return leader.topology().nodes().values().stream()
                .filter(node -> seen.isUp(node.name()))
                .flatMap(
                        node ->
                                seen.of(node.name()).stream()
                                        .flatMap(beat -> beat.replicas().stream())
                                        .filter(
                                                report ->
                                                        node.dataDir(report.dataDir()).isPresent())
                                        .map(
                                                report ->
                                                        new Held(
                                                                node,
                                                                report.dataDir(),
                                                                report.status().groupId())))
                .toList();
    }

    private static Set<UUID> knownGroups(ClusterImage image) {
        Set<UUID> known = new HashSet<>(Set.of(image.metaGroupId()));
        for (PlacementGroup group : image.placementGroups().values()) {
            known.add(group.raftGroupId());
            group.recovery().ifPresent(recovery -> known.addAll(recovery.replaced()));
        }
        return known;
    }

    /** Ends the report, and deletes the replicas of Raft groups that the map does not know. */
    public void discard(long nowMs) throws InterruptedException {
        leader.awaitObserved();
        // The map is read last: a new group is in it before any node has a replica.
        List<Held> all = held();
        leader.change(new RecoveryCommand.RecoveryChecked(nowMs));
        Set<UUID> known = knownGroups(leader.wholeImage());
        for (Held held : all) {
            if (!known.contains(held.raftGroupId())) {
                leader.orderNode(
                        held.node(),
                        Opcode.REMOVE_REPLICA,
                        new ReplicaOrder.Remove(
                                held.dataDir(),
                                Optional.empty(),
                                held.raftGroupId(),
                                Long.MAX_VALUE));
                LOG.warn(
                        "The replica of {} on {} is deleted at an administrator's request",
                        held.raftGroupId(),
                        held.node().name());
            }
        }
    }
}
