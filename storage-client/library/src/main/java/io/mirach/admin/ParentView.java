package io.mirach.admin;

import java.util.Objects;
import java.util.Optional;

/**
 * What a clone reads from as long as it has not written it itself.
 *
 * @param snapshot empty if it was taken for the clone alone, and goes with it
 * @param flattening whether the clone copies all that now
 */
public record ParentView(String volume, Optional<String> snapshot, boolean flattening) {
    public ParentView {
        Objects.requireNonNull(volume, "volume");
        snapshot = Objects.requireNonNullElse(snapshot, Optional.empty());
    }

    /** {@code VOLUME@SNAPSHOT}, or {@code VOLUME}. */
    @Override
    public String toString() {
        return volume + snapshot.map(name -> "@" + name).orElse("");
    }
}
