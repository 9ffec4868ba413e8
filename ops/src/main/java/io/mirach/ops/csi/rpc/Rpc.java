package io.mirach.ops.csi.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.mirach.cli.MirachVersion;
import io.mirach.ops.csi.wire.Capabilities;
import io.mirach.ops.csi.wire.Empty;
import io.mirach.ops.csi.wire.GetPluginInfoResponse;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds a gRPC service of methods that block, and answer once. */
public final class Rpc {
    /** The driver's name in storage classes. */
    public static final String DRIVER = "csi.mirach.io";

    private static final Logger LOG = LoggerFactory.getLogger(Rpc.class);
    private static final int MAX_CALLS = 256;
    private static final int CONTROLLER_SERVICE = 1;
    private static final int ONLINE_EXPANSION = 1;

    /** Fails with a {@link StatusRuntimeException}, or with what is turned into one. */
    public interface Method<Q> {
        MessageLite call(Q request) throws IOException, InterruptedException;
    }

    /** The same, for a method whose answer has no fields. */
    public interface Order<Q> {
        void call(Q request) throws IOException, InterruptedException;
    }

    private final String service;
    private final ServerServiceDefinition.Builder methods;
    private final Semaphore places = new Semaphore(MAX_CALLS);

    /**
     * @param service such as csi.v1.Node
     */
    public Rpc(String service) {
        this.service = service;
        this.methods = ServerServiceDefinition.builder(service);
    }

    /** Probe does not ask the cluster: a restart of the plug-in would mend nothing there. */
    public static ServerServiceDefinition identity() {
        return new Rpc("csi.v1.Identity")
                .constant(
                        "GetPluginInfo",
                        GetPluginInfoResponse.newBuilder()
                                .setName(DRIVER)
                                .setVendorVersion(MirachVersion.current())
                                .build())
                .constant(
                        "GetPluginCapabilities",
                        capabilities(CONTROLLER_SERVICE).toBuilder()
                                .addCapabilities(
                                        Capabilities.Capability.newBuilder()
                                                .setVolumeExpansion(type(ONLINE_EXPANSION)))
                                .build())
                .constant("Probe", Empty.getDefaultInstance())
                .build();
    }

    public static Capabilities capabilities(int... types) {
        Capabilities.Builder all = Capabilities.newBuilder();
        for (int type : types) {
            all.addCapabilities(Capabilities.Capability.newBuilder().setService(type(type)));
        }
        return all.build();
    }

    private static Capabilities.Type type(int type) {
        return Capabilities.Type.newBuilder().setType(type).build();
    }

    /** Describes a method by the default instances of its messages. */
    public static <Q extends MessageLite, A extends MessageLite> MethodDescriptor<Q, A> describe(
            String service, String method, Q request, A answer) {
        return MethodDescriptor.newBuilder(
                        ProtoLiteUtils.marshaller(request), ProtoLiteUtils.marshaller(answer))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
                .build();
    }

    public Rpc constant(String name, MessageLite answer) {
        return method(name, Empty.getDefaultInstance(), request -> answer);
    }

    public <Q extends MessageLite> Rpc order(String name, Q type, Order<Q> order) {
        return method(
                name,
                type,
                request -> {
                    order.call(request);
                    return Empty.getDefaultInstance();
                });
    }

    public <Q extends MessageLite> Rpc method(String name, Q type, Method<Q> method) {
        // A server only writes answers, and that takes no type.
        MessageLite any = Empty.getDefaultInstance();
        methods.addMethod(
                describe(service, name, type, any),
                ServerCalls.asyncUnaryCall(
                        (request, caller) -> answer(name, method, request, caller)));
        return this;
    }

    public ServerServiceDefinition build() {
        return methods.build();
    }

    private <Q> void answer(
            String name, Method<Q> method, Q request, StreamObserver<MessageLite> caller) {
        if (!places.tryAcquire()) {
            caller.onError(failure(Status.UNAVAILABLE, MAX_CALLS + " calls are under way"));
            return;
        }
        try {
            caller.onNext(method.call(request));
            caller.onCompleted();
        } catch (IOException | InterruptedException | RuntimeException e) {
            Status status = statusOf(e);
            LOG.warn(
                    "{}: {}: {}",
                    name,
                    status.getCode(),
                    status.getDescription(),
                    status.getCause());
            caller.onError(status.asRuntimeException());
        } finally {
            places.release();
        }
    }

    public static StatusRuntimeException failure(Status status, String detail) {
        return status.withDescription(detail).asRuntimeException();
    }

    /** What the caller gets for a failure. */
    public static Status statusOf(Exception e) {
        if (e instanceof StatusRuntimeException known) {
            return known.getStatus();
        }
        if (e instanceof MirachException refusal) {
            return statusOf(refusal.code())
                    .withDescription(
                            refusal + (refusal.remedy().isEmpty() ? "" : "; " + refusal.remedy()));
        }
        if (e instanceof IllegalArgumentException) {
            return Status.INVALID_ARGUMENT.withDescription(e.getMessage());
        }
        return Status.INTERNAL
                .withDescription(e.toString())
                .withCause(e instanceof IOException ? null : e);
    }

    /** After UNAVAILABLE the sidecars reckon with an effect; after most others they do not. */
    private static Status statusOf(ErrorCode code) {
        return switch (code) {
            case NO_SUCH_VOLUME, NO_SUCH_SNAPSHOT, NO_SUCH_GATEWAY -> Status.NOT_FOUND;
            case VOLUME_IN_USE,
                    SNAPSHOT_PROTECTED,
                    HAS_CLONES,
                    HAS_SNAPSHOTS,
                    CONFLICT,
                    INVALID_CONFIG,
                    UNSUPPORTED_VERSION ->
                    Status.FAILED_PRECONDITION;
            case NO_SPACE, OVER_QUOTA, TOO_MANY_SNAPSHOTS -> Status.RESOURCE_EXHAUSTED;
            case OUT_OF_RANGE, WOULD_SHRINK -> Status.OUT_OF_RANGE;
            case INVALID_ARGUMENT, NO_SUCH_POOL -> Status.INVALID_ARGUMENT;
            case FORBIDDEN -> Status.PERMISSION_DENIED;
            case UNAUTHENTICATED -> Status.UNAUTHENTICATED;
            // An earlier call, whose answer was lost, has just taken effect.
            case VOLUME_EXISTS, SNAPSHOT_EXISTS, STALE_REVISION -> Status.ABORTED;
            default -> Status.UNAVAILABLE;
        };
    }
}
