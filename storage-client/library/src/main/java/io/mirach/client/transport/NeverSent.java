package io.mirach.client.transport;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** The cause of a failure whose request was not sent, and therefore cannot take effect. */
public final class NeverSent extends Exception {
    private static final long serialVersionUID = 1L;

    private NeverSent(MirachException failure) {
        super(failure.getMessage(), failure.getCause(), false, false);
    }

    /** Marks UNREACHABLE and TIMEOUT, which otherwise leave the outcome unknown. */
    static MirachException mark(MirachException failure) {
        return (failure.code() == ErrorCode.UNREACHABLE || failure.code() == ErrorCode.TIMEOUT)
                        && !caused(failure)
                        && failure.remedy().isEmpty()
                ? new MirachException(failure.code(), failure.getMessage(), new NeverSent(failure))
                : failure;
    }

    public static boolean caused(MirachException failure) {
        return failure.getCause() instanceof NeverSent;
    }
}
