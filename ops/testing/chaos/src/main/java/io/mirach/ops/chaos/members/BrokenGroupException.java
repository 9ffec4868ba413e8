package io.mirach.ops.chaos.members;

/** A group broke a promise, or did not come back. */
final class BrokenGroupException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    BrokenGroupException(String what) {
        super(what);
    }
}
