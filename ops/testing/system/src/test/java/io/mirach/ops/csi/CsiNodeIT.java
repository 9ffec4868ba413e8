package io.mirach.ops.csi;

import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.INVALID_ARGUMENT;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.mirach.ops.csi.CsiCaller.EXT4;
import static io.mirach.ops.csi.CsiCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.ops.clients.Command;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.rpc.SocketServer;
import io.mirach.ops.csi.wire.Empty;
import io.mirach.ops.csi.wire.GetPluginInfoResponse;
import io.mirach.ops.csi.wire.NodeExpandVolumeRequest;
import io.mirach.ops.csi.wire.NodeGetInfoResponse;
import io.mirach.ops.csi.wire.NodeGetVolumeStatsRequest;
import io.mirach.ops.csi.wire.NodePublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeStageVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnpublishVolumeRequest;
import io.mirach.ops.csi.wire.NodeUnstageVolumeRequest;
import io.mirach.ops.csi.wire.PluginInfo;
import io.mirach.ops.csi.wire.RegistrationStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the node plug-in does without a disk or a cluster. */
class CsiNodeIT {
    private static final Empty EMPTY = Empty.getDefaultInstance();

    @TempDir Path folder;
    private CsiCluster cluster;

    @BeforeEach
    void prepare() {
        cluster = new CsiCluster(folder);
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void aNodePlugInRegistersAndChecksItsCalls() throws IOException {
        Path socket = folder.resolve("node.sock");
        String line =
                "csi node --node-name a --state-dir %s --socket %s --registration-dir %s --kubelet-socket-path /host/csi.sock"
                        .formatted(folder.resolve("a"), socket, folder);
        Command.Running plugIn = cluster.start(line);
        Path registration = folder.resolve("csi.mirach.io-reg.sock");
        try (CsiCaller node = new CsiCaller(socket);
                CsiCaller kubelet = new CsiCaller(registration)) {
            String service = "pluginregistration.Registration";
            PluginInfo info =
                    kubelet.call(service, "GetInfo", EMPTY, PluginInfo.getDefaultInstance());
            assertThat(List.of(info.getType(), info.getName(), info.getEndpoint()))
                    .containsExactly("CSIPlugin", "csi.mirach.io", "/host/csi.sock");
            kubelet.call(
                    service,
                    "NotifyRegistrationStatus",
                    RegistrationStatus.newBuilder().setPluginRegistered(true).build(),
                    EMPTY);
            assertThat(
                            node.call(
                                            "csi.v1.Node",
                                            "NodeGetInfo",
                                            EMPTY,
                                            NodeGetInfoResponse.getDefaultInstance())
                                    .getNodeId())
                    .isEqualTo(NodeId.of("a", folder.resolve("a")).toString());
            assertThat(
                            node.call(
                                            "csi.v1.Identity",
                                            "GetPluginInfo",
                                            EMPTY,
                                            GetPluginInfoResponse.getDefaultInstance())
                                    .getName())
                    .isEqualTo("csi.mirach.io");
            assertThatThrownBy(() -> new SocketServer(socket))
                    .hasMessageContaining("another process");

            String path = folder.resolve("nowhere").toString();
            NodeStageVolumeRequest.Builder stage =
                    NodeStageVolumeRequest.newBuilder().setVolumeId("v");
            node.refuses(stage, INVALID_ARGUMENT, "staging_target_path");
            node.refuses(stage.setStagingTargetPath("relative"), INVALID_ARGUMENT, "absolute");
            node.refuses(stage.setStagingTargetPath(path), INVALID_ARGUMENT, "capability");
            node.refuses(stage.setVolumeCapability(EXT4), INVALID_ARGUMENT, "publish_context");
            Map<String, String> context =
                    Map.of(
                            "subsystem",
                            "nqn.x",
                            "namespace",
                            new UUID(1, 2).toString(),
                            "gateway",
                            "nvme://127.0.0.1");
            node.refuses(
                    stage.putAllPublishContext(context)
                            .putPublishContext("subsystem", "nqn.x,traddr=y"),
                    INVALID_ARGUMENT,
                    "NQN");
            NodePublishVolumeRequest.Builder publish =
                    NodePublishVolumeRequest.newBuilder()
                            .setVolumeId("v")
                            .setTargetPath(path)
                            .setVolumeCapability(EXT4)
                            .putAllPublishContext(context);
            node.refuses(publish, FAILED_PRECONDITION, "staging_target_path");
            node.refuses(publish.setStagingTargetPath(path), FAILED_PRECONDITION, "not staged");
            node.refuses(
                    NodeExpandVolumeRequest.newBuilder().setVolumeId("v").setVolumePath(path),
                    NOT_FOUND,
                    path);
            node.refuses(
                    NodeGetVolumeStatsRequest.newBuilder().setVolumeId("v").setVolumePath("/proc"),
                    NOT_FOUND,
                    "/proc");
            node.call(
                    NodeUnstageVolumeRequest.newBuilder()
                            .setVolumeId("v")
                            .setStagingTargetPath(path));
            node.call(NodeUnpublishVolumeRequest.newBuilder().setVolumeId("v").setTargetPath(path));

            kubelet.call(
                    service,
                    "NotifyRegistrationStatus",
                    RegistrationStatus.newBuilder().setError("too old").build(),
                    EMPTY);
        }
        await().atMost(LIMIT).until(() -> !plugIn.process().isAlive());
        assertThat(plugIn.process().exitValue()).isNotZero();
        assertThat(Files.readString(plugIn.outputFile())).contains("too old");
        assertThat(registration).doesNotExist();
    }
}
