package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.SecurityView;
import io.mirach.cli.ChangeCommand;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** How an open cluster is closed while it serves. */
final class ClosingCommands {
    private ClosingCommands() {}

    private static void print(SecurityView view, PrintWriter out) {
        out.println("the cluster is " + view.state());
        view.warnings().forEach(warning -> out.println("warning: " + warning));
    }

    @Command(
            name = "enable-tls",
            description = {
                "Create a CA and enable TLS in a cluster without authentication.",
                "Unauthenticated clients keep full access until you run 'mirach"
                        + " cluster enforce-auth'. Run this command as root on the leader of the"
                        + " metadata group. See docs/upgrade.md."
            },
            footer = {"", "Example:", "  mirach cluster enable-tls"})
    static final class Secure extends ChangeCommand {
        @Override
        protected boolean isForThisNode() {
            return true;
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.secure());
        }

        @Override
        protected String check(AdminClient client) {
            return "trust the keys of " + client.nodes().size() + " nodes";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            print(new AccessClient(client).secure(), out);
        }
    }

    @Command(
            name = "enforce-auth",
            description = {
                "Require authentication from all clients.",
                "From then on, the cluster rejects clients without a key or token."
                        + " The command lists those who have one. It needs an administrator's"
                        + " login, and is refused if it would lock a client out."
            },
            footer = {"", "Example:", "  mirach cluster enforce-auth"})
    static final class Close extends ChangeCommand {
        @Option(
                names = "--force",
                description = "Enforce authentication even if that locks clients out.")
        boolean force;

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.close(force));
        }

        @Override
        protected String check(AdminClient client) {
            return "close the cluster to all but "
                    + new AccessClient(client)
                            .all().stream()
                                    .map(each -> each.role().word() + " " + each.name())
                                    .distinct()
                                    .collect(Collectors.joining(", "));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            AccessClient access = new AccessClient(client);
            print(access.close(force), out);
            out.println("these have access; revoke any that you do not know:");
            AccessCommands.print(access.all(), out);
        }
    }

    @Command(
            name = "relax-auth",
            description = {
                "Give unauthenticated clients full access again.",
                "Run this command as root on a node."
            },
            footer = {"", "Example:", "  mirach cluster relax-auth"})
    static final class Reopen extends ChangeCommand {
        @Override
        protected boolean isForThisNode() {
            return true;
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.reopen());
        }

        @Override
        protected String check(AdminClient client) {
            return "open the cluster to whoever reaches a port";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            print(new AccessClient(client).reopen(), out);
        }
    }
}
