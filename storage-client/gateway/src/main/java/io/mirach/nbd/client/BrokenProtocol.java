package io.mirach.nbd.client;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** A server that does not keep to the protocol: MALFORMED. */
final class BrokenProtocol {
    private BrokenProtocol() {}

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw by(otherwise);
        }
    }

    static MirachException by(String what) {
        return new MirachException(
                ErrorCode.MALFORMED, "the NBD server broke the protocol: " + what);
    }
}
