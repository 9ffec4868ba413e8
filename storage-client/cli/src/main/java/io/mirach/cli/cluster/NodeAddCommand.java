package io.mirach.cli.cluster;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.NodeView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Progress;
import io.mirach.model.NodeDuty;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach node add}. */
@Command(
        name = "add",
        description = {
            "Add a running node that belongs to no cluster.",
            "Start the node first, with empty data directories. The cluster then"
                    + " rebalances automatically. If the cluster requires authentication,"
                    + " add a new node with 'mirach node invite' instead."
        },
        footer = {
            "",
            "Examples:",
            "  mirach node add 10.0.0.4:7480",
            "  mirach node add 10.0.0.2:7480 --replace    # after it lost disks"
        })
final class NodeAddCommand extends ChangeCommand {
    private static final Duration JOIN_LIMIT = Duration.ofSeconds(60);

    @Parameters(paramLabel = "HOST:PORT", description = "The node's http-address.")
    String address;

    @Option(
            names = "--replace",
            description =
                    "Readmit a node that lost some or all of its data directories and now"
                            + " has empty ones in their place. The lost replicas are rebuilt.")
    boolean replace;

    private AddNodeRequest body() {
        return new AddNodeRequest(HttpEndpoint.parse(address).toString(), replace);
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.addNode(body()));
    }

    @Override
    protected String check(AdminClient client) {
        try {
            NodeView node = client.at(HttpEndpoint.parse(address)).node();
            return "add node " + node.name() + " with " + node.dataDirs().size() + " data dirs";
        } catch (MirachException outOfReach) {
            // As behind a proxy. Only the meta leader has to reach the node.
            return "add the node at " + address;
        }
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        NodeSummary added = client.addNode(body());
        Progress progress = progress();
        NodeSummary joined =
                progress.watch(
                        () -> NodeCommands.find(client, added.name()),
                        node -> node.duty() != NodeDuty.State.JOINING,
                        node -> "waiting for node " + node.name() + " to be heard",
                        JOIN_LIMIT);
        if (joined.duty() == NodeDuty.State.JOINING) {
            throw timedOut("node " + added.name() + " was not heard", JOIN_LIMIT);
        }
        out.println("node " + joined.name() + " is in service");
    }
}
