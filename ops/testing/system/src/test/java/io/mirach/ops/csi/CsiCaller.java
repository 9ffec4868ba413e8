package io.mirach.ops.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.mirach.ops.csi.rpc.NodeId;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.wire.CapacityRange;
import io.mirach.ops.csi.wire.ControllerExpandVolumeRequest;
import io.mirach.ops.csi.wire.ControllerModifyVolumeRequest;
import io.mirach.ops.csi.wire.ControllerPublishVolumeRequest;
import io.mirach.ops.csi.wire.ControllerPublishVolumeResponse;
import io.mirach.ops.csi.wire.ControllerUnpublishVolumeRequest;
import io.mirach.ops.csi.wire.CreateSnapshotRequest;
import io.mirach.ops.csi.wire.CreateSnapshotResponse;
import io.mirach.ops.csi.wire.CreateVolumeRequest;
import io.mirach.ops.csi.wire.CreateVolumeResponse;
import io.mirach.ops.csi.wire.DeleteVolumeRequest;
import io.mirach.ops.csi.wire.Empty;
import io.mirach.ops.csi.wire.Snapshot;
import io.mirach.ops.csi.wire.Volume;
import io.mirach.ops.csi.wire.VolumeCapability;
import io.mirach.ops.csi.wire.VolumeCapability.Mode;
import io.mirach.ops.csi.wire.VolumeContentSource;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Calls a plug-in as Kubernetes does. A request's class names its method. */
final class CsiCaller implements AutoCloseable {
    private static final Empty EMPTY = Empty.getDefaultInstance();

    static final long MIB = 1 << 20;
    static final VolumeCapability EXT4 = mount("ext4", Mode.SINGLE_NODE_MULTI_WRITER);
    static final VolumeCapability BLOCK = block(Mode.SINGLE_NODE_MULTI_WRITER);

    private final EventLoopGroup loop =
            new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final ManagedChannel channel;

    CsiCaller(Path socket) {
        this(new DomainSocketAddress(socket.toString()));
    }

    CsiCaller(SocketAddress address) {
        channel =
                NettyChannelBuilder.forAddress(address)
                        .channelType(
                                address instanceof DomainSocketAddress
                                        ? EpollDomainSocketChannel.class
                                        : EpollSocketChannel.class,
                                address.getClass())
                        .eventLoopGroup(loop)
                        .withOption(ChannelOption.SO_KEEPALIVE, null)
                        .overrideAuthority("localhost")
                        .usePlaintext()
                        .build();
    }

    static VolumeCapability mount(String fileSystem, Mode mode, String... flags) {
        return block(mode).toBuilder()
                .setMount(
                        VolumeCapability.Mount.newBuilder()
                                .setFsType(fileSystem)
                                .addAllMountFlags(List.of(flags)))
                .build();
    }

    static VolumeCapability block(Mode mode) {
        return VolumeCapability.newBuilder()
                .setBlock(EMPTY)
                .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode))
                .build();
    }

    static CapacityRange range(long requiredBytes, long limitBytes) {
        return CapacityRange.newBuilder()
                .setRequiredBytes(requiredBytes)
                .setLimitBytes(limitBytes)
                .build();
    }

    static CreateVolumeRequest.Builder creation(String name, long sizeBytes) {
        return CreateVolumeRequest.newBuilder()
                .setName(name)
                .setCapacityRange(range(sizeBytes, 0))
                .addVolumeCapabilities(EXT4);
    }

    /** An id with an @ is a snapshot's. */
    static VolumeContentSource source(String id) {
        VolumeContentSource.Source source =
                VolumeContentSource.Source.newBuilder().setId(id).build();
        VolumeContentSource.Builder content = VolumeContentSource.newBuilder();
        return (id.contains("@") ? content.setSnapshot(source) : content.setVolume(source)).build();
    }

    static CreateSnapshotRequest.Builder snapshotOf(String volume, String name) {
        return CreateSnapshotRequest.newBuilder().setSourceVolumeId(volume).setName(name);
    }

    static ControllerPublishVolumeRequest.Builder publication(
            String volume, Object node, VolumeCapability capability) {
        return ControllerPublishVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setNodeId(node.toString())
                .setVolumeCapability(capability);
    }

    static ControllerUnpublishVolumeRequest.Builder withdrawal(String volume, Object node) {
        return ControllerUnpublishVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setNodeId(node.toString());
    }

    static ControllerExpandVolumeRequest.Builder expansion(String volume, long sizeBytes) {
        return ControllerExpandVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setCapacityRange(range(sizeBytes, 0));
    }

    static ControllerModifyVolumeRequest.Builder modification(String volume, String pool) {
        return ControllerModifyVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .putAttributes("pool", pool);
    }

    static DeleteVolumeRequest.Builder deletion(String volume) {
        return DeleteVolumeRequest.newBuilder().setVolumeId(volume);
    }

    Volume create(CreateVolumeRequest.Builder request) {
        return call(request, CreateVolumeResponse.getDefaultInstance()).getVolume();
    }

    Snapshot snapshot(String volume, String name) {
        return call(snapshotOf(volume, name), CreateSnapshotResponse.getDefaultInstance())
                .getSnapshot();
    }

    Map<String, String> publish(String volume, Object node, VolumeCapability capability) {
        return call(
                        publication(volume, node, capability),
                        ControllerPublishVolumeResponse.getDefaultInstance())
                .getPublishContextMap();
    }

    /** Has a node enrolled by a first publication, which is NOT_FOUND until its gateway runs. */
    void enrol(NodeId node) {
        String volume = create(creation("first of " + node, MIB)).getVolumeId();
        await().atMost(CsiCluster.LIMIT)
                .until(() -> outcome(publication(volume, node, EXT4)) != Status.Code.NOT_FOUND);
        publish(volume, node, EXT4);
        call(withdrawal(volume, node));
    }

    void call(MessageLite.Builder request) {
        call(request, EMPTY);
    }

    <A extends MessageLite> A call(MessageLite.Builder builder, A answer) {
        MessageLite request = builder.build();
        String method = request.getClass().getSimpleName().replace("Request", "");
        return call(
                method.startsWith("Node") ? "csi.v1.Node" : "csi.v1.Controller",
                method,
                request,
                answer);
    }

    /** Waits for a plug-in that is starting. */
    <A extends MessageLite> A call(String service, String method, MessageLite request, A answer) {
        channel.resetConnectBackoff();
        return ClientCalls.blockingUnaryCall(
                channel,
                Rpc.describe(service, method, request, answer),
                CallOptions.DEFAULT
                        .withWaitForReady()
                        .withDeadlineAfter(CsiCluster.LIMIT.toSeconds(), TimeUnit.SECONDS),
                request);
    }

    Status.Code outcome(MessageLite.Builder request) {
        try {
            call(request);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    /** The message must have those words. */
    void refuses(MessageLite.Builder request, Status.Code code, String words) {
        assertThatThrownBy(() -> call(request))
                .hasMessageContaining(words)
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e ->
                                assertThat(e.getStatus().getCode())
                                        .as(e.getMessage())
                                        .isEqualTo(code));
    }

    @Override
    public void close() {
        channel.shutdownNow();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
