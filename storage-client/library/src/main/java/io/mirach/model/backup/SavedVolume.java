package io.mirach.model.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.mirach.model.Doubt;
import io.mirach.model.IoLimits;
import io.mirach.model.OptionsReader;
import io.mirach.model.Pool;
import io.mirach.model.RecoveredHead;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeName;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.Objects;
import java.util.Optional;

/**
 * What a backup keeps of a volume beside its blocks.
 *
 * @param pool empty for the default pool
 * @param encrypted present if the volume was in an encrypted project
 */
@JsonDeserialize(using = OptionsReader.class)
public record SavedVolume(
        String name,
        long sizeBytes,
        VolumeLabels labels,
        IoLimits limits,
        @JsonUnwrapped VolumeOptions options,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> encrypted) {
    public SavedVolume {
        // Backups hold plaintext under a key of their own.
        options = VolumeKey.replace(options, Optional.empty());
        options = RecoveredHead.without(Doubt.replace(options, Optional.empty()));
        // Like the extent size, it is left to the restoring cluster, whose level may lack it.
        options = options.with(VolumeOption.STRIPES, Stripes.AUTO);
        encrypted = encrypted.filter(is -> is);
        VolumeName.check(name);
        Volume.checkSize(sizeBytes);
        Objects.requireNonNull(labels, "labels");
        Objects.requireNonNull(limits, "limits");
        pool =
                pool.map(named -> Pool.checkName("pool", named))
                        .filter(named -> !named.equals(Pool.DEFAULT));
    }

    public boolean strictReads() {
        return options.get(VolumeOption.STRICT_READS);
    }

    public static SavedVolume of(Volume volume, String pool) {
        return new SavedVolume(
                volume.name(),
                volume.sizeBytes(),
                volume.lifecycle().labels(),
                volume.limits(),
                volume.options(),
                Optional.of(pool),
                Optional.of(VolumeKey.of(volume).isPresent()));
    }
}
