package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.DiskClient;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Wording;
import io.mirach.model.NodeDuty;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach node drain}. */
@Command(
        name = "drain",
        description = {
            "Move all replicas off a node, so that it can be removed.",
            "Each replica is copied to another node before it is removed, so"
                    + " redundancy never drops. This also works for a node that is down.",
            "Waits until the node is empty. If you interrupt the command, the"
                    + " drain continues; run it again to follow the progress, or use"
                    + " --cancel."
        },
        footer = {
            "",
            "Examples:",
            "  mirach node drain node-4 && mirach node remove node-4",
            "  mirach node drain node-4 --no-wait",
            "  mirach node drain node-4 --cancel"
        })
final class NodeDrainCommand extends ChangeCommand {
    @Parameters(paramLabel = "NODE", description = "The node's name.")
    String node;

    @Option(
            names = "--no-wait",
            description = "Start the operation and return without waiting for it.")
    boolean noWait;

    @Option(
            names = "--cancel",
            description = "Cancel the drain and keep the node in service. Moves are not undone.")
    boolean cancel;

    private NodeDutyRequest body() {
        return new NodeDutyRequest(
                Optional.of(cancel ? NodeDuty.State.IN_SERVICE : NodeDuty.State.DRAINING),
                OptionalLong.empty());
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(ClusterCalls.setDuty(node, body()));
    }

    @Override
    protected String check(AdminClient client) {
        NodeSummary found = NodeCommands.find(client, node);
        return cancel
                ? "keep node " + node + " in service"
                : "move " + Plural.of(found.replicas(), "replica") + " off node " + node;
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        client.setDuty(node, body());
        if (cancel) {
            out.println("node " + node + " is in service");
            return;
        }
        if (noWait) {
            out.println("node " + node + " is being drained; look with 'mirach node ls'");
            return;
        }
        leaves(
                "node "
                        + node
                        + " is still draining; 'mirach node drain "
                        + node
                        + "' shows the progress, and with --cancel cancels the drain");
        // As long as it takes: it depends on how much there is.
        NodeSummary last =
                progress()
                        .watch(
                                () -> NodeCommands.find(client, node),
                                n -> n.duty() != NodeDuty.State.DRAINING || isEmpty(client, n),
                                n -> wording(client, n),
                                Duration.ofDays(365));
        out.println(
                last.replicas() == 0
                        ? "node "
                                + node
                                + " is empty; remove it with 'mirach node remove "
                                + node
                                + "'"
                        : "node " + node + " is no longer draining: the drain was cancelled");
    }

    /** A node can be removed only once it has deleted the replicas that the map took from it. */
    private boolean isEmpty(AdminClient client, NodeSummary now) {
        return now.replicas() == 0
                && new DiskClient(client).of(node).stream().allMatch(disk -> disk.replicas() == 0);
    }

    private String wording(AdminClient client, NodeSummary now) {
        if (now.replicas() == 0) {
            return "deleting its last replicas";
        }
        String moves =
                client.placementGroups().stream()
                        .filter(pg -> pg.move().filter(m -> m.from().equals(node)).isPresent())
                        .map(NodeDrainCommand::wording)
                        .collect(Collectors.joining("; "));
        return Plural.of(now.replicas(), "replica")
                + " left"
                + (moves.isEmpty()
                        ? ": nothing moves at the moment, see 'mirach advise'"
                        : ": " + moves);
    }

    private static String wording(PgView pg) {
        String to = pg.move().orElseThrow().to();
        String progress =
                pg.members().stream()
                        .filter(PgView.Member::incoming)
                        .flatMap(
                                member ->
                                        member
                                                .backfill()
                                                .map(backfill -> ", " + Wording.of(backfill))
                                                .or(
                                                        () ->
                                                                member.unproven()
                                                                        .map(
                                                                                PgCommands.Ls
                                                                                        ::compared))
                                                .stream())
                        .findFirst()
                        .orElse("");
        return (pg.id() == 0 ? "the metadata group" : "pg" + pg.id()) + " to " + to + progress;
    }
}
