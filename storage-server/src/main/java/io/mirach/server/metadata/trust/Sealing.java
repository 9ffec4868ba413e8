package io.mirach.server.metadata.trust;

import io.mirach.model.ClusterImage;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Trust;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Which nodes can open the {@link SealingKey}; from level 7 on.
 *
 * @param copies of the key, each encrypted to a node's own key, by the digest of that
 * @param exposedCa the sealed key of a CA that data disks once had in plain text
 */
@NullMarked
public record Sealing(String keyId, Map<String, String> copies, Optional<String> exposedCa) {
    public Sealing {
        Objects.requireNonNull(keyId, "keyId");
        copies = ClusterImage.shared(copies);
    }

    /** The names of the trusted nodes with a copy. Without any, the key is lost. */
    public List<String> holders(Trust trust) {
        return copies.keySet().stream()
                .flatMap(key -> trust.ofKey(key).stream())
                .map(Grant::name)
                .sorted()
                .toList();
    }

    /** Whether a secret was sealed by an earlier key, which nobody has any more. */
    public boolean hasLost(String stored) {
        return SealingKey.isSealed(stored) && !SealingKey.isSealedBy(keyId, stored);
    }
}
