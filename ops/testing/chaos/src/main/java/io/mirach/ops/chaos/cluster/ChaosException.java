package io.mirach.ops.chaos.cluster;

/** The cluster did not do what it must between faults, or the run could not go on. */
public final class ChaosException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ChaosException(String detail) {
        super(detail);
    }

    public ChaosException(String detail, Throwable cause) {
        super(detail, cause);
    }
}
