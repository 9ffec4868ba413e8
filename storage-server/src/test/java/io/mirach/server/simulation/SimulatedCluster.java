package io.mirach.server.simulation;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.SimulatedChunks;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.node.forming.SimulatedInit;
import io.mirach.server.simulation.world.FakeRaft;
import io.mirach.server.simulation.world.Network;
import io.mirach.server.simulation.world.World;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;

/** The nodes of one seed, and the way to their API. */
final class SimulatedCluster {
    interface Order {
        void give(SimulatedApi api) throws InterruptedException;
    }

    final World world;
    final Network network;
    final FakeRaft raft;
    final Model model;
    final List<SimulatedNode> nodes = new ArrayList<>();
    private final Set<String> commandsSeen;

    SimulatedCluster(World world, Set<String> commandsSeen) {
        this.world = world;
        this.commandsSeen = commandsSeen;
        this.network = new Network(world);
        this.raft = new FakeRaft(world, network, this::applied);
        this.model = new Model(world, raft);
    }

    private void applied(
            ReplicatedStateMachine<?> machine, List<ByteBuf> commands, List<?> replies) {
        for (int i = 0; i < commands.size(); i++) {
            ByteBuf command = commands.get(i);
            if (replies.get(i) instanceof MetaReply reply) {
                String json = command.toString(StandardCharsets.UTF_8);
                world.trace("applies " + json.substring(json.indexOf('{')) + ": " + reply.code());
                if (reply.code() == ErrorCode.OK) {
                    Commands.namesIn(json).forEach(commandsSeen::add);
                }
            } else {
                String name = SimulatedChunks.nameOf(command);
                world.trace(
                        "applies "
                                + name
                                + " "
                                + ByteBufUtil.hexDump(command, 2, 8)
                                + " in "
                                + ((ChunkStateMachine) machine).groupId()
                                + ": "
                                + replies.get(i));
                commandsSeen.add(name);
            }
        }
        if (machine instanceof MetadataStateMachine meta) {
            model.follow(meta.export().state(), meta.appliedPosition().index());
        }
    }

    void form(Path folder) {
        int count = world.random().nextInt(4, 8);
        for (int number = 1; number <= count; number++) {
            List<Path> dirs =
                    List.of(folder.resolve("n" + number + "a"), folder.resolve("n" + number + "b"));
            nodes.add(
                    new SimulatedNode(
                            world, network, raft, number, dirs.subList(0, number <= 2 ? 2 : 1)));
        }
        nodes.forEach(SimulatedNode::start);
        SimulatedInit.form(nodes, world.random().nextInt(2, 4));
    }

    /** The newest committed map. */
    ClusterImage map() {
        return model.state().image().orElseThrow();
    }

    List<SimulatedNode> serving() {
        return nodes.stream().filter(SimulatedNode::serves).toList();
    }

    List<UUID> soundDisks() {
        return nodes.stream().flatMap(node -> node.disks().stream()).toList();
    }

    /** Gives an order to a node that believes it leads, and waits for the outcome. */
    ErrorCode order(String what, Order order) {
        List<SimulatedNode> leaders =
                serving().stream().filter(node -> node.api(what).leads()).toList();
        if (leaders.isEmpty()) {
            return ErrorCode.NOT_LEADER;
        }
        SimulatedNode node = world.oneOf(leaders);
        SimulatedApi api = node.api(what);
        return attempt(
                what,
                () ->
                        node.process()
                                .call(
                                        () -> {
                                            order.give(api);
                                            return null;
                                        }));
    }

    /** Any refusal is fine, but an internal error is a violation. */
    ErrorCode attempt(String what, Runnable action) {
        world.trace("begins: " + what);
        ErrorCode code = ErrorCode.OK;
        try {
            action.run();
        } catch (MirachException | CompletionException e) {
            code = FutureFailure.named(e).code();
            world.remark(e.getMessage());
            if (code == ErrorCode.INTERNAL) {
                world.fail(e);
            }
        }
        world.trace("ends: " + what + ": " + code);
        return code;
    }
}
