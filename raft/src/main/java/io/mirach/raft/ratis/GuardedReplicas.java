package io.mirach.raft.ratis;

import io.mirach.raft.ratis.peer.VoteGuard;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the guard of votes sees of a host's groups. Thread-safe. */
record GuardedReplicas(RatisGroups groups, LongSupplier nanoTime, Duration headStart)
        implements VoteGuard.Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedReplicas.class);

    @Override
    public boolean mayVote(UUID groupId) {
        return groups.find(groupId).filter(group -> group.votingRight().mayVote()).isPresent();
    }

    @Override
    public Optional<RequestVoteReplyProto> voteAmidChange(
            UUID groupId, RequestVoteRequestProto request) throws IOException {
        RatisGroup<?> group =
                groups.find(groupId)
                        .orElseThrow(() -> new IOException("no replica of " + groupId + " here"));
        return group.votingRight().voteAmidChange(request);
    }

    @Override
    public void excluded(UUID groupId) {
        groups.find(groupId)
                .ifPresent(
                        group -> {
                            LOG.info(
                                    "The replica of {} here belongs to the group no more", groupId);
                            group.votingRight().excluded(true);
                        });
    }

    @Override
    public boolean isMixed(UUID groupId) {
        return groups.find(groupId).filter(group -> group.stateMachine().isMixed()).isPresent();
    }

    @Override
    public void led(UUID groupId) {
        groups.find(groupId).ifPresent(group -> group.votingRight().led());
    }

    @Override
    public boolean holdsBack(UUID groupId) {
        return groups.find(groupId)
                .filter(
                        group ->
                                group.votingRight()
                                        .holdsBack(nanoTime.getAsLong(), headStart.toNanos()))
                .isPresent();
    }

    @Override
    public void asks(UUID groupId) throws IOException {
        Optional<RatisGroup<?>> group = groups.find(groupId);
        if (group.isPresent()) {
            group.get().prepareElection();
        }
    }
}
