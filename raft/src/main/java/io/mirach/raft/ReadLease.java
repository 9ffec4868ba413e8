package io.mirach.raft;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Confirms the leaders of one data dir's groups. Every ~100 ms, and whenever reads wait, a leader
 * sends each peer one message naming the groups it leads with their terms; a peer that is a voter
 * of the group and still has that term confirms. Only a leader of release 0.6.0 takes that for a
 * lease. Thread-safe.
 */
public interface ReadLease {
    /** A claim to lead. */
    record Claim(UUID groupId, long term) {}

    /**
     * How claims reach other data dirs; the server gives it. Never blocks. Failing is the same as
     * no answer.
     */
    interface Channel {
        /**
         * Sends the claims of {@code from} to {@code to}; completes with the groups that {@code to}
         * confirms.
         */
        CompletableFuture<Set<UUID>> ask(UUID from, UUID to, List<Claim> claims);
    }

    /** Answers a peer's question: the groups among {@code claims} that this dir confirms. */
    Set<UUID> confirm(UUID from, List<Claim> claims);

    /** No peer runs release 0.6.0, or ever will. So new leaders need not wait for its leases. */
    void noLeasesHold();
}
