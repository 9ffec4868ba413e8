package io.mirach.server.admin.health;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.SpaceView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.cluster.observation.NodeHeartbeat.DirUsage;
import io.mirach.server.store.StoredShares;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Puts what nodes have counted beside what the map says and what the disks hold. Pure. */
final class SpaceLedger {
    private SpaceLedger() {}

    /**
     * @param shown the volumes to list; the sums are of all
     */
    static SpaceView of(
            ClusterImage image,
            List<Volume> shown,
            StoredBytes counted,
            Collection<DirUsage> dirs) {
        Map<VolumeId, StoredShares> shares = new HashMap<>();
        long blockBytes = 0;
        for (StoredBytes.OfGroup group : counted.groups()) {
            long groupBytes = 0;
            for (StoredBytes.OfVolume volume : group.volumes()) {
                shares.merge(volume.volume(), volume.shares(), StoredShares::plus);
                groupBytes += volume.shares().totalBytes();
            }
            int replicas =
                    requireNonNull(image.placementGroups().get(group.group()))
                            .replicaSet()
                            .replicas()
                            .size();
            blockBytes += groupBytes * replicas;
        }
        List<SpaceView.OfVolume> volumes =
                shown.stream()
                        .map(
                                volume ->
                                        view(
                                                volume,
                                                shares.getOrDefault(
                                                        volume.id(), StoredShares.NONE)))
                        .toList();
        shares.keySet()
                .removeIf(
                        id ->
                                image.volumes()
                                        .find(id)
                                        .filter(volume -> volume.state() != Volume.State.DELETING)
                                        .isPresent());
        long removing = shares.values().stream().mapToLong(StoredShares::totalBytes).sum();
        long used = dirs.stream().mapToLong(DirUsage::usedBytes).sum();
        long logs = dirs.stream().mapToLong(dir -> dir.logBytes().orElse(0)).sum();
        return new SpaceView(
                counted.groups().size() == image.placementGroups().size(),
                volumes,
                removing,
                new SpaceView.Disks(used, blockBytes, logs, used - blockBytes - logs));
    }

    private static SpaceView.OfVolume view(Volume volume, StoredShares shares) {
        Map<Long, Long> left = new HashMap<>(shares.snapshotBytes());
        List<SpaceView.OfSnapshot> snapshots =
                volume.snapshots().stream()
                        .filter(Snapshot::visible)
                        .map(
                                s -> {
                                    Long bytes = left.remove(s.id());
                                    return new SpaceView.OfSnapshot(
                                            s.name(), bytes == null ? 0 : bytes);
                                })
                        .toList();
        // Of snapshots that were deleted, and whose names placement groups still have.
        long forgotten = left.values().stream().mapToLong(Long::longValue).sum();
        return new SpaceView.OfVolume(
                volume.name(),
                volume.lifecycle().trashed().isPresent(),
                shares.headBytes(),
                snapshots,
                shares.sharedBytes(),
                shares.cloneBytes(),
                shares.unreadBytes() + forgotten,
                shares.totalBytes());
    }
}
