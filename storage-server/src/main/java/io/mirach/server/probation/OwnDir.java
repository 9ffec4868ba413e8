package io.mirach.server.probation;

import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** A data dir of this node while it serves. Nothing here waits for its disk. Thread-safe. */
public interface OwnDir {
    UUID id();

    RaftHost host();

    /** Its replicas; as they were last seen, if the disk hangs. */
    CompletableFuture<List<ReplicaStatus>> replicas();

    /** Begins to time another uncached read, and returns how long one usually takes. */
    Duration probeReads();

    /** For how long that read, or one of a client, has been under way. */
    Duration pendingRead();

    /** What clients have read and written, in all. */
    long servedBytes();

    /** Has its replicas stand last in elections where these ranks put it on probation. */
    void rank(Ranks ranks);
}
