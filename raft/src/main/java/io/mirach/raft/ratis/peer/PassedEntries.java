package io.mirach.raft.ratis.peer;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.NullMarked;

/**
 * A leader sends the first entries of its log without a predecessor, if the follower's state ended
 * right before them. A copy or a checkpoint may have taken that state past them since. Ratis would
 * then throw, and the leader would never learn where to go on.
 */
@NullMarked
final class PassedEntries {
    private PassedEntries() {}

    /**
     * Gives such entries a predecessor. Ratis does not compare it: it refuses entries that the
     * state covers, and names the entry that it wants next.
     */
    static AppendEntriesRequestProto refusable(RaftServer server, AppendEntriesRequestProto request)
            throws IOException {
        if (request.hasPreviousLog() || request.getEntriesCount() == 0) {
            return request;
        }
        LogEntryProto first = request.getEntries(0);
        SnapshotInfo durable =
                server.getDivision(
                                ProtoUtils.toRaftGroupId(
                                        request.getServerRequest().getRaftGroupId()))
                        .getStateMachine()
                        .getLatestSnapshot();
        if (first.getIndex() == 0 || durable == null || durable.getIndex() < first.getIndex()) {
            return request;
        }
        return request.toBuilder()
                .setPreviousLog(TermIndex.valueOf(first.getTerm(), first.getIndex() - 1).toProto())
                .build();
    }
}
