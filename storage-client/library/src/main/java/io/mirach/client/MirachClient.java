package io.mirach.client;

import io.mirach.client.transport.RoundTrips;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.EndedExport;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.cluster.MapScope;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A consuming host's way into one cluster: follows the cluster map, attaches volumes. Thread-safe;
 * never blocks.
 */
public interface MirachClient extends AutoCloseable {
    /**
     * The newest cluster map known here: its topology, the volumes that this gateway uses, and
     * those with open snapshots.
     */
    ClusterImage image();

    /**
     * The cluster map as the meta leader has it: with everything that was acknowledged to anyone
     * before the call, so that a volume that was asked for and is missing does not exist. {@link
     * #image} is as new afterwards. Fails with a {@link io.mirach.protocol.MirachException} if no
     * meta leader answers in time.
     *
     * @param also volumes that the result has beside those of {@link #image}
     */
    CompletableFuture<ClusterImage> newestImage(MapScope also);

    /**
     * As {@link #newestImage(MapScope)}, but without need of a meta leader. If none answers soon,
     * it is the map of any member of the meta group, and otherwise {@link #image}.
     */
    CompletableFuture<ClusterImage> recentImage(MapScope also);

    /** Searches a map that has the volume of that name. Only the meta leader can say "nothing". */
    default <T> CompletableFuture<Optional<T>> lookUp(
            String volume, Function<ClusterImage, Optional<T>> search) {
        MapScope scope = MapScope.ofName(volume);
        return recentImage(scope)
                .thenApply(search)
                .thenCompose(
                        found ->
                                found.isPresent()
                                        ? CompletableFuture.completedFuture(found)
                                        : newestImage(scope).thenApply(search));
    }

    /**
     * Calls {@code listener} with the current map and with each newer one, on one thread; close to
     * stop.
     */
    AutoCloseable onImage(Consumer<ClusterImage> listener);

    /**
     * Attaches a volume as this client's owner, and renews it as long as this client lives; see
     * {@link io.mirach.protocol.cluster.AttachRequest}.
     */
    default CompletableFuture<AttachedVolume> attach(String volume, Attachment.Mode mode) {
        return attach(volume, AttachOptions.of(mode));
    }

    /**
     * As {@link #attach(String, Attachment.Mode)}, but this very volume, whatever its name is by
     * now: another one may have taken the name that it was known by.
     */
    CompletableFuture<AttachedVolume> attach(VolumeId volume, Attachment.Mode mode);

    /** As {@link #attach(String, Attachment.Mode)}, also by force or for a live migration. */
    CompletableFuture<AttachedVolume> attach(String volume, AttachOptions options);

    /**
     * Gets a host's attachment for this gateway; see {@link io.mirach.protocol.cluster.TakeOver}.
     * Its requests have no time limit, since the host has its own.
     *
     * @param replaces the epoch that is held for that host, if one is
     */
    default CompletableFuture<AttachedVolume> takeOver(HostOrder order, Optional<Epoch> replaces) {
        return CompletableFuture.failedFuture(
                new MirachException(ErrorCode.UNSUPPORTED_VERSION, "this client serves no hosts"));
    }

    /**
     * Completes once this client has an encrypted volume's data key. It keeps the key while the
     * volume is attached or assigned here, so a takeover does not need the key service. Attaching
     * fetches the key by itself.
     */
    default CompletableFuture<Void> fetchKey(Volume volume) {
        return CompletableFuture.completedFuture(null);
    }

    /** For a gateway of an order that has secrets. Fails with NOT_ATTACHED if they have changed. */
    default CompletableFuture<HostSecrets> secretsOf(HostOrder order) {
        return CompletableFuture.failedFuture(
                new MirachException(ErrorCode.UNSUPPORTED_VERSION, "this client serves no hosts"));
    }

    /**
     * Opens a snapshot for reading, which takes no attachment and needs none: it never changes.
     * Fails with NO_SUCH_VOLUME, NO_SUCH_SNAPSHOT or SNAPSHOT_NOT_READY.
     */
    CompletableFuture<OpenSnapshot> openSnapshot(SnapshotName name);

    /** From now on, samples the network to the nodes in use, and tells this listener alone. */
    void timeRoundTrips(RoundTrips listener);

    /**
     * From now on, attachments and announcements say which process of the gateway this is; see
     * {@link GatewayRun}.
     */
    default void runsAt(String place, Supplier<List<GatewayRun.Served>> serving) {}

    /** From now on, announcements tell of these paths too. */
    default void tellPaths(Supplier<List<GatewayRun.Path>> paths) {}

    /** Announces a gateway; repeat every few seconds while it lives. */
    default CompletableFuture<Void> registerGateway(Gateway gateway) {
        return registerGateway(gateway, List.of());
    }

    /** As {@link #registerGateway(Gateway)}, with the exports that were taken from it. */
    default CompletableFuture<Void> registerGateway(Gateway gateway, List<EndedExport> ended) {
        return registerGateway(gateway, ended, Optional.empty(), 0);
    }

    /**
     * As {@link #registerGateway(Gateway)}.
     *
     * @param ended the exports that were taken from the gateway, and why; for people
     * @param httpAddress {@code host:port} where it serves metrics, if it does
     * @param plainClients how many NBD clients on other hosts it serves without TLS
     */
    CompletableFuture<Void> registerGateway(
            Gateway gateway,
            List<EndedExport> ended,
            Optional<String> httpAddress,
            int plainClients);

    /**
     * Ends without detaching: attachments stay live in the cluster until detached, resumed or
     * expired.
     */
    @Override
    void close();
}
