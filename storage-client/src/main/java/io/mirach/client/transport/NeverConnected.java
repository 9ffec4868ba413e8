package io.mirach.client.transport;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** The cause of an UNREACHABLE whose request was not sent, and therefore cannot take effect. */
public final class NeverConnected extends Exception {
    private static final long serialVersionUID = 1L;

    private NeverConnected(MirachException failure) {
        super(failure.getMessage(), failure.getCause(), false, false);
    }

    /** For the failure of a connection whose peer never answered HELLO. */
    static MirachException mark(MirachException failure) {
        return failure.code() == ErrorCode.UNREACHABLE && failure.remedy().isEmpty()
                ? new MirachException(
                        failure.code(), failure.getMessage(), new NeverConnected(failure))
                : failure;
    }

    public static boolean caused(MirachException failure) {
        return failure.getCause() instanceof NeverConnected;
    }
}
