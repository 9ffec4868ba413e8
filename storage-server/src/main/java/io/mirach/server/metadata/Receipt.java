package io.mirach.server.metadata;

import io.mirach.protocol.ErrorCode;

/**
 * What a creation under an idempotency key has made.
 *
 * @param request a digest of what was asked for
 * @param id of the volume, snapshot or snapshot set
 * @param mapVersion that first had it; orders the receipts
 */
public record Receipt(String request, long id, long mapVersion) {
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
