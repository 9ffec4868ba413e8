package io.mirach.model.backup;

import io.mirach.model.IoLimits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import java.util.Objects;

/** What a backup keeps of a volume beside its blocks. */
public record SavedVolume(
        String name, long sizeBytes, VolumeLabels labels, IoLimits limits, boolean strictReads) {
    public SavedVolume {
        VolumeName.check(name);
        Volume.checkSize(sizeBytes);
        Objects.requireNonNull(labels, "labels");
        Objects.requireNonNull(limits, "limits");
    }

    public static SavedVolume of(Volume volume) {
        return new SavedVolume(
                volume.name(),
                volume.sizeBytes(),
                volume.lifecycle().labels(),
                volume.limits(),
                volume.strictReads());
    }
}
