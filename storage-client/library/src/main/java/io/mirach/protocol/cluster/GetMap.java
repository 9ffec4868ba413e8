package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.VolumeId;
import java.util.Optional;

/**
 * Asks for a newer cluster map; answered with a {@link MapUpdate}. A long poll, which a node with
 * the whole map answers once there is news, or after the wait; or a question for the newest map,
 * which only the meta leader answers, at once, with all that was ever acknowledged.
 *
 * @param scope what is wanted; empty for the whole map. Older releases ignore it.
 * @param knownScope what the asker has of the known version, if that is not what it wants
 * @param knownBelow {@link MapPart#next} of the last answer
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record GetMap(
        long knownVersion,
        int waitMs,
        boolean newest,
        Optional<MapScope> scope,
        Optional<MapScope> knownScope,
        Optional<VolumeId> knownBelow) {
    /** The whole map, once it is newer. */
    public static GetMap poll(long knownVersion, int waitMs) {
        return new GetMap(
                knownVersion, waitMs, false, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** The same question to the meta leader. */
    public GetMap toLeader() {
        return new GetMap(knownVersion, 0, true, scope, knownScope, knownBelow);
    }
}
