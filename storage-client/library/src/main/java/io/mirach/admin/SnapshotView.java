package io.mirach.admin;

import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A snapshot.
 *
 * @param id names it for life, in the whole cluster
 * @param sizeBytes of the volume when it was taken
 * @param state SEALING while it is being taken; READY once it can be read
 * @param createdAtMs wall clock, milliseconds since 1970
 * @param scheduled whether the volume's schedule has taken it, and may delete it
 * @param clones the volumes that read from it
 * @param digest of its content, if a backup has worked it out: equal ones are of equal content
 * @param set names all snapshots that were taken at one instant, of several volumes
 * @param digestConfirmed whether the digest was recorded with {@code If-Match}. Any other may be
 *     that of an earlier snapshot of this name, and a confirmed one replaces it
 * @param volumeDeleted whether it has outlived its volume
 */
public record SnapshotView(
        String volume,
        String name,
        long id,
        long sizeBytes,
        Snapshot.State state,
        long createdAtMs,
        Protection protection,
        List<String> clones,
        Boolean scheduled,
        Optional<String> digest,
        Optional<Long> set,
        Boolean digestConfirmed,
        Boolean volumeDeleted) {
    public SnapshotView {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(state, "state");
        protection = Objects.requireNonNullElse(protection, Protection.NONE);
        scheduled = Objects.requireNonNullElse(scheduled, false);
        clones = clones == null ? List.of() : List.copyOf(clones);
        digest = Objects.requireNonNullElse(digest, Optional.empty());
        set = Objects.requireNonNullElse(set, Optional.empty());
        digestConfirmed = Objects.requireNonNullElse(digestConfirmed, false);
        volumeDeleted = Objects.requireNonNullElse(volumeDeleted, false);
    }
}
