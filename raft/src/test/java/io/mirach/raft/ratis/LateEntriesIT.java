package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.ratis.TestCluster.Node;
import io.mirach.raft.ratis.peer.FirstEntries;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.AppendedMembers;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entries and heartbeats arrive in an order that a healthy group rarely sees. */
class LateEntriesIT {
    @TempDir Path directory;

    @Test
    void aHeartbeatDoesNotCommitTheFirstEntryOfADeposedLeader() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3, TestCluster::quick)) {
            UUID group = UUID.randomUUID();
            Node follower = cluster.nodes.get(0);
            // The others lack the group, so the test leads.
            TestCluster.get(follower.host.createGroup(cluster.members(group)));
            RaftServer.Division replica = follower.replica(group);
            AppendEntriesRequestProto first =
                    request(cluster.nodes.get(1), replica, 10).addEntries(entry(10, 0)).build();
            AppendEntriesRequestProto heartbeat =
                    request(cluster.nodes.get(2), replica, 11).setLeaderCommit(5).build();

            for (AppendEntriesRequestProto each : List.of(first, heartbeat)) {
                assertThat(
                                replica.getRaftServer()
                                        .appendEntriesAsync(FirstEntries.committingNoOthers(each))
                                        .join()
                                        .getResult())
                        .isEqualTo(AppendResult.SUCCESS);
                await().until(() -> replica.getRaftLog().getFlushIndex() == 0);
            }

            assertThat(replica.getRaftLog().getLastCommittedIndex()).isEqualTo(-1);
            // Ratis alone commits it.
            replica.getRaftServer().appendEntriesAsync(heartbeat).join();
            assertThat(replica.getRaftLog().getLastCommittedIndex()).isZero();
        }
    }

    /** Entries arrive once more, behind newer ones: the connection had broken, and was slow. */
    @Test
    void membersBehindThemStayInForce() throws Exception {
        try (TestCluster cluster = new TestCluster(directory, 3, TestCluster::quick)) {
            UUID group = cluster.createGroup();
            Node leader = cluster.leader(group);
            TestCluster.get(leader.log(group).propose(command("all have it")));
            Node follower = cluster.followers(group).get(0);
            // From now on the test leads.
            cluster.nodes.stream().filter(node -> node != follower).forEach(Node::stop);
            RaftServer.Division replica = follower.replica(group);
            TermIndex last = replica.getRaftLog().getLastEntryTermIndex();
            long term = replica.getInfo().getCurrentTerm() + 1;
            LogEntryProto first = entry(term, last.getIndex() + 1).build();
            LogEntryProto members =
                    entry(term, last.getIndex() + 2)
                            .setConfigurationEntry(
                                    RaftConfigurationProto.newBuilder()
                                            .addPeers(follower(replica))
                                            .addPeers(peer(leader)))
                            .build();
            append(leader, replica, last, List.of(first, members));
            assertThat(voters(follower, group)).containsExactlyInAnyOrder(follower.id, leader.id);
            append(leader, replica, last, List.of(first));
            assertThat(voters(follower, group)).containsExactlyInAnyOrder(follower.id, leader.id);
        }
    }

    private static Set<UUID> voters(Node node, UUID group) {
        return node.log(group).status().members().voters();
    }

    /** One that changes nothing. */
    private static LogEntryProto.Builder entry(long term, long index) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(0));
    }

    private static RaftPeerProto follower(RaftServer.Division replica) {
        return replica.getPeer().getRaftPeerProto();
    }

    private static RaftPeerProto peer(Node node) {
        return RaftPeer.newBuilder()
                .setId(node.id.toString())
                .setAddress(node.peer.address())
                .build()
                .getRaftPeerProto();
    }

    private static AppendEntriesRequestProto.Builder request(
            Node leader, RaftServer.Division replica, long term) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(
                        RaftRpcRequestProto.newBuilder()
                                .setRequestorId(ByteString.copyFromUtf8(leader.id.toString()))
                                .setReplyId(replica.getId().toByteString())
                                .setRaftGroupId(
                                        ProtoUtils.toRaftGroupIdProtoBuilder(
                                                replica.getGroup().getGroupId())))
                .setLeaderTerm(term)
                .setLeaderCommit(-1);
    }

    private static void append(
            Node leader,
            RaftServer.Division replica,
            TermIndex previous,
            List<LogEntryProto> entries)
            throws IOException {
        AppendEntriesRequestProto request =
                request(leader, replica, entries.get(0).getTerm())
                        .setPreviousLog(previous.toProto())
                        .addAllEntries(entries)
                        .build();
        AppendEntriesReplyProto reply =
                AppendedMembers.keep(
                                replica,
                                entries,
                                () -> replica.getRaftServer().appendEntriesAsync(request))
                        .join();
        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
    }
}
