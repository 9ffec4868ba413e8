package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.server.metadata.RecoveryHold;
import java.util.List;
import java.util.stream.Stream;

/** Plans by looking at every volume: what {@link VolumeAgenda} has to agree with. */
public final class WholePlan {
    private WholePlan() {}

    /** For groups and volumes, but for what time brings about. */
    public static List<Step> of(ClusterImage image, ClusterSight sight) {
        return Stream.concat(PlacementDriver.plan(image, sight).stream(), ofVolumes(image).stream())
                .toList();
    }

    public static List<Step> ofVolumes(ClusterImage image) {
        return image.volumes().values().stream()
                .flatMap(volume -> VolumePlan.steps(image, volume).stream())
                .toList();
    }

    public static List<Step> due(ClusterImage image, long nowMs) {
        return due(image, nowMs, true);
    }

    public static List<Step> due(ClusterImage image, long nowMs, boolean expires) {
        return image.volumes().values().stream()
                .flatMap(
                        volume ->
                                Upkeep.due(image, volume, nowMs, expires, RecoveryHold.NONE)
                                        .stream())
                .toList();
    }
}
