package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.ClusterRecoveryView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.StatusView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Progress;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach cluster recover}. */
@Command(
        name = "recover",
        description = {
            "Recover the metadata group after a permanent loss of quorum.",
            "The group restarts from one replica. Start all surviving nodes"
                    + " first. Lost nodes must be powered off, not just unreachable. Then"
                    + " run this command as root on the node with the newest replica; on any"
                    + " other node, it tells you which node that is.",
            "Metadata changes that only the lost members had are lost, and all"
                    + " volumes are detached. Volumes and snapshots that are missing from"
                    + " the recovered metadata come back under new names. Tokens and keys, except those of nodes, are disabled until 'mirach access confirm'. See"
                    + " docs/recovery.md for all steps."
        },
        footer = {
            "",
            "Examples:",
            "  mirach cluster recover --dry-run",
            "  mirach cluster recover --accept-data-loss",
            "  mirach cluster recover --discard-old"
        })
final class ClusterRecoverCommand extends ChangeCommand {
    private static final Duration START_LIMIT = Duration.ofMinutes(10);
    private static final Set<String> REPORTS =
            Set.of(
                    ClusterRecoveryView.RECOVERING,
                    ClusterRecoveryView.RECOVERED,
                    ClusterRecoveryView.REVOCATIONS_IN_DOUBT);

    @Option(
            names = "--accept-data-loss",
            description =
                    "Required: accept losing the metadata changes that only the lost members had.")
    boolean acceptDataLoss;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    boolean yes;

    @Option(
            names = "--discard-old",
            description =
                    "Finish a recovery after you have checked the data. This deletes"
                            + " replicas that are not in the cluster map, resumes backups and the"
                            + " expiry of trash and snapshots, and clears the report in 'mirach"
                            + " status'.")
    boolean discardOld;

    /** A named port is asked, and refuses. This machine's node may be of another cluster. */
    @Override
    protected boolean isForThisNode() {
        return !discardOld && api.choice().meansThisNode();
    }

    @Override
    protected boolean plansInLines() {
        return true;
    }

    @Override
    protected List<AdminCall> requests() {
        if (discardOld && acceptDataLoss) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--discard-old comes after a recovery, and takes no other options of one")
                    .withRemedy("mirach cluster recover --discard-old");
        }
        if (!discardOld && !acceptDataLoss && !dryRun) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "this loses the configuration changes that only the lost members had: check with --dry-run, and accept that explicitly")
                    .withRemedy("mirach cluster recover --accept-data-loss");
        }
        return List.of(
                discardOld
                        ? ClusterCalls.endClusterRecovery()
                        : ClusterCalls.recoverCluster(new ClusterRecoverRequest(true)));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        // A recovery has no leader to ask. The node checks it by a route of its own.
        return discardOld ? requests() : List.of();
    }

    @Override
    protected String check(AdminClient client) {
        return discardOld
                ? lines(
                        "end the report of the recovery, and delete what is kept",
                        reasons(client, Set.of(ClusterRecoveryView.REPLICAS_KEPT)).stream()
                                .flatMap(reason -> reason.items().stream())
                                .toList())
                : plan(look(client));
    }

    private static ClusterRecoveryView look(AdminClient client) {
        try {
            return client.clusterRecovery();
        } catch (MirachException e) {
            throw e.code() == ErrorCode.FORBIDDEN || e.code() == ErrorCode.UNAUTHENTICATED
                    ? e.withRemedy(
                            "run this as root on a node, with --endpoint unix:STATE-DIR/admin.sock; a node without a state-dir needs one first, see docs/recovery.md")
                    : e;
        }
    }

    private static String plan(ClusterRecoveryView view) {
        return view.recovered()
                ? "do nothing: the metadata group is recovered already"
                : lines(
                        "recover the metadata group from the replica on "
                                + view.node()
                                + (view.raisesLevel() ? ", raise the cluster's level" : "")
                                + ", and detach all volumes",
                        view.replicas());
    }

    private static String lines(String first, List<String> items) {
        return first
                + items.stream()
                        .map(item -> "\n  " + Printable.line(item))
                        .collect(Collectors.joining());
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        if (discardOld) {
            client.endClusterRecovery();
            out.println("the recovery is over, and what was kept is deleted");
            return;
        }
        ClusterRecoveryView view = look(client);
        if (!yes && !view.recovered()) {
            confirm(
                    "This will " + plan(view) + "\nOrders that only the lost members had are lost.",
                    "recover");
        }
        Progress progress = progress();
        // The node starts again, maybe before it has answered. The order is safe to repeat.
        progress.watch(
                () -> client.recoverCluster(new ClusterRecoverRequest(true)),
                done -> true,
                done -> "",
                START_LIMIT);
        progress.tell(
                view.recovered()
                        ? "the metadata group is recovered already"
                        : "node " + view.node() + " starts again with the new metadata group");
        // Until all are back, their placement groups would seem to need a recovery too.
        List<String> away =
                progress.watch(
                        () ->
                                client.status().nodes().stream()
                                        .filter(node -> node.state() == NodeSummary.State.DOWN)
                                        .map(NodeSummary::name)
                                        .filter(view.nodesLeft()::contains)
                                        .toList(),
                        List::isEmpty,
                        nodes -> "waiting for " + String.join(", ", nodes),
                        START_LIMIT);
        if (!away.isEmpty()) {
            throw timedOut(String.join(", ", away) + " did not follow", START_LIMIT);
        }
        for (StatusView.Reason report : reasons(client, REPORTS)) {
            out.println(report.detail());
            out.println("  next: " + report.remedy());
        }
    }

    private static List<StatusView.Reason> reasons(AdminClient client, Set<String> codes) {
        return client.status().reasons().stream()
                .filter(reason -> codes.contains(reason.code()))
                .toList();
    }
}
