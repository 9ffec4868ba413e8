package io.mirach.raft;

import java.util.UUID;

/** What the logs of one host may take of their disk. Thread-safe; never blocks. */
public interface LogSpace {
    LogSpace UNLIMITED = new LogSpace() {};

    /** Caps both what each log keeps and what it takes between two checkpoints. */
    default long shareBytes() {
        return Long.MAX_VALUE;
    }

    /** A log that is longer loses its pins. */
    default long pinnedBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * Whether a follower may append so many bytes now. If not, its leader sends them again.
     *
     * @param isBacklog they are bulky, and the group has long committed them without this replica
     */
    default boolean grant(UUID groupId, long bytes, boolean isBacklog) {
        return true;
    }
}
