package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;

/**
 * The volume that had a name when a transfer began, whatever it is called by now.
 *
 * @param admin to which {@code name} means this volume
 * @param snapshots as of that moment
 */
record ChosenVolume(
        AdminClient admin,
        VolumeId id,
        String name,
        List<SnapshotView> snapshots,
        boolean encrypted) {
    static ChosenVolume lookUp(AdminClient cluster, String name) {
        AdminClient admin = cluster.forOneTask();
        VolumeView view = admin.volume(name);
        return new ChosenVolume(
                admin,
                new VolumeId(view.id()),
                name,
                admin.snapshots(name),
                VolumeKey.of(view.options()).isPresent());
    }

    Optional<SnapshotView> find(String snapshot) {
        return snapshots.stream().filter(each -> each.name().equals(snapshot)).findFirst();
    }

    /** Fails with NO_SUCH_SNAPSHOT. */
    SnapshotView require(String snapshot) {
        return find(snapshot)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_SNAPSHOT,
                                        "there is no snapshot '" + name + "@" + snapshot + "'"));
    }
}
