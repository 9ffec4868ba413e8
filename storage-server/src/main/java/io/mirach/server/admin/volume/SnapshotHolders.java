package io.mirach.server.admin.volume;

import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.cluster.ClusterService;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Finds the volume that a snapshot's path means. Snapshots that outlive their volume keep their
 * paths. Once its name is another volume's, only If-Match leads to them: a repeated deletion of the
 * successor's snapshot must not hit them.
 */
final class SnapshotHolders {
    private SnapshotHolders() {}

    /**
     * @param guard by the snapshot's id
     */
    static Volume of(ClusterImage image, SnapshotName name, IfMatch guard) {
        return kept(
                        image,
                        name,
                        guard,
                        volume -> volume.snapshotNamed(name.name()).map(Snapshot::id).orElseThrow())
                .orElseGet(() -> ClusterService.requireVolume(image, name.volume()));
    }

    /** What a clone of that snapshot would read from. */
    static Volume parent(ClusterImage image, NamedVolume named, String snapshot) {
        Optional<Volume> kept =
                kept(
                        image,
                        new SnapshotName(named.name(), snapshot),
                        named.guard(),
                        volume -> volume.id().value());
        kept.ifPresent(
                volume -> named.guard().require("volume " + named.name(), volume.id().value()));
        return kept.orElseGet(() -> named.in(image));
    }

    private static Optional<Volume> kept(
            ClusterImage image, SnapshotName name, IfMatch guard, ToLongFunction<Volume> tag) {
        List<Volume> kept =
                image.volumes()
                        .named(name.volume())
                        .filter(
                                volume ->
                                        volume.keepsSnapshots()
                                                && volume.snapshotNamed(name.name()).isPresent())
                        .toList();
        Optional<Volume> matched =
                kept.stream()
                        .filter(volume -> guard.ids().contains(tag.applyAsLong(volume)))
                        .findFirst();
        if (matched.isPresent() || image.volumeNamed(name.volume()).isPresent()) {
            return matched;
        }
        if (kept.size() > 1 && guard.ids().isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            kept.size() + " deleted volumes have kept a snapshot '" + name + "'")
                    .withRemedy("name one by If-Match");
        }
        return kept.stream().findFirst();
    }
}
