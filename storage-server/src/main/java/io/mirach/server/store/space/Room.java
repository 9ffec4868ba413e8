package io.mirach.server.store.space;

/** How much room a data dir's disk has left. */
public enum Room {
    AMPLE,
    /** Garbage is collected harder. */
    SCARCE,
    /** The reserve is reached. Most of it is for logging, flushing and collecting garbage. */
    LOW
}
