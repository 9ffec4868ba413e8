package io.mirach.admin;

import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * Makes a volume what it was at a snapshot.
 *
 * @param keepAs the name of the snapshot that the volume's present state becomes; empty: it is lost
 */
public record RollbackRequest(Optional<String> keepAs) {
    public RollbackRequest {
        keepAs = Objects.requireNonNullElse(keepAs, Optional.empty());
        keepAs.ifPresent(VolumeName::check);
    }
}
