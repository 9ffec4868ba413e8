package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.VolumeView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolView;
import io.mirach.model.Block;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.csi.rpc.Access;
import io.mirach.ops.csi.rpc.Fields;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.CapacityRange;
import io.mirach.ops.csi.wire.ControllerExpandVolumeRequest;
import io.mirach.ops.csi.wire.ControllerExpandVolumeResponse;
import io.mirach.ops.csi.wire.CreateVolumeResponse;
import io.mirach.ops.csi.wire.DeleteVolumeRequest;
import io.mirach.ops.csi.wire.GetCapacityRequest;
import io.mirach.ops.csi.wire.GetCapacityResponse;
import io.mirach.ops.csi.wire.ValidateVolumeCapabilitiesRequest;
import io.mirach.ops.csi.wire.ValidateVolumeCapabilitiesResponse;
import io.mirach.ops.csi.wire.VolumeCapability;
import io.mirach.ops.csi.wire.VolumeContentSource;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, expands and deletes volumes. */
record Volumes(Cluster cluster, Turns turns, Patience patience) {
    private static final Logger LOG = LoggerFactory.getLogger(Volumes.class);
    // Not the parent in the volume's view: that goes when a clone is flattened.
    private static final String SOURCE_TAG = "csi-source";
    static final String NAME_TAG = "csi-name";
    private static final long DEFAULT_BYTES = 1L << 30;
    // mkfs.xfs refuses less.
    private static final long XFS_BYTES = 300L << 20;

    /**
     * A request, checked.
     *
     * @param source VOLUME or VOLUME@SNAPSHOT; empty for none
     */
    private record Wish(
            Sizes sizes,
            long floorBytes,
            String source,
            VolumeLabels labels,
            IoLimitsChange limits,
            String pool,
            int stripes) {}

    CreateVolumeResponse create(io.mirach.ops.csi.wire.CreateVolumeRequest request)
            throws InterruptedException {
        Wish wish = wish(request);
        VolumeView volume =
                cluster.call(
                        client -> {
                            String name = Cluster.nameFor(client, request.getName());
                            try (Turns.Turn turn = turns.take(name)) {
                                return create(client, name, wish);
                            }
                        });
        io.mirach.ops.csi.wire.Volume.Builder answer =
                io.mirach.ops.csi.wire.Volume.newBuilder()
                        .setVolumeId(volume.name())
                        .setCapacityBytes(volume.sizeBytes());
        if (!wish.source().isEmpty()) {
            answer.setContentSource(request.getVolumeContentSource());
        }
        return CreateVolumeResponse.newBuilder().setVolume(answer).build();
    }

    private static Wish wish(io.mirach.ops.csi.wire.CreateVolumeRequest request) {
        String csiName = Fields.required("name", request.getName());
        long floorBytes = 0;
        for (Access access : Access.of(request.getVolumeCapabilitiesList())) {
            if (access.offered(Status.INVALID_ARGUMENT).fileSystem().equals(Access.XFS)) {
                floorBytes = XFS_BYTES;
            }
        }
        Parameters parameters = Parameters.of(request.getParametersMap());
        String pool =
                Parameters.poolOfAttributes(request.getAttributesMap()).orElse(parameters.pool());
        Sizes sizes = Sizes.of(request.getCapacityRange());
        String source = source(request.getVolumeContentSource());
        Map<String, String> tags = new HashMap<>(parameters.tags());
        // CSI allows tabs and line breaks in names.
        tags.put(NAME_TAG, csiName.replaceAll("\\s", " "));
        tags.put(PoolChanges.TAG, pool);
        if (!source.isEmpty()) {
            tags.put(SOURCE_TAG, source);
        } else if (sizes.leastBytes() == 0) {
            floorBytes =
                    Math.max(
                            floorBytes,
                            Math.min(DEFAULT_BYTES, sizes.mostBytes() / Block.BYTES * Block.BYTES));
        }
        VolumeLabels labels = new VolumeLabels(VolumeLabels.DEFAULT_PROJECT, tags);
        return new Wish(
                sizes, floorBytes, source, labels, parameters.limits(), pool, parameters.stripes());
    }

    private static String source(VolumeContentSource source) {
        if (source.hasSnapshot()) {
            String id = Fields.required("the source's snapshot_id", source.getSnapshot().getId());
            return SnapshotName.parse(id)
                    .orElseThrow(
                            () ->
                                    Rpc.failure(
                                            Status.NOT_FOUND, "there is no snapshot '" + id + "'"))
                    .toString();
        }
        return source.hasVolume() ? Fields.volume(source.getVolume().getId()) : "";
    }

    private VolumeView create(AdminClient client, String name, Wish wish)
            throws InterruptedException {
        Supplier<Optional<VolumeView>> look = () -> Cluster.find(() -> client.volume(name));
        Optional<VolumeView> earlier = look.get();
        VolumeView volume = earlier.orElseGet(() -> make(client, name, wish));
        if (!wish.sizes().allows(volume.sizeBytes())
                || !wish.source().equals(volume.labels().tags().getOrDefault(SOURCE_TAG, ""))
                || !wish.pool().equals(PoolChanges.askedFor(volume))
                || !wish.limits().applyTo(volume.limits()).equals(volume.limits())) {
            throw Rpc.failure(
                    Status.ALREADY_EXISTS,
                    "volume " + name + " has another size, source, pool or limit");
        }
        Predicate<VolumeView> usable = now -> now.state() == Volume.State.AVAILABLE;
        VolumeView ready =
                usable.test(volume)
                        ? volume
                        : patience.until(() -> look.get().filter(usable))
                                .orElseThrow(
                                        () ->
                                                Rpc.failure(
                                                        Status.UNAVAILABLE,
                                                        "volume "
                                                                + name
                                                                + " is still being created"));
        if (!wish.source().isEmpty()) {
            place(client, ready, wish.pool(), earlier.isEmpty());
        }
        return ready;
    }

    /**
     * A clone begins in its source's pool. After a final error the provisioner assumes that there
     * is no volume, so a new one is deleted. An earlier call's may hold data.
     */
    private static void place(AdminClient client, VolumeView clone, String pool, boolean isNew) {
        try {
            PoolChanges.order(client, clone, pool);
        } catch (MirachException e) {
            Status status = Rpc.statusOf(e);
            if (!isNew || status.getCode() == Status.Code.UNAVAILABLE) {
                throw Status.UNAVAILABLE
                        .withDescription(status.getDescription())
                        .asRuntimeException();
            }
            new PlatformClient(client).deleteKeepingSnapshots(clone.name(), true);
            throw e;
        }
    }

    private static VolumeView make(AdminClient client, String name, Wish wish) {
        if (wish.source().isEmpty()) {
            return client.createVolume(
                    new CreateVolumeRequest(
                                    name,
                                    wish.sizes().smallest(wish.floorBytes()),
                                    0,
                                    wish.labels(),
                                    Optional.of(wish.limits()),
                                    Optional.of(wish.pool()),
                                    VolumeOptions.Change.NONE)
                            .withStripes(wish.stripes()));
        }
        Optional<SnapshotName> snapshot = SnapshotName.parse(wish.source());
        String parent = snapshot.map(SnapshotName::volume).orElse(wish.source());
        long sourceBytes =
                snapshot.isPresent()
                        ? client.snapshot(snapshot.get()).sizeBytes()
                        : client.volume(parent).sizeBytes();
        long sizeBytes = wish.sizes().smallest(Math.max(sourceBytes, wish.floorBytes()));
        return client.cloneVolume(
                parent,
                new CloneRequest(
                        name,
                        snapshot.map(SnapshotName::name),
                        Optional.of(sizeBytes),
                        Optional.of(wish.labels()),
                        Optional.of(wish.limits()),
                        true,
                        Optional.empty()));
    }

    /** There is no space for a volume that cannot be created. */
    GetCapacityResponse capacity(GetCapacityRequest request) throws InterruptedException {
        String name = Parameters.of(request.getParametersMap()).pool();
        PoolView pool = cluster.call(client -> new PoolClient(client).one(name));
        // A caller may send a capability without an access mode.
        boolean offered =
                request.getVolumeCapabilitiesList().stream()
                        .filter(
                                each ->
                                        each.getAccessMode().getMode()
                                                != VolumeCapability.Mode.UNKNOWN)
                        .allMatch(each -> Access.of(each).objection().isEmpty());
        return GetCapacityResponse.newBuilder()
                .setAvailableCapacity(
                        offered && pool.ready()
                                ? pool.freeBytes()
                                        .orElseThrow(
                                                () ->
                                                        Rpc.failure(
                                                                Status.PERMISSION_DENIED,
                                                                "the driver's token may not see the free space"))
                                : 0)
                .build();
    }

    void delete(DeleteVolumeRequest request) throws InterruptedException {
        String name = Fields.required("volume_id", request.getVolumeId());
        if (VolumeName.isValid(name)) {
            try (Turns.Turn turn = turns.take(name)) {
                cluster.remove(
                        client -> {
                            // For its id.
                            client.volume(name);
                            trash(new PlatformClient(client), name);
                        });
            }
        }
    }

    /** A full trash must not keep a claim's volume, and its quota, for days. */
    private static void trash(PlatformClient client, String name) {
        try {
            client.deleteKeepingSnapshots(name, false);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.OVER_QUOTA) {
                throw e;
            }
            client.deleteKeepingSnapshots(name, true);
            LOG.warn("Deleted volume {} permanently: {}", name, e.getMessage());
        }
    }

    ControllerExpandVolumeResponse expand(ControllerExpandVolumeRequest request)
            throws InterruptedException {
        if (request.getCapacityRange().equals(CapacityRange.getDefaultInstance())) {
            throw new IllegalArgumentException("capacity_range is missing");
        }
        Sizes sizes = Sizes.of(request.getCapacityRange());
        String name = Fields.volume(request.getVolumeId());
        try (Turns.Turn turn = turns.take(name)) {
            return ControllerExpandVolumeResponse.newBuilder()
                    .setCapacityBytes(
                            cluster.call(client -> expand(client, name, sizes)).sizeBytes())
                    // Also for a raw block device: only its node knows when it has grown.
                    .setNodeExpansionRequired(true)
                    .build();
        }
    }

    private VolumeView expand(AdminClient client, String name, Sizes sizes)
            throws InterruptedException {
        VolumeView volume = client.volume(name);
        long sizeBytes = sizes.smallest(0);
        if (volume.sizeBytes() >= sizeBytes) {
            return volume;
        }
        if (volume.resizingToBytes().orElse(0L) < sizeBytes) {
            client.resizeVolume(name, new ResizeRequest(sizeBytes, false, false));
        }
        return patience.until(
                        () ->
                                Optional.of(client.volume(name))
                                        .filter(now -> now.sizeBytes() >= sizeBytes))
                .orElseThrow(
                        () ->
                                Rpc.failure(
                                        Status.UNAVAILABLE,
                                        "volume " + name + " is still growing"));
    }

    ValidateVolumeCapabilitiesResponse validate(ValidateVolumeCapabilitiesRequest request)
            throws InterruptedException {
        List<Access> asked = Access.of(request.getVolumeCapabilitiesList());
        String name = Fields.volume(request.getVolumeId());
        cluster.call(client -> client.volume(name));
        ValidateVolumeCapabilitiesResponse.Builder answer =
                ValidateVolumeCapabilitiesResponse.newBuilder();
        asked.stream()
                .flatMap(access -> access.objection().stream())
                .findFirst()
                .ifPresentOrElse(
                        answer::setMessage,
                        () ->
                                answer.setConfirmed(
                                        ValidateVolumeCapabilitiesResponse.Confirmed.newBuilder()
                                                .addAllVolumeCapabilities(
                                                        request.getVolumeCapabilitiesList())));
        return answer.build();
    }
}
