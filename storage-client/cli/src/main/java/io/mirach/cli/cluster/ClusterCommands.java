package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeView;
import io.mirach.admin.Routes;
import io.mirach.admin.StatusView;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Progress;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Secrets;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach cluster}. */
@Command(
        name = "cluster",
        description = "Create, upgrade, secure and recover the cluster.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            ClusterCommands.Init.class,
            ClusterCommands.Show.class,
            ClusterUpgradeCommand.class,
            ClusterRecoverCommand.class
        })
public final class ClusterCommands {
    @Command(
            name = "init",
            description = {
                "Create a cluster from running nodes that belong to none.",
                "Run as root on the first node, the command creates a cluster that"
                        + " requires authentication, and prints the join commands for the other"
                        + " nodes.",
                "With --endpoint set to every node's HTTP address, it creates a"
                        + " cluster without authentication, from nodes that have no state-dir. Beyond loopback, that needs --no-authentication."
            },
            footer = {
                "",
                "Examples:",
                "  mirach cluster init",
                "  mirach cluster init --endpoint node1:7480,node2:7480,node3:7480 --no-authentication"
            })
    static final class Init extends ChangeCommand {
        private static final int MIN_NODES = 3;
        private static final Duration SERVE_LIMIT = Duration.ofSeconds(90);

        @Option(
                names = "--placement-groups",
                paramLabel = "N",
                defaultValue = "0",
                description =
                        "A fixed number of placement groups for the default pool. Default:"
                                + " scaled with the disks.")
        int placementGroups;

        @Option(
                names = "--nodes",
                paramLabel = "N",
                defaultValue = "3",
                description =
                        "The initial number of nodes in a cluster with authentication."
                                + " Default: ${DEFAULT-VALUE}.")
        int nodes;

        @Option(
                names = "--no-authentication",
                description =
                        "With --endpoint: give full access to anyone who reaches a port of the nodes.")
        boolean noAuthentication;

        @Override
        protected boolean isForThisNode() {
            return api.choice().meansThisNode();
        }

        private FoundRequest founding() {
            try {
                return new FoundRequest(nodes, placementGroups, Optional.empty());
            } catch (IllegalArgumentException e) {
                throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
            }
        }

        private void found(AdminClient client) {
            FoundingView view = new AccessClient(client).found(founding());
            progress()
                    .tell(
                            view.missingNodes() == 0
                                    ? "cluster " + view.clusterId() + " is formed"
                                    : "join each other node as root, with a token of its own, within 24 h; the last one forms the cluster");
            Secrets.printCommand(spec, "mirach node join", view.codes());
        }

        private InitRequest body() {
            List<HttpEndpoint> endpoints = api.endpoints();
            if (endpoints.stream().distinct().count() < MIN_NODES) {
                throw new MirachException(
                                ErrorCode.NOT_ENOUGH_NODES,
                                "a cluster needs "
                                        + MIN_NODES
                                        + " nodes, and --endpoint names "
                                        + endpoints.stream().distinct().count())
                        .withRemedy("mirach cluster init --endpoint HOST:PORT,HOST:PORT,HOST:PORT");
            }
            if (placementGroups < 0) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "--placement-groups must not be negative");
            }
            return new InitRequest(
                    endpoints.stream().distinct().map(HttpEndpoint::toString).toList(),
                    placementGroups);
        }

        private AdminCall init() {
            return noAuthentication
                    ? ClusterCalls.initClusterWithoutAuthentication(body())
                    : ClusterCalls.initCluster(body());
        }

        @Override
        protected List<AdminCall> requests() {
            if (noAuthentication && isForThisNode()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "--no-authentication needs --endpoint, with every node's HTTP address");
            }
            return List.of(isForThisNode() ? AccessCalls.found(founding()) : init());
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            // There is no leader to ask yet.
            return List.of();
        }

        @Override
        protected String check(AdminClient client) {
            if (isForThisNode()) {
                return "begin a closed cluster of " + nodes + " nodes at " + client.node().name();
            }
            body();
            List<String> names = new ArrayList<>();
            for (HttpEndpoint endpoint : api.endpoints()) {
                NodeView node = new AdminClient(List.of(endpoint)).node();
                if (node.clusterId().isPresent()) {
                    throw new MirachException(
                            ErrorCode.ALREADY_INITIALISED,
                            "node "
                                    + node.name()
                                    + " at "
                                    + endpoint
                                    + " belongs to cluster "
                                    + node.clusterId().map(UUID::toString).orElse("(unknown)"));
                }
                if (names.contains(node.name())) {
                    throw new MirachException(
                                    ErrorCode.CONFLICT, "two nodes are named " + node.name())
                            .withRemedy("give each node its own 'name' in its configuration");
                }
                names.add(node.name());
            }
            return "form a cluster of " + String.join(", ", names);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
            if (isForThisNode()) {
                found(client);
                return;
            }
            Progress progress = progress();
            progress.tell("forming a cluster of " + String.join(", ", body().nodes()));
            ClusterView cluster = client.calls().one(init(), ClusterView.class);
            StatusView status =
                    progress.watch(
                            client::status,
                            Init::serves,
                            s ->
                                    "waiting for placement groups: "
                                            + (s.pgs().total() - s.pgs().unserved())
                                            + " of "
                                            + s.pgs().total()
                                            + " served",
                            SERVE_LIMIT);
            if (!serves(status)) {
                throw timedOut("the placement groups were not all served", SERVE_LIMIT);
            }
            out.println(
                    "cluster "
                            + cluster.clusterId().map(UUID::toString).orElse("")
                            + " serves: "
                            + status.nodes().size()
                            + " nodes, "
                            + status.pgs().total()
                            + " placement groups");
        }

        private static boolean serves(StatusView status) {
            return status.pgs().total() > 0 && status.pgs().unserved() == 0;
        }
    }

    @Command(
            name = "show",
            description = "Show the cluster's identity and members.",
            footer = {"", "Example:", "  mirach cluster show"})
    static final class Show extends ReadCommand<ClusterView> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.CLUSTER);
        }

        @Override
        protected ClusterView fetch(AdminClient client) {
            return client.cluster();
        }

        @Override
        protected void print(ClusterView cluster, PrintWriter out) {
            if (!cluster.initialised()) {
                out.println(
                        "uninitialised; create a cluster with 'mirach setup', or join one with 'mirach join'");
                return;
            }
            out.println("cluster      " + cluster.clusterId().map(UUID::toString).orElse("-"));
            out.println("map version  " + cluster.mapVersion());
            out.println(
                    "metadata     "
                            + cluster.metaNodes().stream()
                                    .map(n -> isLeader(cluster, n) ? n + " (leader)" : n)
                                    .collect(Collectors.joining(", ")));
            out.println();
            NodeCommands.printNodes(cluster.nodes(), out);
            cluster.outage()
                    .ifPresent(
                            outage -> {
                                OutageStatus.printAge(outage, out);
                                out.println("warning: " + outage.detail());
                                out.println("next: " + outage.remedy());
                            });
        }

        private static boolean isLeader(ClusterView cluster, String node) {
            return cluster.metaLeader().filter(node::equals).isPresent();
        }
    }
}
