package io.mirach.raft.ratis.peer;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.leader.FollowerInfo;

/**
 * What one follower is told of commits. A follower that hears of each commit applies each entry by
 * itself, which costs it a thread's wake-up every time. Hearing an older commit is always right,
 * and a little later it applies several at once. Not thread-safe.
 */
final class ToldCommits {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private long toldNanos = System.nanoTime() - INTERVAL_NANOS;
    private long told;
    private volatile long urgent;
    private long urgentTold;

    /** This commit must not wait. Any one thread. */
    void urge(long index) {
        urgent = index;
    }

    /**
     * Whether to send a heartbeat now. A follower ignores the commit of what it has yet to sync.
     */
    boolean takeUrgent(FollowerInfo follower) {
        long due = Math.min(urgent, follower.getMatchIndex());
        if (due <= urgentTold) {
            return false;
        }
        urgentTold = due;
        return true;
    }

    /** Leaves out what the follower needs not know, also how far the others are. */
    AppendEntriesRequestProto trim(AppendEntriesRequestProto request) {
        long now = System.nanoTime();
        if (request.getEntriesCount() == 0 || now - toldNanos >= INTERVAL_NANOS) {
            toldNanos = now;
            told = request.getLeaderCommit();
        }
        return request.toBuilder()
                .clearCommitInfos()
                .setLeaderCommit(Math.min(told, request.getLeaderCommit()))
                .build();
    }
}
