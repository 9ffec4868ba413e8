package io.mirach.server;

import io.mirach.admin.VerificationView;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.cluster.GroupOrder.OpenVolume;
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
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** Records with defaults for the fields that most tests do not care about. */
public final class TestRecords {
    private TestRecords() {}

    /** As a release of level 0 tells it. */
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
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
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
                new NodeHeartbeat.Run(
                        1, List.of(), false, List.of(), OptionalInt.empty(), Optional.of(report)));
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
