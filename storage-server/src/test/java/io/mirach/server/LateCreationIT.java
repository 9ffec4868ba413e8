package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.cluster.ReplicaOrder;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An order to create a replica comes when its group is long there, and has moved on. */
class LateCreationIT {
    @TempDir Path folder;

    @Test
    void itMakesNoEmptyGroupBesideTheOneThatHoldsTheData() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(folder, 4);
                EventLoops loops = EventLoops.start("late", 1);
                NodeConnections connections =
                        new NodeConnections(
                                loops, TransportConfig.DEFAULT, "late", Optional::empty)) {
            cluster.startAll();
            cluster.init();
            cluster.awaitHealthy();
            ClusterImage image = cluster.client("gw").image();
            PlacementGroup group = image.placementGroups().values().iterator().next();
            StorageNode member = image.nodes().get(group.replicaSet().replicas().get(0).node());
            StorageNode other =
                    image.nodes().values().stream()
                            .filter(
                                    node ->
                                            group.replicaSet().holders().stream()
                                                    .map(Replica::node)
                                                    .noneMatch(node.name()::equals))
                            .findFirst()
                            .orElseThrow();
            // Whoever has it says so again.
            order(connections, group, member);
            await().atMost(Duration.ofSeconds(30))
                    .until(
                            () ->
                                    cluster.admin(cluster.indexOf(other.name()))
                                                    .cluster()
                                                    .mapVersion()
                                            >= image.version());
            assertThatThrownBy(() -> order(connections, group, other))
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));
            // Nor does a late order give it a vote. That is refused by whoever leads.
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () ->
                                    assertThat(group.replicaSet().replicas())
                                            .anySatisfy(
                                                    asked ->
                                                            assertThatThrownBy(
                                                                            () ->
                                                                                    promote(
                                                                                            connections,
                                                                                            image,
                                                                                            group,
                                                                                            asked,
                                                                                            other))
                                                                    .hasMessageContaining(
                                                                            "is no learner")));
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static void promote(
            NodeConnections connections,
            ClusterImage image,
            PlacementGroup group,
            Replica asked,
            StorageNode stranger) {
        Set<UUID> expected =
                group.replicaSet().replicas().stream()
                        .map(Replica::dataDir)
                        .collect(Collectors.toSet());
        List<ReplicaOrder.Member> voters =
                image.nodes().values().stream()
                        .map(node -> node.dataDirs().get(0))
                        .filter(
                                dir ->
                                        expected.contains(dir.id())
                                                || stranger.dataDirs().contains(dir))
                        .map(dir -> new ReplicaOrder.Member(dir.id(), dir.raftAddress()))
                        .toList();
        send(
                connections,
                image.nodes().get(asked.node()),
                Opcode.CHANGE_MEMBERS,
                new ReplicaOrder.ChangeMembers(
                        asked.dataDir(), group.raftGroupId(), expected, voters, List.of()));
    }

    private static void order(NodeConnections connections, PlacementGroup group, StorageNode node) {
        DataDir dir = node.dataDirs().get(0);
        ReplicaOrder.Create create =
                new ReplicaOrder.Create(
                        dir.id(),
                        group.id(),
                        group.raftGroupId(),
                        List.of(new ReplicaOrder.Member(dir.id(), dir.raftAddress())),
                        Optional.empty());
        send(connections, node, Opcode.CREATE_REPLICA, create);
    }

    private static void send(
            NodeConnections connections, StorageNode node, Opcode opcode, Object order) {
        try {
            connections
                    .request(
                            node.nativeAddress(),
                            opcode,
                            JsonBody.encode(order, ByteBufAllocator.DEFAULT),
                            Duration.ofSeconds(30))
                    .join()
                    .release();
        } catch (CompletionException e) {
            throw (MirachException) e.getCause();
        }
    }
}
