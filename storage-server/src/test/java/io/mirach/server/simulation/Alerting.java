package io.mirach.server.simulation;

import io.mirach.admin.alert.AddAlertRequest;
import io.mirach.model.Replica;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.alert.AlertMessage.Kind;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Somebody must be told of a dead node during a storm, and of a lost quorum. */
final class Alerting {
    private static final AlertTarget TARGET =
            new AlertTarget(
                    "hook",
                    Optional.empty(),
                    Optional.of("https://hook.test/"),
                    Optional.empty(),
                    Optional.empty());
    // A message is gathered for a minute, and a member reports after one without a leader.
    private static final long OVER_A_MINUTE = 70 * World.SECOND;

    private final SimulatedCluster cluster;
    private final World world;
    private final Mailbox mailbox;
    private final Consumer<BooleanSupplier> awaitRest;

    /** The nodes need state-dirs. */
    Alerting(SimulatedCluster cluster, Consumer<BooleanSupplier> awaitRest) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.mailbox = cluster.mailbox;
        this.awaitRest = awaitRest;
    }

    void run(Operator operator) {
        order("add", api -> api.alerts().add(new AddAlertRequest(TARGET, Optional.empty())));
        order("test", api -> api.alerts().test(TARGET.name()));
        loseNode(operator);
        // Also those that have become members meanwhile.
        awaitRest.accept(() -> members().stream().allMatch(node -> sent(node, Kind.TEST) > 0));
        loseQuorum();
        order("remove", api -> api.alerts().remove(TARGET.name()));
    }

    private void order(String what, SimulatedCluster.Order order) {
        // A removal whose answer was lost has happened.
        List<ErrorCode> done = List.of(ErrorCode.OK, ErrorCode.NO_SUCH_ALERT_TARGET);
        while (!done.contains(cluster.order(what + " an alert target", order))) {
            world.pause(World.SECOND);
        }
    }

    private void loseNode(Operator operator) {
        SimulatedNode victim = world.oneOf(cluster.serving());
        victim.crash();
        while (!cluster.model.state().events().valueOf("node/" + victim.name()).equals("DOWN")) {
            world.pause(World.SECOND);
        }
        victim.start();
        world.pause(50 * World.SECOND);
        mailbox.flaky = true;
        cluster.network.storm(0.01);
        for (long end = world.now() + 20 * World.SECOND; world.now() < end; ) {
            operator.disturb(List.of());
            world.pause(world.random().nextLong(3 * World.SECOND));
        }
        cluster.network.storm(0);
        mailbox.flaky = false;
        String news = "NODE_DOWN: node " + victim.name() + " is down";
        awaitRest.accept(
                () ->
                        cluster.network.isCalm()
                                && mailbox.received(Kind.CHANGE)
                                        .anyMatch(message -> message.text().contains(news)));
    }

    private void loseQuorum() {
        List<SimulatedNode> all = cluster.serving();
        SimulatedNode last = world.oneOf(members());
        // A member that has just returned to the group copies the targets within a heartbeat.
        world.pause(5 * World.SECOND);
        all.forEach(SimulatedNode::crash);
        for (int life = 0; life < 2; life++) {
            last.start();
            world.pause(OVER_A_MINUTE);
            last.crash();
            long reports = sent(last, Kind.OUTAGE);
            world.check(reports == 1, () -> last.name() + " reported " + reports + " outages");
        }
        all.forEach(SimulatedNode::start);
        awaitRest.accept(() -> true);
    }

    private List<SimulatedNode> members() {
        List<String> names =
                cluster.map().metaReplicas().replicas().stream().map(Replica::node).toList();
        return cluster.serving().stream().filter(node -> names.contains(node.name())).toList();
    }

    private long sent(SimulatedNode node, Kind kind) {
        return mailbox.received(kind).filter(message -> message.node().equals(node.name())).count();
    }
}
