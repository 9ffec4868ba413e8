package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static io.mirach.raft.ratis.TestCluster.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.OutcomeUnknownException;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ratis.TestCluster.Node;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader is lost, or followers lag, while members change. */
class LeftBehindChangeIT {
    @TempDir Path directory;

    private TestCluster cluster;
    private UUID group;
    private Node leader;
    private Node stays;
    private Node goes;
    private Node learner;

    @BeforeEach
    void threeVotersAndALearner() {
        cluster = new TestCluster(directory, 4, TestCluster::quick);
        group = UUID.randomUUID();
        learner = cluster.nodes.get(3);
        List<Node> voters = cluster.nodes.subList(0, 3);
        RaftGroupMembers members = new RaftGroupMembers(group, peers(voters), Optional.empty());
        voters.stream()
                .map(node -> node.host.createGroup(members))
                .toList()
                .forEach(TestCluster::get);
        leader = cluster.leader(group);
        List<Node> others = new ArrayList<>(voters);
        others.remove(leader);
        stays = others.get(0);
        goes = others.get(1);
        LogPosition without = change(voters, voters, List.of());
        get(learner.host.createLearner(members, learner.peer, without));
        change(voters, voters, List.of(learner));
        get(leader.log(group).propose(command("before")));
        await().atMost(TestCluster.PATIENCE)
                .until(
                        () ->
                                cluster.nodes.stream()
                                        .allMatch(
                                                node ->
                                                        node.machine(group)
                                                                .commands()
                                                                .contains("before")));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static List<Peer> peers(List<Node> nodes) {
        return nodes.stream().map(node -> node.peer).toList();
    }

    private static Set<UUID> ids(List<Node> nodes) {
        return nodes.stream().map(node -> node.id).collect(Collectors.toSet());
    }

    private LogPosition change(List<Node> expected, List<Node> voters, List<Node> learners) {
        return get(leader.log(group).changeMembers(ids(expected), peers(voters), peers(learners)));
    }

    private void write(String text) {
        await().atMost(TestCluster.PATIENCE)
                .until(
                        () -> {
                            try {
                                get(cluster.leader(group).log(group).propose(command(text)));
                                return true;
                            } catch (RefusedException | OutcomeUnknownException e) {
                                return false;
                            }
                        });
    }

    /**
     * All nodes stop, and in the logs of some stands what a released leader writes first when the
     * learner is to vote instead of another.
     *
     * @return where it stands
     */
    private long leaveBehind(List<Node> knowing, boolean wasLearner) throws IOException {
        RaftConfigurationProto.Builder joint = RaftConfigurationProto.newBuilder();
        List.of(leader, stays, learner).forEach(node -> joint.addPeers(proto(node, false)));
        List.of(leader, stays, goes).forEach(node -> joint.addOldPeers(proto(node, false)));
        if (wasLearner) {
            joint.addOldListeners(proto(learner, true));
        }
        LogPosition last = stopAll();
        for (Node node : knowing) {
            append(node, last, List.of(joint.build()));
        }
        return last.index() + 1;
    }

    private LogPosition stopAll() {
        LogPosition last = leader.log(group).applied();
        List.of(goes, stays, learner, leader).forEach(Node::stop);
        return last;
    }

    /** Changes of members that a replica has when it starts again. */
    private void append(Node node, LogPosition last, List<RaftConfigurationProto> changes)
            throws IOException {
        Path segment = node.logDirectory(group).resolve("log_inprogress_" + (last.index() + 1));
        try (SegmentedRaftLogOutputStream out =
                new SegmentedRaftLogOutputStream(
                        segment.toFile(), false, 8 << 20, 4096, ByteBuffer.allocate(1 << 20))) {
            for (int i = 0; i < changes.size(); i++) {
                out.write(
                        LogEntryProto.newBuilder()
                                .setTerm(last.term())
                                .setIndex(last.index() + 1 + i)
                                .setConfigurationEntry(changes.get(i))
                                .build());
            }
        }
    }

    private static RaftConfigurationProto voters(Node... nodes) {
        RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
        for (Node node : nodes) {
            members.addPeers(proto(node, false));
        }
        return members.build();
    }

    private static RaftPeerProto proto(Node node, boolean learns) {
        return MemberChanges.peers(
                        List.of(node.peer), learns ? RaftPeerRole.LISTENER : RaftPeerRole.FOLLOWER)
                .get(0)
                .getRaftPeerProto();
    }

    private void awaitNewMembers() {
        Members expected = new Members(ids(List.of(leader, stays, learner)), Set.of(), false);
        await().atMost(TestCluster.PATIENCE)
                .untilAsserted(
                        () ->
                                assertThat(cluster.leader(group).log(group).status().members())
                                        .isEqualTo(expected));
    }

    /** The learner lacks the change, so it is one of the others that wins. */
    @Test
    void groupGoesOnFromAChangeInWhichALearnerGetsItsVote() throws Exception {
        leaveBehind(List.of(leader, stays, goes), true);
        cluster.nodes.forEach(Node::start);
        write("after");
        awaitNewMembers();
    }

    @Test
    void groupGoesOnThoughItsLeaderWasLostWhileALearnerGotItsVote() throws Exception {
        leaveBehind(List.of(stays, goes, learner), true);
        List.of(stays, goes, learner).forEach(Node::start);
        write("after");
        awaitNewMembers();
        assertThat(cluster.leader(group).machine(group).commands()).contains("before", "after");
    }

    /**
     * It takes three of the four to lead, the leader is lost, and the learner does not know that it
     * is one of them.
     */
    @Test
    void learnerVotesForWhoKnowsThatItHasAVote() throws Exception {
        List<RaftConfigurationProto> comes = List.of(voters(leader, stays, goes, learner));
        LogPosition last = stopAll();
        append(leader, last, comes);
        append(stays, last, comes);
        List.of(stays, goes, learner).forEach(Node::start);
        write("after");
        assertThat(cluster.leader(group)).isEqualTo(stays);
        assertThat(stays.machine(group).commands()).contains("before", "after");
    }

    /**
     * Only the learner knows that it took over the vote of another, and it needs the third one's.
     */
    @Test
    void othersVoteForALearnerThatKnowsThatItHasAVote() throws Exception {
        RaftConfigurationProto comes = voters(leader, stays, goes, learner);
        RaftConfigurationProto isThere = voters(leader, stays, learner);
        LogPosition last = stopAll();
        append(leader, last, List.of(comes, isThere));
        append(learner, last, List.of(comes, isThere));
        append(goes, last, List.of(comes));
        List.of(stays, goes, learner).forEach(Node::start);
        write("after");
        assertThat(cluster.leader(group)).isEqualTo(learner);
        assertThat(learner.machine(group).commands()).contains("before", "after");
    }

    /** A majority of the former voters may know nothing of the new ones. */
    @Test
    void formerVotersCountUntilTheChangeIsCommitted() throws Exception {
        long joint = leaveBehind(List.of(leader, learner), false);
        List.of(leader, stays, learner).forEach(Node::start);
        write("after");
        RaftConfigurationProto first =
                log(cluster.leader(group)).get(joint + 1).getConfigurationEntry();
        assertThat(first.getOldPeersList())
                .extracting(peer -> UUID.fromString(peer.getId().toStringUtf8()))
                .containsExactlyInAnyOrder(leader.id, stays.id, goes.id);
        awaitNewMembers();
    }

    /** Three of four would have to acknowledge each write. */
    @Test
    void learnerGetsNoVoteWhileItAndAVoterAreBehind() {
        List<Node> before = List.of(leader, stays, goes);
        List<Node> after = List.of(leader, stays, learner);
        List.of(stays, learner).forEach(Node::stop);
        get(leader.log(group).propose(command("missed")));
        assertThatThrownBy(() -> change(before, after, List.of()))
                .isInstanceOfSatisfying(
                        MembersRefusedException.class,
                        e ->
                                assertThat(e.reason())
                                        .isEqualTo(MembersRefusedException.Reason.NO_PROGRESS));
        get(leader.log(group).propose(command("goes on")));

        learner.start();
        await().atMost(TestCluster.PATIENCE)
                .until(() -> learner.machine(group).commands().contains("goes on"));
        change(before, after, List.of());
        awaitNewMembers();
    }

    @Test
    void oneVoterComesOrGoesAtATime() throws Exception {
        List<Node> now = List.of(leader, stays, learner);
        // It votes without having been a learner for long: that is a step, too.
        change(List.of(leader, stays, goes), List.of(leader, stays, goes), List.of());
        change(List.of(leader, stays, goes), now, List.of());
        awaitNewMembers();
        RaftLog log = log(leader);
        Set<String> before = Set.of();
        for (long i = log.getStartIndex(); i <= log.getLastCommittedIndex(); i++) {
            LogEntryProto entry = log.get(i);
            if (entry.hasConfigurationEntry()) {
                Set<String> voters = voters(entry.getConfigurationEntry().getPeersList());
                Set<String> old = voters(entry.getConfigurationEntry().getOldPeersList());
                assertThat(old).isIn(Set.of(), voters);
                if (!before.isEmpty()) {
                    assertThat(differing(before, voters)).as("entry %d", i).isLessThan(2);
                }
                before = voters;
            }
        }
        write("after");
    }

    private RaftLog log(Node node) {
        return ((RatisGroup<?>) (Object) node.log(group)).view().log();
    }

    private static Set<String> voters(List<RaftPeerProto> peers) {
        return peers.stream().map(peer -> peer.getId().toStringUtf8()).collect(Collectors.toSet());
    }

    private static int differing(Set<String> one, Set<String> other) {
        Set<String> all = new HashSet<>(one);
        all.addAll(other);
        Set<String> both = new HashSet<>(one);
        both.retainAll(other);
        return all.size() - both.size();
    }
}
