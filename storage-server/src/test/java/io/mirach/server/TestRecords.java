package io.mirach.server;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.VerificationView;
import io.mirach.model.AccessTable;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.DataDir;
import io.mirach.model.Export;
import io.mirach.model.Gateway;
import io.mirach.model.GroupTable;
import io.mirach.model.IoLimits;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.NodeDuty;
import io.mirach.model.NodeTable;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Protection;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.model.VolumeTable;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.protocol.cluster.GroupOrder.OpenVolume;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeHeartbeat.Backfill;
import io.mirach.server.cluster.observation.NodeHeartbeat.DirUsage;
import io.mirach.server.cluster.observation.NodeHeartbeat.ReplicaReport;
import io.mirach.server.metadata.VolumeCommand.CloneVolume;
import io.mirach.server.metadata.VolumeCommand.CreateVolume;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.ProbationReport;
import io.mirach.server.probation.Ranks;
import io.mirach.server.store.space.Room;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** Records with defaults for the fields that most tests do not care about. */
public final class TestRecords {
    private TestRecords() {}

    /** Without projects and layout. */
    public static ClusterImage bareImage(
            long version,
            UUID clusterId,
            UUID metaGroupId,
            ReplicaSet metaReplicas,
            Map<String, StorageNode> nodes,
            Map<PlacementGroupId, PlacementGroup> groups,
            Map<VolumeId, Volume> volumes,
            Map<VolumeId, VolumeAccess> access,
            Map<String, Gateway> gateways) {
        return new ClusterImage(
                version,
                clusterId,
                metaGroupId,
                metaReplicas,
                NodeTable.of(nodes),
                GroupTable.of(groups),
                VolumeTable.of(volumes),
                AccessTable.of(access),
                gateways,
                Map.of(),
                Optional.empty());
    }

    /** Without snapshots and limits. */
    public static Volume bareVolume(
            VolumeId id,
            String name,
            long sizeBytes,
            int extentBytes,
            List<PlacementGroupId> slots,
            LayerId head,
            Volume.State state,
            long createdAtMs) {
        return new Volume(
                id,
                name,
                sizeBytes,
                extentBytes,
                slots,
                head,
                state,
                createdAtMs,
                VolumeOptions.DEFAULT,
                List.of(),
                Optional.empty(),
                IoLimits.NONE,
                Optional.empty(),
                Optional.empty(),
                Lifecycle.NEW);
    }

    public static CreateVolumeRequest labelledVolume(String name, long size, VolumeLabels labels) {
        return new CreateVolumeRequest(
                name,
                size,
                0,
                labels,
                Optional.empty(),
                Optional.empty(),
                VolumeOptions.Change.NONE);
    }

    public static StorageNode nodeOf(
            String name,
            List<DataDir> dirs,
            String nativeAddress,
            String httpAddress,
            String zone,
            String rack,
            Map<String, String> labels) {
        return new StorageNode(
                name, dirs, nativeAddress, httpAddress, zone, rack, labels, NodeDuty.FULL);
    }

    public static ReplicaSet replicaSetOf(long version, List<Replica> replicas) {
        return new ReplicaSet(version, replicas, Optional.empty());
    }

    public static Gateway nbdGateway(String name, String host, List<String> uris) {
        return new Gateway(name, host, uris, List.of());
    }

    public static Export exportOf(
            VolumeId volume, String gateway, Attachment.Mode mode, long order) {
        return new Export(volume, gateway, mode, order, Optional.empty(), Optional.empty());
    }

    public static Snapshot snapshotOf(
            long id, String name, LayerId layer, long sizeBytes, Snapshot.State state, long atMs) {
        return new Snapshot(
                id,
                name,
                layer,
                sizeBytes,
                state,
                atMs,
                Optional.empty(),
                Protection.NONE,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    public static Sealing sealingOf(long snapshot, LayerId sealed, LayerId newHead) {
        return new Sealing(snapshot, sealed, newHead, Optional.empty());
    }

    public static SnapshotSchedule scheduleWith(List<SnapshotSchedule.Rule> rules) {
        return new SnapshotSchedule(rules, Optional.empty());
    }

    public static BackupStore backupStoreOf(
            String name, String address, UUID id, boolean writable, boolean locks) {
        return new BackupStore(name, address, id, writable, locks, Optional.empty());
    }

    public static Grant grantOf(
            Role role, String name, List<String> projects, List<String> hosts, long expiresAtMs) {
        return new Grant(
                role,
                name,
                projects,
                hosts,
                expiresAtMs,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    public static NodeHeartbeat heartbeat(
            StorageNode node,
            List<DirUsage> dirs,
            List<ReplicaReport> replicas,
            List<Backfill> backfills) {
        return new NodeHeartbeat(
                node,
                dirs,
                replicas,
                backfills,
                new NodeHeartbeat.Levels(ClusterLevel.NEWEST, ClusterLevel.OLDEST_SERVING),
                new NodeHeartbeat.Reports(0, false),
                run(0, List.of(), List.of(), Integer.MAX_VALUE));
    }

    /** A process that has served for a while, and has found no fault. */
    public static NodeHeartbeat.Run run(
            long id,
            List<NodeHeartbeat.Outvoted> outvoted,
            List<DiskReport> disks,
            int maxReplicas) {
        return new NodeHeartbeat.Run(
                id,
                outvoted,
                false,
                disks,
                maxReplicas,
                new ProbationReport(10_000, List.of(), List.of(), List.of()));
    }

    public static NodeHeartbeat heartbeat(StorageNode node, int newestLevel, int notedLevel) {
        NodeHeartbeat plain = heartbeat(node, List.of(), List.of(), List.of());
        return new NodeHeartbeat(
                node,
                List.of(),
                List.of(),
                List.of(),
                new NodeHeartbeat.Levels(newestLevel, notedLevel),
                plain.reports(),
                plain.run());
    }

    /** A volume that begins empty. */
    public static OpenVolume openVolume(
            PlacementGroupId placementGroup,
            VolumeId volume,
            int extentBytes,
            long sizeBytes,
            List<Integer> slots,
            LayerId head) {
        return new OpenVolume(
                placementGroup,
                volume,
                extentBytes,
                sizeBytes,
                slots,
                head,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Without labels. */
    public static CreateVolume createVolume(
            String name,
            long sizeBytes,
            int extentBytes,
            List<PlacementGroupId> slots,
            long createdAtMs,
            boolean strictReads) {
        return new CreateVolume(
                name,
                sizeBytes,
                extentBytes,
                slots,
                createdAtMs,
                VolumeOptions.DEFAULT.with(VolumeOption.STRICT_READS, strictReads),
                VolumeLabels.NONE,
                Optional.empty());
    }

    /** With its parent's settings. */
    public static CloneVolume cloneVolume(
            VolumeId parent,
            long snapshot,
            boolean dropSnapshot,
            String name,
            long sizeBytes,
            long createdAtMs) {
        return new CloneVolume(
                parent, snapshot, dropSnapshot, name, sizeBytes, createdAtMs, Optional.empty());
    }

    /** As a release below level 4 tells it. */
    public static DirUsage dirUsage(
            UUID dataDir,
            String path,
            long capacityBytes,
            long usedBytes,
            OptionalLong logBytes,
            long availableBytes,
            Room room,
            long syncMs) {
        return new DirUsage(
                dataDir,
                path,
                capacityBytes,
                usedBytes,
                logBytes,
                availableBytes,
                room,
                syncMs,
                OptionalLong.empty(),
                Optional.empty());
    }

    /** Ranks in which these disks are slow. */
    public static Ranks slow(Set<UUID> dataDirs) {
        return Ranks.of(
                dataDirs.stream().map(dir -> Finding.of(dir, Cause.SLOW_DISK, "", 1)).toList());
    }

    public static NodeHeartbeat reporting(NodeHeartbeat heartbeat, ProbationReport report) {
        return heartbeat.with(
                new NodeHeartbeat.Run(1, List.of(), false, List.of(), Integer.MAX_VALUE, report));
    }

    public static VerificationView equalReplicas(PlacementGroup group) {
        return new VerificationView(
                group.id().value(),
                1,
                VerificationView.Verdict.EQUAL,
                true,
                group.replicaSet().replicas().stream()
                        .map(
                                r ->
                                        new VerificationView.Result(
                                                r.node(),
                                                r.dataDir(),
                                                VerificationView.State.DONE,
                                                1,
                                                1,
                                                1,
                                                1,
                                                "",
                                                ""))
                        .toList());
    }
}
