package io.mirach.ops.setup;

import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach setup}. */
@Command(
        name = "setup",
        description = {
            "Set up the first node of a new cluster.",
            "Run it as root. It checks the machine, prepares the disks, writes /etc/mirach/node.yaml and starts the node. Then it prints a join command for each other node. It is safe to run it again."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach setup --disk /dev/nvme1n1",
            "  mirach setup --disk /dev/sdb --disk /dev/sdc --address 10.0.0.1 --yes"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class SetupCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Mixin NodeOptions options = new NodeOptions();

    @Option(
            names = "--nodes",
            paramLabel = "N",
            defaultValue = "3",
            description =
                    "How many nodes form the cluster; more can join later. Default: ${DEFAULT-VALUE}.")
    int nodes;

    @Option(
            names = "--placement-groups",
            paramLabel = "N",
            description =
                    "A fixed number for the default pool. By default the number grows with the disks.")
    int placementGroups;

    @Override
    public Integer call() throws InterruptedException {
        FoundRequest request;
        try {
            request = new FoundRequest(nodes, placementGroups);
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
        Machine machine = Machine.of(spec);
        return machine.change(() -> found(machine, request));
    }

    private void found(Machine machine, FoundRequest request)
            throws IOException, InterruptedException {
        RunningNode node = new NodeSetup(machine, options).start(Optional.empty());
        if (node.awaitsOthers()) {
            throw new MirachException(
                            ErrorCode.ALREADY_INITIALISED,
                            "this node has joined a cluster that waits for more nodes")
                    .withRemedy(
                            "for new join tokens, run 'mirach setup' on that cluster's first node");
        }
        FoundingView view = node.found(request);
        node.adviseCopy();
        PrintWriter out = spec.commandLine().getOut();
        if (view.missingNodes() == 0) {
            out.println(
                    "node "
                            + node.config().name()
                            + " belongs to cluster "
                            + view.clusterId()
                            + ", which is ready");
        } else {
            machine.tell(
                    "Run one of these commands on each other node, as root, and add that node's disks with --disk.");
            machine.tell(
                    "Each token works once, within 24 hours. Unused tokens of earlier runs are revoked.");
            view.codes().forEach(token -> out.println("mirach join " + token));
        }
        out.flush();
    }
}
