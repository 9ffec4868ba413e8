package io.mirach.model.backup;

import io.mirach.model.Block;
import java.util.Optional;

/**
 * What is fixed when a chain begins.
 *
 * @param key the name of the wrapping key
 * @param ownKey whether that is the volume's, and not its project's
 * @param origin the backup that a standby held when it was promoted and began this chain
 */
public record ChainTerms(
        long begunAtMs, long regionBytes, String key, boolean ownKey, Optional<BackupId> origin) {
    public ChainTerms {
        WrappedKey.checkName(key);
        if (regionBytes <= 0 || !Block.isAligned(regionBytes)) {
            throw new IllegalArgumentException("no length of a region: " + regionBytes);
        }
    }
}
