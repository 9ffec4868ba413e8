package io.mirach.raft.ratis.peer;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/** How a mixed replica answers appends; see {@link io.mirach.raft.CopyControl}. */
final class MixedAnswers {
    // In place of the index that it wants next.
    private static final long NO_ENTRY = -2;

    private MixedAnswers() {}

    /** Ratis learns who leads in which term, and neither entries nor commits. */
    static CompletableFuture<AppendEntriesReplyProto> answer(
            RaftServer server, AppendEntriesRequestProto request) throws IOException {
        AppendEntriesRequestProto heartbeat =
                request.toBuilder()
                        .clearEntries()
                        .clearPreviousLog()
                        .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                        .build();
        return server.appendEntriesAsync(heartbeat).thenApply(MixedAnswers::refusal);
    }

    private static AppendEntriesReplyProto refusal(AppendEntriesReplyProto reply) {
        if (reply.getResult() == AppendResult.NOT_LEADER) {
            return reply;
        }
        return reply.toBuilder()
                .setResult(AppendResult.INCONSISTENCY)
                .setNextIndex(NO_ENTRY)
                .build();
    }

    static boolean isMixed(AppendEntriesReplyProto reply) {
        return reply.getNextIndex() == NO_ENTRY;
    }
}
