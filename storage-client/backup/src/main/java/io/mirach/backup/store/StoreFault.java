package io.mirach.backup.store;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Why a request to a store failed. It travels among the causes of the exception. */
public enum StoreFault {
    /** The store works, but forbids or lacks what was asked. */
    REFUSED,
    /** The store asks for fewer requests. */
    THROTTLED,
    /** The store does not answer, or says that it is down. */
    UNAVAILABLE,
    /** An error that may concern one object or the whole store, such as EIO. */
    IO_ERROR,
    /** Damage that may pass: the object gave no bytes, while the rest of the store did. */
    UNREADABLE;

    private static final class Cause extends Exception {
        private static final long serialVersionUID = 1L;

        private final StoreFault fault;

        Cause(StoreFault fault, Throwable cause) {
            super(cause);
            this.fault = fault;
        }
    }

    Exception of(Throwable cause) {
        return new Cause(this, cause);
    }

    /** Only the outermost fault counts. */
    public boolean caused(@Nullable Throwable failure) {
        return failure instanceof Cause cause
                ? cause.fault == this
                : failure != null && caused(failure.getCause());
    }

    static boolean mayBeOfOneObject(Throwable failure) {
        return REFUSED.caused(failure) || IO_ERROR.caused(failure);
    }

    /**
     * Distinguishes a bad object from a bad store. Fails with BACKUP_DAMAGED if the request fails
     * three times, and the control succeeds after each of them.
     *
     * @param control the same kind of request, for something that every store has
     */
    static <T> T isolating(Supplier<T> request, Runnable control) {
        for (int tries = 1; ; tries++) {
            try {
                return request.get();
            } catch (MirachException failure) {
                if (!mayBeOfOneObject(failure)) {
                    throw failure;
                }
                try {
                    control.run();
                } catch (MirachException ofStore) {
                    throw ofStore.code() != ErrorCode.STORE_FAILED
                                    || (IO_ERROR.caused(failure) && IO_ERROR.caused(ofStore))
                            ? failure
                            : ofStore;
                }
                if (tries == 3) {
                    throw new MirachException(
                                    ErrorCode.BACKUP_DAMAGED,
                                    failure.getMessage() + "; the rest of the store can be read",
                                    UNREADABLE.of(failure))
                            .withRemedy(
                                    (REFUSED.caused(failure)
                                                    ? failure.remedy()
                                                    : "repair it in the store")
                                            + "; or use another backup");
                }
                if (IO_ERROR.caused(failure)) {
                    Patience.pause(Duration.ofMillis(200L * tries));
                }
            }
        }
    }
}
