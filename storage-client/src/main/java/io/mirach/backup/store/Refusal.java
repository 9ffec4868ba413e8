package io.mirach.backup.store;

import org.jspecify.annotations.Nullable;

/** The cause of a STORE_FAILED where the store works, but forbids or lacks what was asked. */
final class Refusal extends Exception {
    private static final long serialVersionUID = 1L;

    Refusal(Throwable cause) {
        super(cause);
    }

    static boolean caused(@Nullable Throwable failure) {
        return failure != null && (failure instanceof Refusal || caused(failure.getCause()));
    }
}
