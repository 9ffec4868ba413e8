package io.mirach.server.metadata.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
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
 * @param candidate the sample of a new version, which replaces {@code sample} once it is checked
 */
public record WrappingKey(
        String name,
        long order,
        String project,
        Optional<VolumeId> volume,
        Optional<WrappedKey> sample,
        int rotation,
        int checkedRotation,
        Optional<Long> erasure,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<WrappedKey> candidate) {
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
        int next = rotation + (candidate.isPresent() ? 1 : 0);
        return new WrappingKey(
                name,
                order,
                project,
                volume,
                latestSample(),
                next,
                next,
                erasure,
                Optional.empty());
    }

    /** The one that a check must unwrap. */
    public Optional<WrappedKey> latestSample() {
        return candidate.or(() -> sample);
    }

    public boolean awaitsCheck() {
        return !checked() || candidate.isPresent();
    }

    WrappingKey withCandidate(WrappedKey next) {
        return new WrappingKey(
                name,
                order,
                project,
                volume,
                sample,
                rotation,
                checkedRotation,
                erasure,
                Optional.of(next));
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
                erasure,
                Optional.empty());
    }

    WrappingKey erasedBy(long id) {
        return new WrappingKey(
                name,
                order,
                project,
                volume,
                sample,
                rotation,
                checkedRotation,
                Optional.of(id),
                candidate);
    }
}
