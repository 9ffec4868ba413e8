package io.mirach.raft.ratis.peer;

import org.jspecify.annotations.NullMarked;

/** A follower lacks the disk space to catch up by the log, so its leader offers it a backfill. */
@NullMarked
final class BacklogRefusedException extends PeerLink.PeerFailedException {
    private static final long serialVersionUID = 1L;

    BacklogRefusedException() {
        super("the follower has no disk space for its backlog");
    }
}
