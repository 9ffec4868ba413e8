package io.mirach.server.admin.volume;

import io.javalin.http.Context;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.server.admin.http.HttpMessages;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.cluster.ClusterService;

/** The volume in a request's path. */
public record NamedVolume(String name, IfMatch guard) {
    public static NamedVolume of(Context request) {
        return new NamedVolume(HttpMessages.volumeName(request), IfMatch.of(request));
    }

    /** Fails with NO_SUCH_VOLUME or PRECONDITION_FAILED. */
    public Volume in(ClusterImage image) {
        Volume volume = ClusterService.requireVolume(image, name);
        guard.require("volume " + name, volume.id().value());
        return volume;
    }

    /** The same, or the deleted one whose snapshots have outlived it. */
    Volume withSnapshotsIn(ClusterImage image) {
        Volume volume = image.volumes().holderOf(name).orElseGet(() -> in(image));
        guard.require("volume " + name, volume.id().value());
        return volume;
    }
}
