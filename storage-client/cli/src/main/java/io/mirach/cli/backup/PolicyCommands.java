package io.mirach.cli.backup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.BackupCalls;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.RetentionCommand;
import io.mirach.cli.Table;
import io.mirach.cli.TimeSpan;
import io.mirach.model.Printable;
import io.mirach.model.backup.BackupPolicy;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach backup policy}. */
@Command(
        name = "policy",
        description = "Back up all volumes of a project or with a tag, future ones included.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            PolicyCommands.SetPolicy.class,
            PolicyCommands.Ls.class,
            PolicyCommands.Rm.class
        })
final class PolicyCommands {
    private static String scope(BackupPolicy policy) {
        return Stream.of(
                        policy.project().map("project "::concat),
                        policy.tag().map("tag "::concat),
                        policy.exceptTag().map("except tag "::concat))
                .flatMap(Optional::stream)
                .collect(Collectors.joining(", "));
    }

    private static String retention(BackupPolicy policy) {
        return BackupWording.of(policy.rules())
                + policy.keepDeletedMs()
                        .map(ms -> "; deleted volumes for " + TimeSpan.format(ms))
                        .orElse("");
    }

    private static void printProblems(BackupPolicyView view, PrintWriter out) {
        view.problems()
                .forEach(
                        each ->
                                BackupWording.print(
                                        view.policy().store() + "/" + each.volume(),
                                        Optional.of(each.problem()),
                                        out));
    }

    @Command(
            name = "set",
            description = {
                "Create or replace a backup policy.",
                "Each matching volume is backed up on its own. The rules of overlapping policies add up. A volume's own schedule in the same store takes precedence."
            },
            sortOptions = false,
            footer = {
                "",
                "Examples:",
                "  mirach backup policy set shop --project shop --to paris --every 1d --keep 30d",
                "  mirach backup policy set gold --tag backup=gold --to paris --every 1h --keep 7d --keep-deleted 30d"
            })
    static final class SetPolicy extends RetentionCommand {
        @Parameters(paramLabel = "NAME", description = "The policy's name.")
        String name = "";

        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description = "Only volumes in this project.")
        Optional<String> project = Optional.empty();

        @Option(
                names = "--tag",
                paramLabel = "KEY[=VALUE]",
                description = "Only volumes with this tag.")
        Optional<String> tag = Optional.empty();

        @Option(
                names = "--except-tag",
                paramLabel = "KEY[=VALUE]",
                description = "Exclude volumes with this tag.")
        Optional<String> exceptTag = Optional.empty();

        @Option(
                names = "--to",
                paramLabel = "STORE",
                description = "The backup store. Default: the only writable one.")
        Optional<String> store = Optional.empty();

        @ArgGroup(exclusive = false, multiplicity = "1..*")
        List<BackupScheduleCommand.RuleOptions> rules = new ArrayList<>();

        @Option(
                names = "--keep-deleted",
                paramLabel = "TIME",
                description =
                        "Keep all backups of a deleted volume for this long after it leaves the trash, then expire them by their rules. Applies to volumes that are deleted from now on. Default: keep them until 'mirach backup rm'.")
        Optional<String> keepDeleted = Optional.empty();

        SetPolicy() {
            super("backups");
        }

        private BackupPolicy policy(String target) {
            return new BackupPolicy(
                    name,
                    project,
                    tag,
                    exceptTag,
                    target,
                    rules.stream().map(BackupScheduleCommand.RuleOptions::rule).toList(),
                    keepDeleted.map(text -> TimeSpan.parse("--keep-deleted", text).toMillis()));
        }

        private BackupPolicyRequest body(String target) {
            return Arguments.checked(() -> new BackupPolicyRequest(policy(target), graceMs()));
        }

        private BackupPolicyRequest body(AdminClient client) {
            return body(BackupScheduleCommand.target(client, store));
        }

        @Override
        protected List<AdminCall> requests() {
            Arguments.require(
                    store.isPresent() || !api.curl,
                    "--curl cannot look up the backup store",
                    "add --to STORE; see 'mirach backup-store ls'");
            // Without --to, this request only validates the arguments.
            return List.of(BackupCalls.setPolicy(body(store.orElse("store"))));
        }

        @Override
        protected List<AdminCall> changes(AdminClient client) {
            return List.of(BackupCalls.setPolicy(body(client)));
        }

        @Override
        protected List<SchedulePreview> previews(AdminClient client) {
            return List.of(client.calls().preview(BackupPaths.POLICY_PREVIEW, body(client)));
        }

        private static String described(BackupPolicy policy) {
            return Printable.line(
                    "policy "
                            + policy.name()
                            + " ("
                            + scope(policy)
                            + ") to "
                            + policy.store()
                            + ": "
                            + retention(policy));
        }

        @Override
        protected String check(AdminClient client) {
            return "set " + described(body(client).policy()) + consequences(client);
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            replace(
                    client,
                    out,
                    () -> {
                        BackupPolicyView view = new BackupClient(client).setPolicy(body(client));
                        out.println(described(view.policy()));
                        out.println(
                                "matching volumes: "
                                        + view.volumes()
                                        + "; for their progress, see 'mirach backup policy ls'");
                        printProblems(view, out);
                    });
        }
    }

    @Command(
            name = "ls",
            description = "List the backup policies, and the volumes that they cannot back up.",
            footer = {"", "Example:", "  mirach backup policy ls"})
    static final class Ls extends ReadCommand<List<BackupPolicyView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(BackupPaths.POLICIES);
        }

        @Override
        protected List<BackupPolicyView> fetch(AdminClient client) {
            return new BackupClient(client).policies();
        }

        @Override
        protected void print(List<BackupPolicyView> views, PrintWriter out) {
            Table table =
                    new Table(
                            "NAME",
                            "MATCHES",
                            "STORE",
                            ">VOLUMES",
                            ">BACKED UP",
                            ">OWN SCHEDULE",
                            ">BLOCKED",
                            "SCHEDULE");
            for (BackupPolicyView view : views) {
                BackupPolicy policy = view.policy();
                table.row(
                        policy.name(),
                        scope(policy),
                        policy.store(),
                        view.volumes(),
                        view.backedUp(),
                        view.ownSchedule(),
                        view.blocked(),
                        retention(policy));
            }
            table.print(out, "");
            views.forEach(view -> printProblems(view, out));
        }
    }

    @Command(
            name = "rm",
            description = "Remove a backup policy. Existing backups are kept.",
            footer = {"", "Example:", "  mirach backup policy rm gold"})
    static final class Rm extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The policy's name.")
        String name = "";

        @Override
        protected List<AdminCall> requests() {
            return List.of(BackupCalls.removePolicy(Arguments.name(name)));
        }

        @Override
        protected String check(AdminClient client) {
            return "remove backup policy " + name + ", and keep its backups";
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            new BackupClient(client).removePolicy(name);
            out.println("removed backup policy " + name + "; its backups stay");
        }
    }
}
