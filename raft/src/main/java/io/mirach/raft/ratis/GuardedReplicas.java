package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ratis.lease.LeaseTimer;
import io.mirach.raft.ratis.peer.Standing;
import io.mirach.raft.ratis.peer.VoteGuard;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the guard of votes sees of a host's groups. Thread-safe. */
record GuardedReplicas(
        RatisGroups groups, Recollections recollections, LeaseTimer timer, RaftHostConfig config)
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
    public boolean admits(UUID groupId, LogPosition candidatesLast) {
        return recollections.admits(groupId, candidatesLast);
    }

    @Override
    public Standing standing(UUID groupId, UUID asker) throws IOException {
        return recollections.standing(groupId, asker);
    }

    @Override
    public void lags(UUID groupId, long committed) {
        recollections.lags(groupId, committed);
    }

    @Override
    public boolean holdsBack(UUID groupId) {

        return groups.find(groupId)
                .filter(group -> group.votingRight().holdsBack(timer.nanoTime()))
                .isPresent();
    }

    @Override
    public boolean isCandidate(UUID groupId) {
        return groups.find(groupId)
                .filter(group -> group.view().division().getInfo().isCandidate())
                .isPresent();
    }

    @Override
    public void voted(UUID groupId, boolean preVote, boolean granted) {
        groups.find(groupId)
                .map(group -> group.votingRight().turns())
                .ifPresent(turns -> turns.voted(preVote, granted, timer.nanoTime()));
    }

    @Override
    public Optional<UUID> anyGroupLedBy(UUID peer) {
        return ledBy(peer).map(RatisGroup::groupId).findAny();
    }

    @Override
    public void leaderGone(UUID peer) {
        ledBy(peer).forEach(group -> new Failover(group, timer, config).begin(peer));
    }

    private Stream<RatisGroup<?>> ledBy(UUID peer) {
        return groups.all().stream()
                .filter(group -> group.alive() && group.leaderHint().equals(Optional.of(peer)));
    }

    @Override
    public void asks(UUID groupId) throws IOException {
        Optional<RatisGroup<?>> group = groups.find(groupId);
        if (group.isPresent()) {
            group.get().prepareElection();
        }
    }
}
