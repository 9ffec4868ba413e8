package io.mirach.ops.csi.node;

import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.mirach.cli.CliClock;
import io.mirach.host.NvmeHost;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Connection;
import io.mirach.ops.csi.rpc.Fields;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.NodeExpandVolumeRequest;
import io.mirach.ops.csi.wire.NodeExpandVolumeResponse;
import io.mirach.ops.csi.wire.NodeGetInfoResponse;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsRequest;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsResponse;
import io.mirach.ops.csi.wire.NodePublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeStageVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnpublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnstageVolumeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The methods of csi.v1.Node. */
public final class NodeService {
    private static final int STAGE_UNSTAGE_VOLUME = 1;
    private static final int GET_VOLUME_STATS = 2;
    private static final int EXPAND_VOLUME = 3;
    private static final int VOLUME_CONDITION = 4;
    private static final int SINGLE_NODE_MULTI_WRITER = 5;

    private final Turns turns = new Turns();
    private final Staging staging;
    private final Publishing publishing;

    private NodeService(Staging staging) {
        this.staging = staging;
        this.publishing = new Publishing(staging);
    }

    public static ServerServiceDefinition of(
            NodeId id, Path stateDir, NvmeHost nvme, CliClock clock) {
        GuestDisks.installRule();
        NodeService node =
                new NodeService(
                        new Staging(
                                nvme,
                                id.host(),
                                new MountedOrders(stateDir.resolve("mounted")),
                                new Patience(clock)));
        return new Rpc("csi.v1.Node")
                .constant(
                        "NodeGetCapabilities",
                        Rpc.capabilities(
                                STAGE_UNSTAGE_VOLUME,
                                GET_VOLUME_STATS,
                                EXPAND_VOLUME,
                                VOLUME_CONDITION,
                                SINGLE_NODE_MULTI_WRITER))
                .constant(
                        "NodeGetInfo",
                        NodeGetInfoResponse.newBuilder().setNodeId(id.toString()).build())
                .order("NodeStageVolume", NodeStageVolumeRequest.getDefaultInstance(), node::stage)
                .order(
                        "NodeUnstageVolume",
                        NodeUnstageVolumeRequest.getDefaultInstance(),
                        node::unstage)
                .order(
                        "NodePublishVolume",
                        NodePublishVolumeRequest.getDefaultInstance(),
                        node::publish)
                .order(
                        "NodeUnpublishVolume",
                        NodeUnpublishVolumeRequest.getDefaultInstance(),
                        node::unpublish)
                .method(
                        "NodeExpandVolume",
                        NodeExpandVolumeRequest.getDefaultInstance(),
                        node::expand)
                .method(
                        "NodeGetVolumeStats",
                        NodeGetVolumeStatsRequest.getDefaultInstance(),
                        node::stats)
                .build();
    }

    private void stage(NodeStageVolumeRequest request) throws IOException, InterruptedException {
        Path folder = path("staging_target_path", request.getStagingTargetPath());
        Access access =
                Access.of(request.getVolumeCapability()).offered(Status.FAILED_PRECONDITION);
        String volume = Fields.volume(request.getVolumeId());
        Connection order = Connection.of(request.getPublishContextMap());
        try (Turns.Turn turn = turns.take(volume)) {
            staging.stage(Files.createDirectories(real(folder)), volume, order, access);
        }
    }

    private void unstage(NodeUnstageVolumeRequest request)
            throws IOException, InterruptedException {
        String volume = Fields.required("volume_id", request.getVolumeId());
        Path folder = real(path("staging_target_path", request.getStagingTargetPath()));
        try (Turns.Turn turn = turns.take(volume)) {
            for (Staged staged : Staged.in(folder, volume)) {
                staging.unstage(staged);
            }
        }
    }

    private void publish(NodePublishVolumeRequest request)
            throws IOException, InterruptedException {
        Path target = path("target_path", request.getTargetPath());
        Access access =
                Access.of(request.getVolumeCapability()).offered(Status.FAILED_PRECONDITION);
        String volume = Fields.volume(request.getVolumeId());
        if (request.getStagingTargetPath().isEmpty()) {
            throw Rpc.failure(Status.FAILED_PRECONDITION, "staging_target_path is missing");
        }
        Path folder = real(path("staging_target_path", request.getStagingTargetPath()));
        Connection order = Connection.of(request.getPublishContextMap());
        try (Turns.Turn turn = turns.take(volume)) {
            Staged staged = new Staged(folder, volume, order.namespace(), order.subsystem());
            if (!staging.isWhole(staged)) {
                if (Staged.in(folder, volume).isEmpty()) {
                    throw Rpc.failure(
                            Status.FAILED_PRECONDITION,
                            "volume " + volume + " is not staged at " + folder);
                }
                // A kubelet that was fenced and has got the volume back takes it for staged.
                staging.stage(folder, volume, order, access);
            }
            publishing.publish(staged, target, access, request.getReadonly() || access.readsOnly());
        }
    }

    private void unpublish(NodeUnpublishVolumeRequest request)
            throws IOException, InterruptedException {
        String volume = Fields.required("volume_id", request.getVolumeId());
        Path target = path("target_path", request.getTargetPath());
        try (Turns.Turn turn = turns.take(volume)) {
            if (behind(target).anyMatch(staged -> !staged.volume().equals(volume))) {
                throw Rpc.failure(Status.NOT_FOUND, target + " has another volume than " + volume);
            }
            publishing.unpublish(target);
        }
    }

    private NodeExpandVolumeResponse expand(NodeExpandVolumeRequest request)
            throws IOException, InterruptedException {
        Staged staged = find(request.getVolumeId(), request.getVolumePath());
        long wantedBytes = request.getCapacityRange().getRequiredBytes();
        try (Turns.Turn turn = turns.take(staged.volume())) {
            if (!staging.isWhole(staged)) {
                throw Staging.gone(staged.volume());
            }
            Disk disk =
                    staging.patience()
                            .until(
                                    () ->
                                            staging.disk(staged)
                                                    .filter(now -> now.sizeBytes() >= wantedBytes))
                            .orElseThrow(
                                    () ->
                                            Rpc.failure(
                                                    Status.UNAVAILABLE,
                                                    "the disk of volume "
                                                            + staged.volume()
                                                            + " has not grown to "
                                                            + wantedBytes
                                                            + " bytes yet"));
            disk.grow(staged.mount().orElseThrow());
            return NodeExpandVolumeResponse.newBuilder().setCapacityBytes(disk.sizeBytes()).build();
        }
    }

    /** Takes no turn: the kubelet asks at any time. */
    private NodeGetVolumeStatsResponse stats(NodeGetVolumeStatsRequest request)
            throws IOException, InterruptedException {
        return new Statistics(staging).of(find(request.getVolumeId(), request.getVolumePath()));
    }

    /** The volume that is staged or published at a path. */
    private static Staged find(String volume, String place) throws IOException {
        Fields.required("volume_id", volume);
        Path path = Path.of(Fields.required("volume_path", place));
        Stream<Staged> found = Stream.empty();
        if (path.isAbsolute()) {
            Path point = path("volume_path", place);
            found = behind(point);
            if (Mount.at(point).isEmpty()) {
                found = Staged.in(real(point), volume).stream();
            }
        }
        return found.filter(staged -> staged.volume().equals(volume))
                .findFirst()
                .orElseThrow(
                        () ->
                                Rpc.failure(
                                        Status.NOT_FOUND,
                                        "volume " + volume + " is not at " + place));
    }

    /** What is published at a path. */
    private static Stream<Staged> behind(Path target) throws IOException {
        List<Mount> mounts = Mount.all();
        List<Staged> found = new ArrayList<>();
        for (Mount there : Mount.at(target).stream().toList()) {
            for (Mount mount : mounts) {
                Optional<Staged> staged = Staged.at(mount.point());
                if (staged.isPresent() && (mount.hasSourceOf(there) || isLoopOn(there, mount))) {
                    found.add(staged.get());
                }
            }
        }
        return found.stream();
    }

    private static boolean isLoopOn(Mount published, Mount staged) throws IOException {
        return published.isDevice()
                && staged.isDevice()
                && new Disk(staged.deviceName()).loops().contains(new Disk(published.deviceName()));
    }

    /** As the mount table has it. The last part is not looked at: it may be a dead mount. */
    private static Path path(String field, String text) throws IOException {
        Path path = Path.of(Fields.required(field, text)).normalize();
        Path parent = path.getParent();
        if (!path.isAbsolute() || parent == null) {
            throw new IllegalArgumentException(field + " must be an absolute path below /");
        }
        return real(parent).resolve(parent.relativize(path));
    }

    private static Path real(Path folder) throws IOException {
        return Files.exists(folder) ? folder.toRealPath() : folder;
    }
}
