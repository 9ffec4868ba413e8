package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.ClusterImage;
import java.util.Objects;
import java.util.Optional;

/**
 * A newer cluster map in one of three forms; in none if the node has nothing newer.
 *
 * @param version through which the answer is complete: what it does not name has not changed
 * @param image the whole map
 * @param delta of the whole map, from the version that the asker knew
 * @param part for who has named a scope
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record MapUpdate(
        long version,
        Optional<ClusterImage> image,
        Optional<ClusterDelta> delta,
        Optional<MapPart> part) {
    public MapUpdate {
        Objects.requireNonNull(image, "image");
        Objects.requireNonNull(delta, "delta");
        Objects.requireNonNull(part, "part");
    }
}
