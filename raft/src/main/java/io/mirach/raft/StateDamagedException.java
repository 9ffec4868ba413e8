package io.mirach.raft;

/**
 * This replica cannot read what it has stored, so it cannot do as the others do. Whoever throws it
 * has changed nothing. It concerns one replica, which is to be rebuilt from the others; the disk
 * may be sound otherwise.
 */
public final class StateDamagedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public StateDamagedException(String detail) {
        super(detail);
    }

    public StateDamagedException(String detail, Throwable cause) {
        super(detail, cause);
    }
}
