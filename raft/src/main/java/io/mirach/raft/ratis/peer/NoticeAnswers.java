package io.mirach.raft.ratis.peer;

import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes on to Ratis what a follower answers when told that the log cannot help it. */
record NoticeAnswers(LogAppender appender) {
    private static final Logger LOG = LoggerFactory.getLogger(NoticeAnswers.class);

    void take(InstallSnapshotReplyProto reply) {
        FollowerInfo follower = appender.getFollower();
        switch (reply.getResult()) {
            case ALREADY_INSTALLED, SNAPSHOT_INSTALLED -> {
                long index = reply.getSnapshotIndex();
                follower.setSnapshotIndex(index);
                follower.setAttemptedToInstallSnapshot();
                appender.getLeaderState().onFollowerCommitIndex(follower, index);
                follower.updateNextIndex(index + 1);
                if (reply.getResult() == InstallSnapshotResult.SNAPSHOT_INSTALLED
                        && index + 1 >= appender.getRaftLog().getStartIndex()) {
                    notifyInstalled(InstallSnapshotResult.SUCCESS, index);
                }
            }
            case SUCCESS -> follower.setAttemptedToInstallSnapshot();
            case SNAPSHOT_UNAVAILABLE -> {
                follower.setAttemptedToInstallSnapshot();
                notifyInstalled(
                        InstallSnapshotResult.SNAPSHOT_UNAVAILABLE, RaftLog.INVALID_LOG_INDEX);
            }
            case NOT_LEADER -> appender.onFollowerTerm(reply.getTerm());
            case IN_PROGRESS -> {}
            default -> LOG.warn("{}: the follower answered {}", appender, reply.getResult());
        }
    }

    private void notifyInstalled(InstallSnapshotResult result, long index) {
        appender.getServer()
                .getStateMachine()
                .event()
                .notifySnapshotInstalled(result, index, appender.getFollower().getPeer());
    }
}
