package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.VolumeId;
import java.util.Optional;

/**
 * Asks for a newer cluster map; answered with a {@link MapUpdate}. A long poll, which a node with
 * the whole map answers once there is news, or after the wait; or a question for the newest map,
 * which only the meta leader answers, at once, with all that was ever acknowledged.
 *
 * @param scope what is wanted
 * @param knownScope what the asker has of the known version, if that is not what it wants
 * @param knownBelow {@link MapPart#next} of the last answer
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record GetMap(
        long knownVersion,
        int waitMs,
        boolean newest,
        MapScope scope,
        Optional<MapScope> knownScope,
        Optional<VolumeId> knownBelow) {

    /** The same question to the meta leader. */
    public GetMap toLeader() {
        return new GetMap(knownVersion, 0, true, scope, knownScope, knownBelow);
    }
}
