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
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long INTERVAL_BYTES = 1 << 20;
    // A follower that keeps up may be so far behind the quorum.
    private static final int RECENT_ENTRIES = 16;

    private long toldNanos = System.nanoTime() - INTERVAL_NANOS;
    private long told;
    private long bytesSince;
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

    /**
     * Whether the group committed a request's entries long before. The leader's commit in it cannot
     * tell: Ratis lowers that to the request's last entry.
     */
    static boolean isFarBehind(AppendEntriesRequestProto request) {
        for (int i = 0; i < request.getCommitInfosCount() && request.getEntriesCount() > 0; i++) {
            if (request.getCommitInfos(i).getCommitIndex() - request.getEntries(0).getIndex()
                    >= RECENT_ENTRIES) {
                return true;
            }
        }
        return false;
    }

    /**
     * Leaves out what the follower needs not know. Only one far behind hears how far the others
     * are.
     *
     * @param windowBytes the follower's share of the memory for entries
     */
    AppendEntriesRequestProto trim(AppendEntriesRequestProto request, long windowBytes) {
        long now = System.nanoTime();
        for (int i = 0; i < request.getEntriesCount(); i++) {
            bytesSince += request.getEntries(i).getSerializedSize();
        }
        if (request.getEntriesCount() == 0
                || now - toldNanos >= INTERVAL_NANOS
                || bytesSince >= Math.min(INTERVAL_BYTES, windowBytes / 4)) {
            bytesSince = 0;
            toldNanos = now;
            told = request.getLeaderCommit();
        }
        AppendEntriesRequestProto.Builder trimmed =
                request.toBuilder().setLeaderCommit(Math.min(told, request.getLeaderCommit()));
        return (isFarBehind(request) ? trimmed : trimmed.clearCommitInfos()).build();
    }
}
