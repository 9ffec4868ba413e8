package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach node maintenance}. */
@Command(
        name = "maintenance",
        description = {
            "Put a node into maintenance mode for a limited time.",
            "During maintenance, the node's replicas are not rebuilt elsewhere"
                    + " and it gets no new ones. It transfers its leaderships, so stopping"
                    + " it barely affects I/O. The command waits until the node leads no"
                    + " group. It is refused if data would be unavailable without the node."
        },
        footer = {
            "",
            "Examples:",
            "  mirach node maintenance node-2 --for 30m",
            "  mirach node maintenance node-2 --end"
        })
final class NodeMaintainCommand extends ChangeCommand {
    private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(60);

    @Parameters(paramLabel = "NODE", description = "The node's name.")
    String node;

    @Option(
            names = "--for",
            paramLabel = "TIME",
            defaultValue = "1h",
            description =
                    "The duration of the maintenance, such as 30m or 2h. Default: ${DEFAULT-VALUE}.")
    String time;

    @Option(names = "--end", description = "End the maintenance now.")
    boolean end;

    @Option(
            names = "--force",
            description = "Proceed even if data would be unavailable without the node.")
    boolean force;

    private NodeDutyRequest body() {
        long ms = end ? 0 : TimeSpan.parse("--for", time).toMillis();
        return new NodeDutyRequest(Optional.empty(), OptionalLong.of(ms));
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.setDuty(node, body()));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        if (!end) {
            loss(client);
        }
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        if (end) {
            NodeCommands.find(client, node);
            return "end the maintenance of node " + node;
        }
        return "announce that node "
                + node
                + " will be away; "
                + CanLoseCommand.verdict(loss(client));
    }

    private LossView loss(AdminClient client) {
        LossView loss = client.loss(node);
        if (!loss.safe() && !force) {
            throw CanLoseCommand.unsafe(loss);
        }
        return loss;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        if (!end) {
            loss(client);
        }
        NodeSummary changed = client.setDuty(node, body());
        if (end) {
            out.println("the maintenance of node " + node + " has ended");
            return;
        }
        LossView left =
                progress()
                        .watch(
                                () -> client.loss(node),
                                loss -> loss.leads() == 0,
                                loss ->
                                        "node "
                                                + node
                                                + " still leads "
                                                + Plural.of(loss.leads(), "group"),
                                HAND_OVER_LIMIT);
        out.println(
                "node "
                        + node
                        + " may be away for "
                        + Wording.age(changed.maintenanceLeftMs())
                        + (left.leads() == 0
                                ? ""
                                : "; it still leads " + Plural.of(left.leads(), "group")));
    }
}
