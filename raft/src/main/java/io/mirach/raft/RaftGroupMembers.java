package io.mirach.raft;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A Raft group and its voters.
 *
 * @param firstLeader who has a head start in the first election of a new group
 */
public record RaftGroupMembers(UUID groupId, List<Peer> peers, Optional<UUID> firstLeader) {
    public RaftGroupMembers {
        Objects.requireNonNull(groupId, "groupId");
        peers = List.copyOf(peers);
        Objects.requireNonNull(firstLeader, "firstLeader");
    }
}
