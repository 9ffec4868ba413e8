package io.mirach.raft;

import java.util.Optional;

/**
 * An entry, record or file is intact, and of a kind that this release does not know. That is no
 * damage: nothing is quarantined or rebuilt for it. The node refuses to go on.
 */
public final class NewerFormatException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public NewerFormatException(String detail) {
        super(detail);
    }

    public NewerFormatException(String detail, Throwable cause) {
        super(detail, cause);
    }

    /** The one that caused a failure, if one did. */
    public static Optional<NewerFormatException> in(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NewerFormatException newer) {
                return Optional.of(newer);
            }
        }
        return Optional.empty();
    }
}
