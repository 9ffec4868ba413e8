package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;

/**
 * What a creation under an idempotency key has made.
 *
 * @param request a digest of what was asked for
 * @param id of the volume, snapshot or snapshot set
 * @param mapVersion that first had it; orders the receipts
 * @param kind from level 4 on; only with it does the receipt go when the creation is given up
 */
public record Receipt(
        String request,
        long id,
        long mapVersion,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Kind> kind) {
    /** What the id names. A set has the id of its first snapshot. */
    public enum Kind {
        VOLUME,
        SNAPSHOT
    }

    /** The answer to a request under the same key. */
    public MetaReply answer(String repeated) {
        return request.equals(repeated)
                ? MetaReply.ok(mapVersion, id)
                : MetaReply.refused(
                                ErrorCode.CONFLICT,
                                "this Idempotency-Key was used for another request",
                                mapVersion)
                        .withRemedy("give each request a key of its own");
    }
}
