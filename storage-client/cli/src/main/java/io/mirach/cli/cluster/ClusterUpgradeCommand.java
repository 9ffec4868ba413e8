package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.StatusView;
import io.mirach.admin.UpgradeView;
import io.mirach.cli.ChangeCommand;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach cluster upgrade}. */
@Command(
        name = "upgrade",
        description = {
            "Raise the cluster's feature level to finish an upgrade.",
            "All nodes and gateways must run the new release. You can downgrade"
                    + " until you run this command. Afterwards you cannot, and the new"
                    + " features are available. Clients are not interrupted. See"
                    + " docs/upgrade.md."
        },
        footer = {
            "",
            "Examples:",
            "  mirach cluster upgrade --dry-run",
            "  mirach cluster upgrade",
            "  mirach cluster upgrade --without node-3"
        })
final class ClusterUpgradeCommand extends ChangeCommand {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Option(
            names = "--without",
            paramLabel = "NODE",
            split = ",",
            description =
                    "After 'mirach node migrate': reach level 6 without this node, which must be powered off. You can migrate or remove it later.")
    List<String> without = List.of();

    @Override
    protected List<AdminCall> requests() {
        return List.of(request());
    }

    private AdminCall request() {
        return ClusterCalls.upgrade(without);
    }

    private static UpgradeView look(AdminClient client) {
        StatusView status = client.status();
        return status.upgrade()
                .filter(
                        view ->
                                !view.upToDate()
                                        || !hasNodeAbove(view.newestLevel(), status, client))
                .orElseThrow(() -> older(status.metaLeader().orElse("?")));
    }

    /** A leader of an older release takes its own level for the newest. */
    private static boolean hasNodeAbove(int level, StatusView status, AdminClient client) {
        return level < ClusterLevel.NEWEST
                && status.nodes().stream()
                        .filter(node -> node.state() == NodeSummary.State.UP)
                        .anyMatch(node -> levelOf(node, client) > level);
    }

    private static int levelOf(NodeSummary node, AdminClient client) {
        try {
            return client.at(HttpEndpoint.parse(node.httpAddress())).node().level().orElse(0);
        } catch (MirachException outOfReach) {
            // As behind a proxy: the leader's word stands.
            return 0;
        }
    }

    private static MirachException older(String node) {
        return new MirachException(ErrorCode.CONFLICT, "node " + node + " runs an older release")
                .withRemedy("run the new release on all nodes and gateways, and repeat this");
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        return before(client).upToDate() ? List.of() : requests();
    }

    private UpgradeView before(AdminClient client) {
        UpgradeView view = look(client);
        if (!without.isEmpty() && view.level() >= ClusterLevel.OLDEST_SERVING) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "--without only ends a migration, and the cluster is at level "
                                    + view.level())
                    .withRemedy("start, replace or remove that node; then: mirach cluster upgrade");
        }
        return view;
    }

    @Override
    protected String check(AdminClient client) {
        UpgradeView view = look(client);

        return view.upToDate()
                ? "leave the cluster at level " + view.level()
                : "raise the cluster from level " + view.level() + " to " + view.newestLevel();
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        UpgradeView view = before(client);
        // A migration stops at its own level.
        int goal = view.newestLevel();
        if (view.level() < goal) {
            client.calls().one(request(), UpgradeView.class);
            view =
                    progress()
                            .watch(
                                    () -> look(client),
                                    v -> v.level() >= goal,
                                    v -> "level " + v.summary(),
                                    LIMIT);
        }
        if (view.level() < goal) {
            throw timedOut("not all nodes took the new level", LIMIT);
        }
        out.println("the cluster is at level " + view.level());
    }
}
