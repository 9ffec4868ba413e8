package io.mirach.admin;

import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * Takes a volume out of the trash.
 *
 * @param id of {@link TrashedView}; may be left out if only one had that name
 * @param as its name from now on; left out: the one that it had
 */
public record RestoreRequest(Optional<Long> id, Optional<String> as) {
    public RestoreRequest {
        id = Objects.requireNonNullElse(id, Optional.empty());
        as = Objects.requireNonNullElse(as, Optional.empty());
        as.ifPresent(VolumeName::check);
    }
}
