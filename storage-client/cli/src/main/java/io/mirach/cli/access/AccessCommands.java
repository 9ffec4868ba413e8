package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach access}. */
@Command(
        name = "access",
        description = {
            "List, revoke and confirm credentials.",
            "These are the keys, API tokens, join tokens and login codes of a"
                    + " cluster with authentication."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            AccessCommands.Ls.class,
            AccessCommands.Revoke.class,
            AccessCommands.Confirm.class
        })
final class AccessCommands {
    static void print(List<AccessView> all, PrintWriter out) {
        Table table = new Table("ID", "WHAT", "ROLE", "NAME", "PROJECTS", "UNTIL");
        for (AccessView each : all) {
            table.row(
                    each.id(),
                    each.kind().name().toLowerCase(Locale.ROOT),
                    each.role().word(),
                    each.name(),
                    each.ordersOf()
                            .map(project -> "restricted to " + project)
                            .or(() -> each.backups().map(yes -> "backups of all"))
                            .orElse(String.join(",", each.projects())),
                    each.outdated() ? "awaits a certificate" : Wording.moment(each.expiresAtMs()));
        }
        table.print(out, "");
    }

    @Command(
            name = "ls",
            description = {
                "List all credentials and their owners.",
                "Keys do not expire. For a key, UNTIL shows when its certificate expires."
            },
            footer = {"", "Example:", "  mirach access ls"})
    static final class Ls extends ReadCommand<List<AccessView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.ACCESS);
        }

        @Override
        protected List<AccessView> fetch(AdminClient client) {
            return new AccessClient(client).all();
        }

        @Override
        protected void print(List<AccessView> all, PrintWriter out) {
            AccessCommands.print(all, out);
        }
    }

    @Command(
            name = "revoke",
            description = {
                "Revoke all credentials of a name, or one credential by its id.",
                "Connections that use these credentials are closed."
            },
            footer = {
                "",
                "Examples:",
                "  mirach access revoke user alice",
                "  mirach access revoke node node-2",
                "  mirach access revoke id 3f9a0c41d27be680"
            })
    static final class Revoke extends ChangeCommand {
        /** What a name is of. */
        enum Kind {
            USER,
            NODE,
            GATEWAY,
            CLIENT,
            ID
        }

        @Parameters(
                index = "0",
                paramLabel = "KIND",
                description = "What to revoke: user, node, gateway, client or id.")
        Kind kind;

        @Parameters(
                index = "1",
                paramLabel = "NAME",
                description = "The name or id, as shown by 'mirach access ls'.")
        String name;

        @Option(
                names = "--force",
                description = "Revoke a node even if data becomes unavailable without it.")
        boolean force;

        private String word() {
            return kind.name().toLowerCase(Locale.ROOT);
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.revoke(word(), name, force));
        }

        private List<String> ids(AdminClient client) {
            return new AccessClient(client)
                    .all().stream()
                            .filter(
                                    each ->
                                            kind == Kind.ID
                                                    ? each.id().equals(name)
                                                    : each.role().kind().equals(word())
                                                            && each.name().equals(name))
                            .map(AccessView::id)
                            .toList();
        }

        @Override
        protected String check(AdminClient client) {
            List<String> ids = ids(client);
            return "revoke " + (ids.isEmpty() ? "expired credentials" : String.join(", ", ids));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            new AccessClient(client).revoke(word(), name, force);
            out.println(word() + " " + name + " is revoked");
        }
    }

    @Command(
            name = "confirm",
            description = {
                "Enable the credentials that 'mirach cluster recover' has disabled.",
                "The recovery may have lost revocations. First check 'mirach access ls', and revoke again what you had revoked. Run this as root on a node."
            },
            footer = {"", "Example:", "  mirach access confirm"})
    static final class Confirm extends ChangeCommand {
        @Option(names = "--yes", description = "Do not ask for confirmation.")
        boolean yes;

        /** A saved login is disabled too. */
        @Override
        protected boolean isForThisNode() {
            return api.choice().meansThisNode();
        }

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.confirm());
        }

        private static List<String> disabled(AdminClient client) {
            return new AccessClient(client)
                    .all().stream()
                            .filter(each -> each.kind() == AccessView.Kind.DISABLED)
                            .map(each -> each.role().word() + " " + each.name())
                            .toList();
        }

        private static String plan(List<String> disabled) {
            return disabled.isEmpty()
                    ? "do nothing: no credential is disabled"
                    : "enable the credentials of " + String.join(", ", disabled);
        }

        @Override
        protected String check(AdminClient client) {
            return plan(disabled(client));
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            List<String> disabled = disabled(client);
            if (!yes && !disabled.isEmpty()) {
                confirm("This will " + plan(disabled) + ".", "confirm");
            }
            new AccessClient(client).confirm();
            out.println("credentials enabled: " + disabled.size());
        }
    }
}
