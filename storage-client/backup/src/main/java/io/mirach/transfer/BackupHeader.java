package io.mirach.transfer;

import io.mirach.model.Volume;
import java.util.Objects;
import java.util.Optional;

/**
 * What a backup stream begins with.
 *
 * @param volume where it was taken, for people
 * @param snapshot what it leads to
 * @param sizeBytes of that snapshot
 * @param base what it is applied to; empty for a whole volume
 */
record BackupHeader(String volume, String snapshot, long sizeBytes, Optional<Base> base) {
    /** The content that a volume must have for an increment to fit. */
    record Base(String snapshot, long sizeBytes, String digest) {
        Base {
            Objects.requireNonNull(snapshot, "snapshot");
            Volume.checkSize(sizeBytes);
            ContentDigest.parse(digest);
        }
    }

    BackupHeader {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(snapshot, "snapshot");
        Volume.checkSize(sizeBytes);
        Objects.requireNonNull(base, "base");
    }
}
