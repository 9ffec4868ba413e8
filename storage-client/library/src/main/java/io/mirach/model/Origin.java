package io.mirach.model;

import java.util.Objects;

/**
 * The snapshot that a clone began as, and still reads what it has not written itself from.
 *
 * @param snapshot its id
 * @param flattens whether the clone copies that now, to depend on it no longer
 */
public record Origin(VolumeId volume, long snapshot, boolean flattens) {
    public Origin {
        Objects.requireNonNull(volume, "volume");
    }

    public Origin flattening() {
        return new Origin(volume, snapshot, true);
    }
}
