package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.backup.WrappedKey;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The data key of an encrypted volume, wrapped by a master key. It never changes, and clones share
 * it. It is stored with the volume's options, but it is no {@link VolumeOption}: nobody sets it,
 * and backups do not keep it.
 *
 * @param project whose master key wraps it
 * @param projectId distinguishes that project from others of its name
 */
@NullMarked
public record VolumeKey(
        WrappedKey wrapped,
        String project,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> projectId) {
    /** Its name in the JSON of a volume. */
    public static final String FIELD = "dataKey";

    /** AES-256-XTS takes two keys. */
    public static final int BYTES = 64;

    /** An encrypted volume is written in whole sectors of this size. */
    public static final int SECTOR_BYTES = 512;

    /** The {@link #tag} of a volume that is not encrypted. */
    public static final long NO_TAG = 0;

    public VolumeKey {
        VolumeName.check(project);
        if (!WrappedKey.isMaster(wrapped.key())
                || !wrapped.wrapped().matches("[!-~]{1,1024}")
                || !wrapped.check().matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("not a data key under a master key");
        }
    }

    public static Optional<VolumeKey> of(Volume volume) {
        return of(volume.options());
    }

    public static Optional<VolumeKey> of(VolumeOptions options) {
        return options.dataKey();
    }

    /** The same options, with that key or with none. */
    public static VolumeOptions replace(VolumeOptions options, Optional<VolumeKey> key) {
        return options.withDataKey(key);
    }

    /** What a client sends to show that it knows of the key. It is no secret. */
    public static long tag(Optional<VolumeKey> key) {
        return key.isEmpty()
                ? NO_TAG
                : HexFormat.fromHexDigitsToLong(key.get().wrapped.check(), 0, 16) | 1;
    }

    public String masterKey() {
        return wrapped.key();
    }
}
