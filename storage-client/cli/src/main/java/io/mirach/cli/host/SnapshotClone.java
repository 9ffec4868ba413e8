package io.mirach.cli.host;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The clone through which one host reads a snapshot. To the cluster and its gateways it is an
 * ordinary volume, so none of them can serve the parent's current data in its place.
 *
 * @param host its NQN
 * @param kept the namespace that the host has under the snapshot's name
 */
record SnapshotClone(
        AdminClient client, UUID cluster, SnapshotName snapshot, String host, Optional<UUID> kept) {
    private static final String TAG = VolumeLabels.MAPPED_SNAPSHOT;

    private String suffix() {
        return "-" + Sha256.ofText(host).substring(0, 16);
    }

    /** By id, so that it outlives a rename, and a later snapshot of the same name gets another. */
    private String nameFor(SnapshotView view) {
        return "mapped-" + view.id() + suffix();
    }

    private boolean isOwn(VolumeView volume) {
        return volume.state() != Volume.State.DELETING
                && volume.name().endsWith(suffix())
                && volume.labels().marksMappedSnapshot(volume.name());
    }

    private boolean isKept(VolumeView volume) {
        return kept.equals(Optional.of(HostDiskCommand.namespace(cluster, volume)));
    }

    private static <T> Optional<T> ifExists(Supplier<T> lookUp) {
        try {
            return Optional.of(lookUp.get());
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SUCH_VOLUME && e.code() != ErrorCode.NO_SUCH_SNAPSHOT) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Any other volume of the clone's name is left alone, and makes {@link #create} fail. */
    MapSource source() {
        SnapshotView view = client.snapshot(snapshot);
        String name = nameFor(view);
        Optional<VolumeView> found =
                ifExists(() -> client.volume(name))
                        .filter(this::isOwn)
                        .filter(clone -> view.clones().contains(name));
        Optional<VolumeView> mapped =
                found.filter(clone -> HostDiskCommand.orderOf(clone, host).isPresent());
        if (kept.isPresent() && mapped.filter(this::isKept).isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "this host still has an earlier mapping of " + snapshot)
                    .withRemedy("run 'mirach unmap " + snapshot + "' first");
        }
        return mapped.<MapSource>map(MapSource.Existing::new)
                .orElseGet(() -> new MapSource.NewClone(this, name, found.isPresent()));
    }

    private CloneRequest request(String name) {
        // The default project stands for the parent's.
        VolumeLabels labels =
                new VolumeLabels(VolumeLabels.DEFAULT_PROJECT, Map.of(TAG, snapshot.toString()));
        return new CloneRequest(
                name,
                Optional.of(snapshot.name()),
                Optional.empty(),
                Optional.of(labels),
                Optional.empty(),
                false,
                Optional.empty());
    }

    /** For a dry run of {@link #create}. */
    AdminCall cloning(String name) {
        return VolumeAdminCalls.cloneVolume(snapshot.volume(), request(name));
    }

    VolumeView create(String name) {
        return client.cloneVolume(snapshot.volume(), request(name));
    }

    /** Finds it also if the snapshot has since lost its name, or passed it on. */
    Optional<VolumeView> find() {
        Predicate<VolumeView> earlier =
                kept.isPresent() ? this::isKept : clone -> clone.labels().has(TAG + "=" + snapshot);
        return ifExists(() -> client.volume(nameFor(client.snapshot(snapshot))))
                .filter(clone -> isOwn(clone) && (kept.isEmpty() || isKept(clone)))
                .or(() -> client.volumes().stream().filter(earlier.and(this::isOwn)).findFirst());
    }

    /** Permanently if the user's role allows that. */
    void delete(String name) {
        try {
            client.deleteVolume(name, false);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.FORBIDDEN) {
                throw e;
            }
            client.trashVolume(name, false);
        }
    }
}
