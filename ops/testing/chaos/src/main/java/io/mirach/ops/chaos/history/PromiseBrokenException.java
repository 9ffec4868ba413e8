package io.mirach.ops.chaos.history;

import java.util.List;

/** A fault saw a promise broken that the clients' calls do not show. */
public final class PromiseBrokenException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Violation violation;

    public PromiseBrokenException(String what) {
        super(what);
        this.violation = new Violation(what, List.of());
    }

    public Violation violation() {
        return violation;
    }
}
