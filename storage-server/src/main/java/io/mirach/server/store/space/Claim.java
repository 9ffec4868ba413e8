package io.mirach.server.store.space;

/** What space is asked for. That decides how much of the disk's reserve must stay free. */
public enum Claim {
    /** Blocks that can wait: new writes, copies, and the log of a replica that catches up. */
    BULK,
    /** What a group needs to stay available, and what may bring deletions. */
    ESSENTIAL
}
