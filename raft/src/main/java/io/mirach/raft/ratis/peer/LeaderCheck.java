package io.mirach.raft.ratis.peer;

import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;

/**
 * Finds out whether a leader whose connection has closed is gone. A living one may lose all its
 * connections at once, as when the cluster turns TLS on. Its followers would then grant each
 * other's pre-votes.
 */
record LeaderCheck(UUID peer, PeerLink link, VoteGuard.Replicas replicas) {
    /** Any thread; never blocks. */
    void run() {
        replicas.anyGroupLedBy(peer).ifPresent(this::check);
    }

    private void check(UUID group) {
        // The first request may go out on a connection that is closing too. The second opens one.
        ifUnanswered(group, () -> ifUnanswered(group, () -> replicas.leaderGone(peer)));
    }

    /** Any request would do. This one changes nothing. */
    private void ifUnanswered(UUID group, Runnable then) {
        RaftRpcRequestProto header =
                RaftRpcRequestProto.newBuilder()
                        .setReplyId(ByteString.copyFromUtf8(peer.toString()))
                        .setRaftGroupId(
                                ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(group)))
                        .build();
        link.call(PeerFrame.HISTORY, header)
                .whenComplete(
                        (history, failure) -> {
                            if (failure != null
                                    && !(failure.getCause()
                                            instanceof PeerLink.PeerFailedException)) {
                                then.run();
                            }
                        });
    }
}
