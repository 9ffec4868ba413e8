package io.mirach.model.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import java.util.Objects;
import java.util.Optional;

/**
 * What a backup keeps of a volume beside its blocks.
 *
 * @param pool empty for the default pool
 */
public record SavedVolume(
        String name,
        long sizeBytes,
        VolumeLabels labels,
        IoLimits limits,
        boolean strictReads,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool) {
    public SavedVolume {
        VolumeName.check(name);
        Volume.checkSize(sizeBytes);
        Objects.requireNonNull(labels, "labels");
        Objects.requireNonNull(limits, "limits");
        pool =
                pool.map(named -> Pool.checkName("pool", named))
                        .filter(named -> !named.equals(Pool.DEFAULT));
    }

    /** In the default pool. */
    public SavedVolume(
            String name,
            long sizeBytes,
            VolumeLabels labels,
            IoLimits limits,
            boolean strictReads) {
        this(name, sizeBytes, labels, limits, strictReads, Optional.empty());
    }

    public static SavedVolume of(Volume volume, String pool) {
        return new SavedVolume(
                volume.name(),
                volume.sizeBytes(),
                volume.lifecycle().labels(),
                volume.limits(),
                volume.strictReads(),
                Optional.of(pool));
    }
}
