package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.cli.ChangeCommand;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach node remove}. */
@Command(
        name = "remove",
        description = {
            "Remove an empty node from the cluster.",
            "Drain the node first: the command is refused while it has replicas."
                    + " Stop the node afterwards. No cluster can reuse the contents of its"
                    + " data directories."
        },
        footer = {"", "Example:", "  mirach node drain node-4 && mirach node remove node-4"})
final class NodeRemoveCommand extends ChangeCommand {
    @Parameters(paramLabel = "NODE", description = "The node's name.")
    String node;

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.removeNode(node));
    }

    @Override
    protected String check(AdminClient client) {
        return "remove node " + node;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        client.removeNode(node);
        out.println("node " + node + " is removed; stop it");
    }
}
