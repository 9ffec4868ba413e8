package io.mirach.gateway;

import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeName;
import io.mirach.nbd.ExportCatalog;
import io.mirach.nbd.ExportDescription;
import io.mirach.nbd.NbdExport;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.cluster.MapScope;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * What a gateway offers: the volumes that the cluster map orders it to export and, with
 * auto-attach, every other one as long as someone uses it; of each also the snapshots. Only opening
 * a volume, and an order, attach. Thread-safe; never blocks.
 */
final class GatewayExports implements ExportCatalog {

    private static final int MAX_ENDED_TOLD = 64;

    private final MirachClient client;
    private final String gateway;
    private final boolean autoAttach;
    private final GatewayMetrics metrics;
    private final Map<VolumeId, ServedVolume> served = new ConcurrentHashMap<>();
    private final SnapshotExports snapshots;
    private final Backlog backlog;
    private volatile boolean closing;
    private volatile Runnable orderServed = () -> {};

    GatewayExports(
            MirachClient client,
            String gateway,
            boolean autoAttach,
            GatewayMetrics metrics,
            Executor thread) {
        this.backlog = new Backlog(thread);
        this.client = client;
        this.gateway = gateway;
        this.autoAttach = autoAttach;
        this.metrics = metrics;
        this.snapshots = new SnapshotExports(client, this::servesSnapshotsOf);
    }

    /** Does what a newer cluster map orders. Called with ascending versions, by one thread. */
    synchronized void follow(ClusterImage image) {
        if (closing) {
            return;
        }
        for (VolumeAccess access : image.access().values()) {
            Volume volume = image.volumes().get(access.volume());
            access.exportAt(gateway)
                    .filter(export -> isAvailable(volume))
                    .filter(export -> served(volume).order(export.mode(), export.order()))
                    .ifPresent(export -> attachInTurn(served(volume)));
        }
        served.forEach(
                (id, volume) -> {
                    Volume now = image.volumes().get(id);
                    // The map lacks a volume that is still being attached for a client.
                    if (!isAvailable(now) && (now != null || volume.isAttached())) {
                        volume.withdraw("the volume is gone");
                    } else if (volume.isOrdered() && !isOrdered(image, id)) {
                        volume.withdraw("it is no longer assigned to this gateway");
                    } else if (now != null && now.lifecycle().size().reconnect()) {
                        volume.reconnectFor(now.sizeBytes());
                    }
                    volume.migrating(isMigrating(image.accessTo(id)));
                });
        forgetIdle(image);
    }

    private void attachInTurn(ServedVolume volume) {
        backlog.add(
                () ->
                        closing
                                ? CompletableFuture.completedFuture(null)
                                : volume.attachIfOrdered().thenRun(orderServed));
    }

    private boolean isMigrating(VolumeAccess access) {
        return access.migration()
                .filter(m -> m.from().equals(gateway) || m.to().equals(gateway))
                .isPresent();
    }

    private void forgetIdle(ClusterImage image) {
        served.keySet().forEach(id -> forgetIfIdle(id, image.volumes().get(id)));
    }

    /**
     * Under the same lock as every use of {@link #served(Volume)}: a volume is never served twice.
     */
    private synchronized void forgetIfIdle(VolumeId id, Volume now) {
        ServedVolume known = served.get(id);
        if (known != null && known.isIdle() && !isAsServed(now, known)) {
            served.remove(id);
            metrics.forget(known.name());
        }
    }

    /** One that came back from the trash may have another name. */
    private static boolean isAsServed(Volume volume, ServedVolume known) {
        return isAvailable(volume) && volume.name().equals(known.name());
    }

    private static boolean isAvailable(Volume volume) {
        return volume != null && volume.state() == Volume.State.AVAILABLE && volume.exists();
    }

    private boolean isOrdered(ClusterImage image, VolumeId id) {
        return image.accessTo(id).exportAt(gateway).isPresent();
    }

    /** Empty for a volume that is not ordered here, or for anybody. */
    Optional<Audience> audienceOf(String volume) {
        ClusterImage image = client.image();
        return image.volumeNamed(volume)
                .flatMap(found -> image.accessTo(found.id()).exportAt(gateway))
                .flatMap(Export::audience);
    }

    /** Of the volumes that are ordered here for an owner, by name. */
    Map<String, String> owners(ClusterImage image) {
        Map<String, String> owners = new HashMap<>();
        for (VolumeAccess access : image.access().values()) {
            access.exportAt(gateway)
                    .flatMap(Export::audience)
                    .flatMap(Audience::owner)
                    .ifPresent(
                            owner ->
                                    image.volumes()
                                            .find(access.volume())
                                            .ifPresent(volume -> owners.put(volume.name(), owner)));
        }
        return owners;
    }

    private ServedVolume served(Volume volume) {
        forgetIfIdle(volume.id(), volume);
        return served.computeIfAbsent(volume.id(), id -> new ServedVolume(client, volume, metrics));
    }

    /**
     * Tries again to attach what was ordered and could not be attached, and forgets what was given
     * back.
     */
    void retryOrders() {
        if (!closing && backlog.isEmpty()) {
            served.values().stream()
                    .filter(ServedVolume::lacksAttachment)
                    .forEach(this::attachInTurn);
            forgetIdle(client.image());
        }
    }

    /**
     * Gives back what a former life of this auto-attaching gateway held when it was killed. Its
     * clients are gone with it; should one come back first, it keeps the volume attached.
     *
     * @param later begins that, when the clients have had time
     */
    void releaseLeftovers(Executor later) {
        List<Attachment> left =
                client.image().access().values().stream()
                        .flatMap(access -> access.heldBy(gateway).stream())
                        .toList();
        later.execute(() -> left.forEach(held -> backlog.add(() -> release(held))));
    }

    private synchronized CompletableFuture<?> release(Attachment held) {
        ClusterImage image = client.image();
        Volume volume = image.volumes().get(held.volume());
        VolumeAccess access = image.accessTo(held.volume());
        if (closing
                || !isAvailable(volume)
                || isOrdered(image, held.volume())
                || access.heldBy(gateway)
                        .filter(now -> now.epoch().equals(held.epoch()))
                        .isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        served(volume).migrating(isMigrating(access));
        return served(volume).resumeAndRelease(held);
    }

    @Override
    public CompletableFuture<ExportCatalog.Page> list(String after) {
        // The map here has what is ordered, and none of the others.
        CompletableFuture<ClusterImage> map =
                autoAttach
                        ? client.recentImage(MapScope.ofPage(after))
                        : CompletableFuture.completedFuture(client.image());
        return map.thenApply(
                image -> {
                    List<Volume> volumes = MapScope.page(image, after);
                    return new ExportCatalog.Page(
                            volumes.stream().flatMap(volume -> exportsOf(image, volume)).iterator(),
                            volumes.stream()
                                    .skip(MapScope.PAGE_VOLUMES - 1)
                                    .findFirst()
                                    .map(Volume::name));
                });
    }

    private Stream<ExportDescription> exportsOf(ClusterImage image, Volume volume) {
        return Stream.concat(
                Stream.of(volume).filter(v -> isOffered(image, v)).map(v -> describe(image, v)),
                snapshots.list(image, volume));
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describe(String name) {
        return SnapshotName.parse(name)
                .map(snapshots::describe)
                .orElseGet(() -> find(name, this::describe));
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describeWithBitmaps(
            String name, boolean newest) {
        CompletableFuture<?> asNewAsAsked =
                newest
                        ? client.newestImage(MapScope.TOPOLOGY)
                        : CompletableFuture.completedFuture(null);
        return asNewAsAsked.thenCompose(
                image ->
                        SnapshotName.parse(name)
                                .map(snapshots::describeWithBitmaps)
                                .orElseGet(() -> find(name, this::describeWithBitmaps)));
    }

    /**
     * What {@code view} makes of the offered volume of that name. A name that is not known here is
     * looked up.
     */
    private <T> CompletableFuture<Optional<T>> find(
            String name, BiFunction<ClusterImage, Volume, T> view) {
        Optional<T> known = findIn(client.image(), name, view);
        if (known.isPresent() || !VolumeName.isValid(name)) {
            return CompletableFuture.completedFuture(known);
        }
        return client.lookUp(name, image -> findIn(image, name, view));
    }

    private <T> Optional<T> findIn(
            ClusterImage image, String name, BiFunction<ClusterImage, Volume, T> view) {
        return image.volumeNamed(name)
                .filter(volume -> isOffered(image, volume))
                .map(volume -> view.apply(image, volume));
    }

    private boolean isOffered(ClusterImage image, Volume volume) {
        if (!isAvailable(volume)) {
            return false;
        }
        ServedVolume known = served.get(volume.id());
        return isOrdered(image, volume.id()) ? known == null || !known.isFenced() : autoAttach;
    }

    /** Also of a volume that was taken from this gateway: its snapshots are as they were. */
    private boolean servesSnapshotsOf(ClusterImage image, Volume volume) {
        return isAvailable(volume) && (autoAttach || isOrdered(image, volume.id()));
    }

    private ExportDescription describe(ClusterImage image, Volume volume) {
        boolean readOnly =
                image.accessTo(volume.id())
                        .exportAt(gateway)
                        .filter(export -> export.mode() == Attachment.Mode.READ_ONLY)
                        .isPresent();
        return new ExportDescription(
                volume.name(),
                volume.sizeBytes(),
                readOnly,
                readOnly ? "Mirach volume, read-only" : "Mirach volume",
                List.of(),
                ExportDescription.minBlockBytesOf(volume));
    }

    private ExportDescription describeWithBitmaps(ClusterImage image, Volume volume) {
        return describe(image, volume).comparableWith(SnapshotExports.bitmaps(volume, any -> true));
    }

    @Override
    public CompletableFuture<NbdExport> open(String name) {
        Optional<SnapshotName> snapshot = SnapshotName.parse(name);
        if (snapshot.isPresent()) {
            return closing ? shuttingDown() : snapshots.open(snapshot.get());
        }
        return resolve(name).thenCompose(found -> open(name, found));
    }

    /**
     * The volume that has the name now. The map here may be older, and name one that was deleted
     * since and came back by another name; only what is attached keeps the name that it has here.
     */
    private CompletableFuture<Optional<Volume>> resolve(String name) {
        Optional<Volume> known = findIn(client.image(), name, (image, volume) -> volume);
        boolean attached =
                known.map(volume -> served.get(volume.id()))
                        .filter(ServedVolume::isAttached)
                        .isPresent();
        if (attached || !VolumeName.isValid(name)) {
            return CompletableFuture.completedFuture(known);
        }
        return client.newestImage(MapScope.ofName(name))
                .thenApply(newest -> findIn(newest, name, (image, volume) -> volume));
    }

    private synchronized CompletableFuture<NbdExport> open(String name, Optional<Volume> volume) {
        if (closing) {
            return shuttingDown();
        }
        if (volume.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new MirachException(
                            ErrorCode.NO_SUCH_VOLUME, "no export is named '" + name + "'"));
        }
        return served(volume.get()).open();
    }

    private static CompletableFuture<NbdExport> shuttingDown() {
        return CompletableFuture.failedFuture(
                new MirachException(ErrorCode.SHUTTING_DOWN, "the gateway is shutting down"));
    }

    /**
     * After the last session: detaches what was attached for clients. What is ordered stays
     * attached, to be resumed by the next life of this gateway.
     */
    CompletableFuture<Void> close() {
        closing = true;
        return CompletableFuture.allOf(
                served.values().stream()
                        .map(ServedVolume::settle)
                        .toArray(CompletableFuture<?>[]::new));
    }

    /** Runs {@code listener}, which must not block, whenever an order has been carried out. */
    void onOrderServed(Runnable listener) {
        orderServed = listener;
    }

    List<GatewayRun.Served> serving() {
        return served.values().stream().flatMap(volume -> volume.serving().stream()).toList();
    }

    /** The exports that were taken from this gateway and are not offered again. */
    List<EndedExport> ended() {
        return served.values().stream()
                .flatMap(volume -> volume.ended().stream())
                .sorted(Comparator.comparing(EndedExport::volume))
                .limit(MAX_ENDED_TOLD)
                .toList();
    }

    /** Ends orders that come, and opens, before the sessions are ended. */
    void refuseOpens() {
        closing = true;
    }
}
