package io.mirach.server.metadata.backup;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.WrappedKey;
import java.util.Optional;

/**
 * What the cluster knows of a wrapping key.
 *
 * @param order a later key has a higher one
 * @param volume empty if it is for the whole project
 * @param rotation how often it was rotated
 * @param checkedRotation the last one of which a copy was shown to work; -1 for none
 * @param erasure that destroys it
 */
public record WrappingKey(
        String name,
        long order,
        String project,
        Optional<VolumeId> volume,
        Optional<WrappedKey> sample,
        int rotation,
        int checkedRotation,
        Optional<Long> erasure) {
    public boolean checked() {
        return checkedRotation == rotation;
    }

    boolean serves(Volume candidate) {
        return erasure.isEmpty()
                && checkedRotation >= 0
                && project.equals(candidate.project())
                && volume.orElse(candidate.id()).equals(candidate.id());
    }

    WrappingKey asChecked() {
        return new WrappingKey(name, order, project, volume, sample, rotation, rotation, erasure);
    }

    WrappingKey rotated(WrappedKey next) {
        return new WrappingKey(
                name,
                order,
                project,
                volume,
                Optional.of(next),
                rotation + 1,
                checkedRotation,
                erasure);
    }

    WrappingKey erasedBy(long id) {
        return new WrappingKey(
                name, order, project, volume, sample, rotation, checkedRotation, Optional.of(id));
    }
}
