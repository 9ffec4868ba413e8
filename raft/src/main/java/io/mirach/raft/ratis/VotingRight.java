package io.mirach.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether one replica may vote, and stand for election.
 *
 * <p>A replica that was made anew reads its group's log from the beginning, and there it finds
 * configurations in which its data dir was a voter once. Ratis would vote by them. But what was
 * acknowledged then is gone, so only a configuration behind the one without it counts. As in Raft
 * it counts from when it is in the log: the leader that wrote it had all that is committed, and
 * this replica's log agrees with the leader's up to there.
 *
 * <p>One that is no voter in the newest configuration does not stand either: Ratis would find out
 * in the election, and close it for good.
 *
 * <p>Thread-safe.
 */
final class VotingRight {
    private static final Logger LOG = LoggerFactory.getLogger(VotingRight.class);

    private final UUID self;
    private final ReplicaView view;
    private final ElectionTurns turns = new ElectionTurns();
    // Configurations up to this index are of a former life; -1 if there was none.
    private volatile long bornAt = -1;
    private volatile boolean excluded;
    private volatile OptionalLong yieldsUntilNanos = OptionalLong.empty();
    private volatile long headStartNanos;
    // When it first wanted votes after it had heard a leader, if it stands last.
    private volatile OptionalLong leaderlessNanos = OptionalLong.empty();
    // What Ratis was told last. Written by the propose thread.
    private volatile boolean paused;

    VotingRight(UUID self, ReplicaView view) {
        this.self = self;
        this.view = view;
    }

    /** This replica was made anew behind the configuration at {@code index}. */
    void bornAt(long index) {
        bornAt = index;
    }

    /** The group is new, and one replica has a head start in its first election. */
    void yieldTo(UUID firstLeader, long untilNanos) {
        if (!firstLeader.equals(self)) {
            yieldsUntilNanos = OptionalLong.of(untilNanos);
        }
    }

    /** Whether that is another replica, and its head start lasts. */
    boolean yields(long nowNanos) {
        return view.currentTerm() == 0
                && yieldsUntilNanos.stream().anyMatch(until -> nowNanos - until < 0);
    }

    /** See {@link io.mirach.raft.RaftHost#standLast}. */
    void standLast(Duration headStart) {
        headStartNanos = headStart.toNanos();
    }

    /** This replica misses a leader; returns whether it still leaves the election to the others. */
    boolean holdsBack(long nowNanos) {
        if (headStartNanos == 0) {
            return false;
        }
        long since = leaderlessNanos.orElse(nowNanos);
        leaderlessNanos = OptionalLong.of(since);
        return nowNanos - since < headStartNanos;
    }

    /** A leader was heard. */
    void led() {
        excluded(false);
        if (leaderlessNanos.isPresent()) {
            leaderlessNanos = OptionalLong.empty();
        }
    }

    boolean isLearning() {
        return bornAt >= 0 && !mayVote();
    }

    /**
     * Whether a configuration without this replica is of the past for it: it was made anew later,
     * or knows that it is a member again.
     */
    boolean isBeyond(long configuration) {
        return bornAt > configuration || view.isMemberBeyond(configuration, self);
    }

    /** Whether a configuration behind that one gives it a vote. */
    boolean isVoterSince(long configuration) {
        return view.votesBeyond(configuration, self);
    }

    boolean mayVote() {
        return bornAt < 0 || view.votesBeyond(bornAt, self);
    }

    /** Answers a candidate that knows other members than this replica does. */
    Optional<RequestVoteReplyProto> voteAmidChange(RequestVoteRequestProto request)
            throws IOException {
        return view.voteAmidChange(mayVote(), bornAt, request);
    }

    /** A leader says that it goes on without this replica; false: it is heard of again. */
    void excluded(boolean nowExcluded) {
        if (excluded != nowExcluded) {
            excluded = nowExcluded;
        }
    }

    private boolean stands() {
        return !excluded && mayVote() && view.votesBeyond(Long.MIN_VALUE, self);
    }

    /** Whether it may stand before its election timeout, in a {@link Failover}. */
    boolean standsEarly(long nowNanos) {
        return stands() && !paused && !holdsBack(nowNanos);
    }

    ElectionTurns turns() {
        return turns;
    }

    /** Whether {@link #tend} has anything to tell Ratis. */
    boolean isDue() {
        return stands() == paused && view.alive();
    }

    /** Has Ratis hold, or begin, elections of this replica as it should. */
    void tend(RatisCalls calls, RaftServer.Division division) {
        if (!isDue()) {
            return;
        }
        boolean pause = !paused;
        LeaderElectionManagementRequest request =
                pause
                        ? LeaderElectionManagementRequest.newPause(
                                calls.clientId(),
                                calls.server().getId(),
                                division.getMemberId().getGroupId(),
                                calls.nextCallId())
                        : LeaderElectionManagementRequest.newResume(
                                calls.clientId(),
                                calls.server().getId(),
                                division.getMemberId().getGroupId(),
                                calls.nextCallId());
        paused = pause;
        calls.server()
                .leaderElectionManagementAsync(request)
                .whenComplete(
                        (reply, thrown) -> {
                            Throwable failure = RatisCalls.failure(reply, thrown);
                            if (failure != null) {
                                LOG.warn(
                                        "Elections of {} could not be {}: {}",
                                        division.getMemberId(),
                                        pause ? "held" : "resumed",
                                        failure.toString());
                            }
                        });
    }
}
