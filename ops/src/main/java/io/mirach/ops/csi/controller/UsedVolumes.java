package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.admin.AdminClient;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which volumes have ever held data, so that no node formats them. A node cannot tell by
 * itself: the blocks of a lost placement group read as zeroes. A tag outlasts even the loss of all.
 */
final class UsedVolumes {
    private static final Logger LOG = LoggerFactory.getLogger(UsedVolumes.class);
    private static final String TAG = "csi-used";

    private UsedVolumes() {}

    /** Fails if the cluster cannot tell in time, since Kubernetes keeps the answer. */
    static boolean isUsed(AdminClient client, String name, Patience patience)
            throws InterruptedException {
        return patience.until(
                        () -> {
                            VolumeView volume = client.volume(name);
                            tagIfWritten(client, volume);
                            return isUsed(client, volume);
                        })
                .orElseThrow(
                        () ->
                                Rpc.failure(
                                        Status.UNAVAILABLE,
                                        "the blocks of volume " + name + " are not counted yet"));
    }

    /** Empty while its blocks are not counted. */
    private static Optional<Boolean> isUsed(AdminClient client, VolumeView volume) {
        if (volume.labels().has(TAG) || isWritten(volume)) {
            return Optional.of(true);
        }
        if (volume.allocatedBytes().isEmpty()) {
            return Optional.empty();
        }
        if (volume.parent().isEmpty()) {
            return Optional.of(false);
        }
        // A clone may have all its data in its parent, even in a deleted one.
        return Cluster.find(() -> client.volume(volume.parent().get().volume()))
                .filter(parent -> parent.id() < volume.id())
                .map(parent -> isUsed(client, parent))
                .orElse(Optional.of(true));
    }

    /** For those that were first written after their last publication. */
    static void tagAll(AdminClient client) {
        new PlatformClient(client)
                .volumesTagged(Volumes.NAME_TAG)
                .forEach(volume -> tagIfWritten(client, volume));
    }

    private static boolean isWritten(VolumeView volume) {
        return volume.allocatedBytes().orElse(0) > 0;
    }

    private static void tagIfWritten(AdminClient client, VolumeView volume) {
        if (volume.labels().has(TAG) || !isWritten(volume)) {
            return;
        }
        var tag = new VolumeLabels.Change(Optional.empty(), Map.of(TAG, "true"), List.of());
        try {
            client.changeVolume(
                    volume.name(),
                    new VolumeSettings(
                            Optional.empty(), Optional.of(tag), VolumeOptions.Change.NONE));
        } catch (MirachException e) {
            // Its blocks say the same.
            LOG.warn("Volume {} stays without the tag {}: {}", volume.name(), TAG, e.toString());
        }
    }
}
