package io.mirach.server.telemetry;

import io.mirach.metrics.ChangingGauges;
import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.store.space.Room;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/** Metrics of a node's replicas and data dirs, of one moment. */
public final class ReplicaMetrics {
    /** What there is to show. */
    public record Observed(
            List<NodeHeartbeat.ReplicaReport> replicas,
            ClusterImage image,
            List<NodeHeartbeat.DirUsage> dirs,
            List<NodeHeartbeat.Backfill> backfills) {}

    private final Observed seen;
    private final ChangingGauges.Look look;
    private final Map<UUID, String> groupNames;

    private ReplicaMetrics(Observed seen, ChangingGauges.Look look) {
        this.seen = seen;
        this.look = look;
        this.groupNames = groupNames(seen.image());
    }

    static void show(Observed seen, ChangingGauges.Look look) {
        new ReplicaMetrics(seen, look).addAll();
        look.show();
    }

    private void addAll() {
        mapVersion();
        scrubbed();
        replicas(
                "mirach_replica_leads",
                "1 on the leader of the group, 0 on its other replicas.",
                r -> r.role() == ReplicaStatus.Role.LEADER ? 1 : 0);
        replicas(
                "mirach_replica_lost",
                "1 if the replica was found damaged and is set aside, else 0.",
                r -> r.role() == ReplicaStatus.Role.LOST ? 1 : 0);
        reports(
                "mirach_replica_damaged_blocks",
                "Blocks that are not intact and not repaired yet.",
                r -> r.damage().weight());
        reports(
                "mirach_replica_repaired_blocks",
                "Blocks repaired from another replica since the node started.",
                r -> r.damage().repaired());
        reports(
                "mirach_replica_unmerged_bytes",
                "On the group's leader: what is still to be copied or dropped"
                        + " until nothing is left of deleted snapshots.",
                NodeHeartbeat.ReplicaReport::unmergedBytes);
        replicas("mirach_replica_term", "Raft term.", ReplicaStatus::term);
        replicas(
                "mirach_replica_applied_index",
                "The newest index applied.",
                r -> r.applied().index());
        replicas(
                "mirach_replica_durable_index",
                "The newest index whose effects are on disk.",
                r -> r.durable().index());
        replicas(
                "mirach_replica_commit_index",
                "The newest index known to be committed.",
                ReplicaStatus::commitIndex);
        replicas(
                "mirach_replica_log_bytes",
                "Bytes that the Raft log takes on disk.",
                ReplicaStatus::logBytes);
        backfills(
                "mirach_backfill_left_bytes",
                "What is still to be copied to bring the replica up.",
                b -> (b.totalBlocks() - b.doneBlocks()) * Block.BYTES);
        backfills(
                "mirach_backfill_bytes_per_second",
                "How fast the replica is brought up.",
                NodeHeartbeat.Backfill::bytesPerSecond);
        dirs(
                "mirach_dir_capacity_bytes",
                "Size of a data dir's file system.",
                NodeHeartbeat.DirUsage::capacityBytes);
        dirs(
                "mirach_dir_available_bytes",
                "Free on a data dir's file system.",
                NodeHeartbeat.DirUsage::availableBytes);
        dirs(
                "mirach_dir_used_bytes",
                "Taken by Mirach's own files in a data dir.",
                NodeHeartbeat.DirUsage::usedBytes);
        dirs(
                "mirach_dir_sync_milliseconds",
                "How long an fsync of a Raft log takes of late; 0 if there was" + " none.",
                NodeHeartbeat.DirUsage::syncMs);
        dirs(
                "mirach_dir_sync_seconds",
                "How long an fsync of a Raft log takes of late; 0 if there was none.",
                dir -> dir.syncMs() / 1000.0);
        dirs(
                "mirach_dir_room_is_low",
                "1 while writes are refused for lack of space on a data dir's disk.",
                dir -> dir.room() == Room.LOW ? 1 : 0);
    }

    private void mapVersion() {
        look.add(
                "mirach_map_version",
                "Version of the cluster map known here.",
                seen.image().version());
    }

    private void scrubbed() {
        for (PlacementGroup group : seen.image().placementGroups().values()) {
            look.add(
                    "mirach_group_scrubbed_timestamp_seconds",
                    "When the last scrub that found the group well began; 0: never.",
                    group.scrub().scrubbedAtMs() / 1000,
                    "group",
                    group.id().toString());
        }
    }

    private void replicas(String name, String help, ToLongFunction<ReplicaStatus> value) {
        reports(name, help, report -> value.applyAsLong(report.status()));
    }

    private void reports(
            String name, String help, ToLongFunction<NodeHeartbeat.ReplicaReport> value) {
        // One series for a group, also while it has two replicas here.
        Map<UUID, Long> highest = new HashMap<>();
        seen.replicas()
                .forEach(r -> highest.merge(r.status().groupId(), value.applyAsLong(r), Math::max));
        highest.forEach(
                (group, shown) ->
                        look.add(
                                name,
                                help,
                                shown,
                                "group",
                                groupNames.getOrDefault(group, group.toString())));
    }

    /** Of every replica; 0 for those that are not being brought up. */
    private void backfills(String name, String help, ToLongFunction<NodeHeartbeat.Backfill> value) {
        replicas(
                name,
                help,
                replica ->
                        seen.backfills().stream()
                                .filter(b -> b.raftGroupId().equals(replica.groupId()))
                                .mapToLong(value)
                                .sum());
    }

    private void dirs(String name, String help, ToDoubleFunction<NodeHeartbeat.DirUsage> value) {
        for (NodeHeartbeat.DirUsage dir : seen.dirs()) {
            look.add(name, help, value.applyAsDouble(dir), "dir", dir.path());
        }
    }

    private static Map<UUID, String> groupNames(ClusterImage image) {
        Map<UUID, String> names = new HashMap<>();
        names.put(image.metaGroupId(), "meta");
        for (PlacementGroup group : image.placementGroups().values()) {
            names.put(group.raftGroupId(), group.id().toString());
        }
        return names;
    }
}
