package io.mirach.admin;

import java.util.Objects;
import java.util.OptionalLong;

/**
 * A volume in the trash. Several may have had the same name; the id tells them apart.
 *
 * @param allocatedBytes as in {@link VolumeView}
 * @param snapshots how many it has
 * @param trashedAtMs wall clock, milliseconds since 1970
 * @param untilMs from when on it may be deleted for good
 */
public record TrashedView(
        long id,
        String name,
        long sizeBytes,
        OptionalLong allocatedBytes,
        int snapshots,
        long trashedAtMs,
        long untilMs) {
    public TrashedView {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(allocatedBytes, "allocatedBytes");
    }
}
