package io.mirach.serving;

/** A request that may hold memory for its payload, or that of its reply. */
// Confined to the session's event loop.
public abstract class Reservation {
    long reservedBytes;

    /** Whether they came from the budget that all sessions share. */
    boolean pooled;
}
