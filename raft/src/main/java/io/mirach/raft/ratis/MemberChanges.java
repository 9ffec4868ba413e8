package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.MembersRefusedException.Reason;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.Peer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.OneVoterChange;
import org.apache.ratis.util.JavaUtils;

/**
 * A change of one group's members, on this leader, step by step: who is new follows first, then one
 * voter at a time comes or goes. If leadership is lost in between, the members are those of the
 * last step, and whoever leads next is asked for the rest. Confined to the propose thread.
 */
final class MemberChanges {
    private final UUID self;
    private final RaftServer.Division division;
    private final ReplicaView view;
    private final ClientId clientId;
    private final LongSupplier callIds;
    private final GroupThread executor;
    private final Duration patience;

    /**
     * @param executor the propose thread
     * @param patience how long a step waits for its voters to catch up
     */
    MemberChanges(
            UUID self,
            RaftServer.Division division,
            ReplicaView view,
            ClientId clientId,
            LongSupplier callIds,
            GroupThread executor,
            Duration patience) {
        this.self = self;
        this.division = division;
        this.view = view;
        this.clientId = clientId;
        this.callIds = callIds;
        this.executor = executor;
        this.patience = patience;
    }

    /** See {@link io.mirach.raft.ReplicatedLog#changeMembers}; this replica leads. */
    CompletableFuture<LogPosition> change(
            Set<UUID> expectedVoters, List<Peer> voters, List<Peer> learners) {
        long untilNanos = executor.nanoTime() + patience.toNanos();
        return changeAt(expectedVoters, voters, learners, view.commitIndex(), untilNanos);
    }

    /** New voters count at once, so writes would stop until a majority of them has caught up. */
    private CompletableFuture<LogPosition> changeAt(
            Set<UUID> expectedVoters,
            List<Peer> voters,
            List<Peer> learners,
            long index,
            long untilNanos) {
        RaftConfiguration current = division.getRaftConf();
        Members actual = ReplicaView.members(current);
        if (actual.changing() || current.getLogEntryIndex() > view.commitIndex()) {
            return refused(Reason.CHANGE_UNDER_WAY, actual, "one change at a time");
        }
        if (actual.voters().equals(ids(voters)) && actual.learners().equals(ids(learners))) {
            return CompletableFuture.completedFuture(inForce());
        }
        if (!actual.voters().equals(expectedVoters)) {
            return refused(Reason.OTHER_VOTERS, actual, "expected were " + expectedVoters);
        }
        if (!ids(voters).contains(self)) {
            // Ratis would close this replica where the change ends.
            return refused(Reason.NOT_ALLOWED, actual, "a leader hands over before it goes");
        }
        Step step = next(current, voters, learners);
        Set<UUID> reached = peerIds(step.voters);
        if (!reached.equals(actual.voters()) && !majorityHas(reached, index)) {
            return executor.nanoTime() - untilNanos >= 0
                    ? refused(Reason.NO_PROGRESS, actual, "too many of the new voters are behind")
                    : LeaderOrders.pause(executor)
                            .thenComposeAsync(
                                    over ->
                                            changeAt(
                                                    expectedVoters,
                                                    voters,
                                                    learners,
                                                    index,
                                                    untilNanos),
                                    executor);
        }
        CompletableFuture<RaftClientReply> replied;
        try {
            SetConfigurationRequest request = request(current, step);
            replied =
                    step.joins
                            ? division.getRaftServer().setConfigurationAsync(request)
                            : OneVoterChange.append(division, request);
        } catch (IOException | RuntimeException e) {
            replied = CompletableFuture.failedFuture(e);
        }
        return replied.handle(RatisCalls::failure)
                .thenComposeAsync(
                        failure ->
                                failure == null
                                        ? change(reached, voters, learners)
                                        : CompletableFuture.failedFuture(refusal(failure)),
                        executor);
    }

    private boolean majorityHas(Set<UUID> voters, long index) {
        return 2 * voters.stream().filter(voter -> !view.lacks(voter, index)).count()
                > voters.size();
    }

    /**
     * The members after the next entry.
     *
     * @param joins whether somebody joins, who has to catch up first
     */
    private record Step(List<RaftPeer> voters, List<RaftPeer> learners, boolean joins) {}

    private Step next(RaftConfiguration current, List<Peer> voters, List<Peer> learners) {
        List<RaftPeer> votesNow = new ArrayList<>();
        for (RaftPeer voter : current.getCurrentPeers(RaftPeerRole.FOLLOWER)) {
            votesNow.add(newest(voter, voters));
        }
        List<Peer> wanted = new ArrayList<>(voters);
        wanted.addAll(learners);
        // Whoever is to vote learns until then.
        List<RaftPeer> follow = peers(wanted, RaftPeerRole.LISTENER);
        if (!ReplicaView.knows(current, ids(wanted))) {
            return new Step(votesNow, without(follow, peerIds(votesNow)), true);
        }
        List<RaftPeer> next = votesNow;
        List<RaftPeer> coming = without(peers(voters, RaftPeerRole.FOLLOWER), peerIds(votesNow));
        List<RaftPeer> going = without(votesNow, ids(voters));
        // Three of four bear as much as two of three. But not if one of them is away already.
        Optional<RaftPeer> away = going.stream().filter(peer -> view.isAway(id(peer))).findFirst();
        if (away.isEmpty() && !coming.isEmpty()) {
            next.add(coming.get(0));
        } else if (!going.isEmpty()) {
            next = without(votesNow, Set.of(id(away.orElse(going.get(0)))));
        }
        return new Step(next, without(follow, peerIds(next)), false);
    }

    /** A peer with its address as it is asked for, if it is. */
    private static RaftPeer newest(RaftPeer peer, List<Peer> asked) {
        return asked.stream()
                .filter(each -> each.id().equals(id(peer)))
                .findFirst()
                .map(each -> peers(List.of(each), RaftPeerRole.FOLLOWER).get(0))
                .orElse(peer);
    }

    private static UUID id(RaftPeer peer) {
        return PeerIds.uuid(peer.getId());
    }

    private static Set<UUID> peerIds(List<RaftPeer> peers) {
        return peers.stream().map(MemberChanges::id).collect(Collectors.toSet());
    }

    private static List<RaftPeer> without(List<RaftPeer> peers, Set<UUID> some) {
        List<RaftPeer> others = new ArrayList<>(peers);
        others.removeIf(peer -> some.contains(id(peer)));
        return others;
    }

    private SetConfigurationRequest request(RaftConfiguration current, Step step) {
        return new SetConfigurationRequest(
                clientId,
                division.getId(),
                division.getMemberId().getGroupId(),
                callIds.getAsLong(),
                SetConfigurationRequest.Arguments.newBuilder()
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .setServersInCurrentConf(
                                List.copyOf(current.getAllPeers(RaftPeerRole.FOLLOWER)))
                        .setListenersInCurrentConf(
                                List.copyOf(current.getAllPeers(RaftPeerRole.LISTENER)))
                        .setServersInNewConf(step.voters)
                        .setListenersInNewConf(step.learners)
                        .build());
    }

    private LogPosition inForce() {
        return new LogPosition(view.currentTerm(), division.getRaftConf().getLogEntryIndex());
    }

    private RuntimeException refusal(Throwable failure) {
        Throwable cause = JavaUtils.unwrapCompletionException(failure);
        Members actual = ReplicaView.members(division.getRaftConf());
        String detail = String.valueOf(cause.getMessage());
        if (cause instanceof ReconfigurationInProgressException) {
            return new MembersRefusedException(Reason.CHANGE_UNDER_WAY, actual, detail);
        }
        if (cause instanceof ReconfigurationTimeoutException) {
            return new MembersRefusedException(Reason.NO_PROGRESS, actual, detail);
        }
        if (cause instanceof SetConfigurationException) {
            return new MembersRefusedException(
                    detail.contains("changes a majority")
                            ? Reason.NOT_ALLOWED
                            : Reason.OTHER_VOTERS,
                    actual,
                    detail);
        }
        // Leadership was lost: whoever leads next may finish it.
        return new OutcomeUnknownException("the members may yet change", cause);
    }

    private static CompletableFuture<LogPosition> refused(
            Reason reason, Members actual, String detail) {
        return CompletableFuture.failedFuture(new MembersRefusedException(reason, actual, detail));
    }

    private static Set<UUID> ids(List<Peer> peers) {
        Set<UUID> ids = new HashSet<>();
        peers.forEach(peer -> ids.add(peer.id()));
        return ids;
    }

    static List<RaftPeer> peers(List<Peer> peers, RaftPeerRole role) {
        List<RaftPeer> all = new ArrayList<>(peers.size());
        for (Peer peer : peers) {
            all.add(RaftPeer.newBuilder(PeerIds.raftPeer(peer)).setStartupRole(role).build());
        }
        return all;
    }
}
