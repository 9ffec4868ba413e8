package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.TokenView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import io.mirach.model.trust.Role;
import java.io.PrintWriter;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach user} and {@code mirach token}. */
final class UserCommands {
    private UserCommands() {}

    /** Who a token is for. */
    static final class Holder {
        @Parameters(
                paramLabel = "NAME",
                description = "The user's name, as it appears in the audit log.")
        String name;

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE",
                description =
                        "The role: viewer, operator, admin, auditor, project-user,"
                                + " project-admin or platform (a driver's service account).")
        String role;

        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description =
                        "The project, for the roles project-user, project-admin and platform.")
        Optional<String> project = Optional.empty();

        @Option(
                names = {"--for", "--ttl"},
                paramLabel = "TIME",
                defaultValue = "12h",
                description = "The token's lifetime. Default: ${DEFAULT-VALUE}.")
        String life;

        GrantRequest request() {
            List<Role> roles = Arrays.stream(Role.values()).filter(Role::isUser).toList();
            Role chosen =
                    roles.stream()
                            .filter(each -> each.word().equalsIgnoreCase(role.replace('_', '-')))
                            .findFirst()
                            .orElseThrow(
                                    () ->
                                            new IllegalArgumentException(
                                                    "--role: '"
                                                            + role
                                                            + "' is none of "
                                                            + roles.stream()
                                                                    .map(Role::word)
                                                                    .toList()));
            return new GrantRequest(
                    chosen,
                    name,
                    project.stream().toList(),
                    List.of(),
                    OptionalLong.of(TimeSpan.parse("--for", life).toMillis()),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }
    }

    @Command(
            name = "user",
            description = "Add users to a cluster that requires authentication.",
            synopsisSubcommandLabel = "COMMAND",
            subcommands = Add.class)
    static final class User {}

    @Command(
            name = "add",
            description = {
                "Create a one-time login code for a user.",
                "Each login needs a new code. To create the first administrator, run"
                        + " this command as root on a node."
            },
            footer = {
                "",
                "Examples:",
                "  mirach user add alice --role admin",
                "  mirach user add bob --role project-user --project web --for 30d"
            })
    static final class Add extends InviteCommand {
        @Mixin Holder holder;

        @Override
        GrantRequest grant() {
            return holder.request();
        }

        @Override
        String where() {
            return "as " + holder.name;
        }
    }

    @Command(
            name = "token",
            description = "Create API tokens for scripts and drivers.",
            synopsisSubcommandLabel = "COMMAND",
            subcommands = Create.class)
    static final class Tokens {}

    @Command(
            name = "create",
            description = "Create and print an API token. It cannot be shown again.",
            footer = {"", "Example:", "  mirach token create prometheus --role viewer --for 365d"})
    static final class Create extends ChangeCommand {
        @Mixin Holder holder;

        @Override
        protected List<AdminCall> requests() {
            return List.of(AccessCalls.createToken(InviteCommand.checked(holder::request)));
        }

        @Override
        protected String check(AdminClient client) {
            return "make a token for " + holder.request().role().word() + " " + holder.name;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            TokenView made = new AccessClient(client).createToken(holder.request());
            progress()
                    .tell(
                            "token "
                                    + made.id()
                                    + " works until "
                                    + Wording.moment(made.expiresAtMs()));
            out.println(made.token());
        }
    }
}
