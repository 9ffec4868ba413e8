package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Trashed;
import io.mirach.model.Volume;
import java.util.Optional;

/**
 * Takes back the orders that a survivor of the meta group has under way. A later leader may have
 * overwritten the end of its log. Then these orders never held, and their ids went to others.
 * {@link Adoption} finds what the placement groups have really done. Pure.
 */
final class OpenOrders {
    private OpenOrders() {}

    static MetaState takenBack(MetaState state, ClusterImage image) {
        MetaState next = state;
        ClusterImage map = image;
        for (Volume volume : image.volumes().values()) {
            if (volume.state() == Volume.State.DELETING || wasNeverOpen(image, volume)) {
                map = ImageEdit.removeVolume(map, volume.id());
                next = next.withoutReceipt(Receipt.Kind.VOLUME, volume.id().value());
                continue;
            }
            Volume kept = keptInTrash(map, withDeletedSnapshots(image, volume));
            if (volume.sealing().isPresent()) {
                Sealing seal = volume.sealing().get();
                kept = without(seal, kept);
                next = next.withoutReceipt(Receipt.Kind.SNAPSHOT, seal.snapshot());
            }
            map = ImageEdit.put(map, kept);
        }
        return next.with(map.at(image.version()), state.counters());
    }

    /** One that a recovery opens anew has an admission under way. */
    private static boolean wasNeverOpen(ClusterImage image, Volume volume) {
        return volume.state() == Volume.State.CREATING
                && image.accessTo(volume.id()).admissionVersion() == 0;
    }

    private static Volume without(Sealing seal, Volume volume) {
        return volume.with(
                seal.sealed(),
                new SnapshotTree(
                        volume.snapshots().stream()
                                .filter(each -> each.id() != seal.snapshot())
                                .toList(),
                        volume.snapshot(seal.snapshot()).flatMap(Snapshot::base)),
                Optional.empty());
    }

    private static Volume withDeletedSnapshots(ClusterImage image, Volume volume) {
        Volume next = volume;
        for (long id : image.unneededSnapshots(volume)) {
            Snapshot gone = volume.snapshot(id).orElseThrow();
            next =
                    next.withSnapshot(
                            new Snapshot(
                                    id,
                                    Adoption.nameOfFound(next, id),
                                    gone.layer(),
                                    gone.sizeBytes(),
                                    Snapshot.State.READY,
                                    gone.createdAtMs(),
                                    gone.base(),
                                    gone.protection(),
                                    gone.scheduled(),
                                    Optional.empty(),
                                    // Its set may have been aborted, and then is of no single
                                    // instant.
                                    Optional.empty(),
                                    Optional.empty()));
        }
        return next;
    }

    /** What has a time in the trash, however short, stays until the recovery is ended. */
    private static Volume keptInTrash(ClusterImage image, Volume volume) {
        // Its last snapshot may come back here. It must not reclaim a name that was reused since.
        boolean nameReused =
                image.volumes()
                        .holderOf(volume.name())
                        .filter(holder -> !holder.id().equals(volume.id()))
                        .isPresent();
        Optional<Trashed> kept =
                volume.lifecycle()
                        .trashed()
                        .map(
                                t ->
                                        new Trashed(
                                                t.atMs(),
                                                Math.max(t.untilMs(), t.atMs() + 1),
                                                t.keepsSnapshots() && !nameReused));
        return volume.with(volume.lifecycle().with(kept));
    }
}
