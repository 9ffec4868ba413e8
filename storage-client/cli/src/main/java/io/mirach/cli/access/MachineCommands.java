package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Secrets;
import io.mirach.model.trust.Role;
import io.mirach.tls.JoinCode;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** How nodes and gateways come into a closed cluster. */
final class MachineCommands {
    private MachineCommands() {}

    @Command(
            name = "invite",
            description = {
                "Create a join token for a storage node.",
                "A node needs one to join a cluster that requires authentication."
            },
            footer = {
                "",
                "Examples:",
                "  mirach node invite node-4",
                "  mirach node invite node-2 --replace    # after a reinstallation, or the loss of its disks"
            })
    static final class InviteNode extends InviteCommand {
        @Parameters(paramLabel = "NAME", description = "The node's name, as in its configuration.")
        String name;

        @Option(
                names = "--replace",
                description =
                        "Replace the node of this name. Its old key is revoked when the join"
                                + " token is used.")
        boolean replace;

        @Override
        GrantRequest grant() {
            return new GrantRequest(
                    Role.NODE,
                    name,
                    List.of(),
                    List.of(),
                    OptionalLong.empty(),
                    Optional.of(replace),
                    Optional.empty(),
                    Optional.empty());
        }

        @Override
        String where() {
            return "on "
                    + name
                    + " as root, and on a new system or with new disks add --disk for each disk";
        }

        @Override
        String command(JoinCode code) {
            return "mirach join";
        }
    }

    @Command(
            name = "join",
            description = {
                "Join this machine's running node to a cluster with a join token.",
                "Run this command as root. It is safe to retry."
            },
            footer = {"", "Example:", "  mirach node join"})
    static final class JoinNode extends ChangeCommand {
        @Parameters(
                paramLabel = "TOKEN",
                arity = "0..1",
                description =
                        "The join token from 'mirach cluster init' or 'mirach node invite'. Default: ask for it, or read standard input.")
        Optional<String> code = Optional.empty();

        @Override
        protected boolean isForThisNode() {
            return true;
        }

        private JoinCode parsed() {
            code = code.or(() -> Optional.of(Secrets.ask(spec, "join token")));
            return JoinCode.parse(Role.NODE.kind(), code.orElseThrow());
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.joinNode(new NodeJoinRequest(parsed().text())));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            // No leader decides this: the node belongs to no cluster yet.
            return List.of();
        }

        @Override
        protected String check(AdminClient client) {
            return "have node " + client.node().name() + " join at " + parsed().endpoints();
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            FoundingView view =
                    new AccessClient(client).joinNode(new NodeJoinRequest(parsed().text()));
            out.println(
                    "this node has joined cluster "
                            + view.clusterId()
                            + (view.missingNodes() == 0
                                    ? ""
                                    : ", which waits for " + view.missingNodes() + " more"));
        }
    }

    @Command(
            name = "add",
            description = {
                "Create a join token for a gateway.",
                "A gateway needs one to join a cluster that requires authentication."
                        + " It can access the volumes that 'mirach attach' assigns to it and,"
                        + " with auto-attach, the volumes of its projects."
            },
            footer = {
                "",
                "Examples:",
                "  mirach gateway add hypervisor-1",
                "  mirach gateway add hypervisor-2 --project web --project db",
                "  mirach gateway add compute-1 --restrict-to-project cloud",
                "  mirach gateway add backup-1 --backups"
            })
    static final class AddGateway extends InviteCommand {
        @Parameters(
                paramLabel = "NAME",
                description =
                        "The gateway's name. If it has a configuration already, the names must match.")
        String name;

        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description =
                        "Let the gateway auto-attach this project's volumes, and let the"
                                + " project's users attach them there. Use '*' for all projects.")
        List<String> projects = List.of();

        @Option(
                names = "--restrict-to-project",
                paramLabel = "PROJECT",
                description =
                        "Let the gateway access only those volumes of this project that are"
                                + " explicitly attached to it. Its certificate contains only the --host"
                                + " names.")
        Optional<String> ordersOf = Optional.empty();

        @Option(
                names = "--backups",
                description =
                        "Make the gateway a backup worker, which reads and writes the volumes"
                                + " of all projects. Tenants cannot attach volumes there.")
        boolean backups;

        @Option(
                names = "--host",
                paramLabel = "HOST",
                description =
                        "A host name or address, besides the gateway's name, that NBD clients"
                                + " use to reach it with TLS.")
        List<String> hosts = List.of();

        @Option(
                names = "--replace",
                description =
                        "Replace the gateway of this name. Its old key is revoked when the"
                                + " join token is used.")
        boolean replace;

        @Override
        GrantRequest grant() {
            return new GrantRequest(
                    Role.GATEWAY,
                    name,
                    projects,
                    hosts,
                    OptionalLong.empty(),
                    Optional.of(replace),
                    ordersOf,
                    Optional.of(backups));
        }

        @Override
        String where() {
            return "on the gateway's host as root";
        }

        @Override
        String command(JoinCode code) {
            // A backup worker needs keys and credentials, so a token alone cannot set it up.
            return backups ? code.command() : "mirach join";
        }
    }
}
