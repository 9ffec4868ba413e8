package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;

/**
 * The answer to {@link GetMap}.
 *
 * @param version through which the answer is complete: what it does not name has not changed
 * @param part empty if the node has no map, or an older one than the asker
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record MapUpdate(long version, Optional<MapPart> part) {
    public MapUpdate {
        Objects.requireNonNull(part, "part");
    }
}
