package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.lease.LeaseKeeper;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;

/** What a group needs of its host. */
interface GroupHost {
    RaftHostConfig config();

    LeaseKeeper leases();

    long nanoTime();

    EntryRounds rounds();

    /** Where checkpoints are taken; they block. */
    Executor checkpoints();

    /** The members to begin with, if the group is being created. */
    Optional<RaftGroupMembers> initialMembers(UUID groupId);

    void lacksEntries(UUID groupId, LogPosition firstAvailable);

    void followerLacksEntries(UUID groupId, UUID follower);

    void failed(String what, Throwable cause);
}
