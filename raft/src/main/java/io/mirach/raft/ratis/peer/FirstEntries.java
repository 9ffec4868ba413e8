package io.mirach.raft.ratis.peer;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Ratis takes a request without a predecessor to begin after entry 0, instead of before it. A
 * follower would commit one entry that the request says nothing about, and a group's deposed first
 * leader has another entry there than its successor.
 */
@NullMarked
public final class FirstEntries {
    private FirstEntries() {}

    /** Lowers the commit of such a request to its own entries. */
    public static AppendEntriesRequestProto committingNoOthers(AppendEntriesRequestProto request) {
        if (request.hasPreviousLog()) {
            return request;
        }
        int count = request.getEntriesCount();
        long last =
                count == 0 ? RaftLog.INVALID_LOG_INDEX : request.getEntries(count - 1).getIndex();
        return request.toBuilder()
                .setLeaderCommit(Math.min(request.getLeaderCommit(), last))
                .build();
    }
}
