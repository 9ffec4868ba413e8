package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessClient;
import io.mirach.cli.ListCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.TimeSpan;
import io.mirach.cli.Wording;
import io.mirach.command.ExitCode;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.AuditRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach audit}. */
@Command(
        name = "audit",
        description = "Show and verify the log of changes and denied requests.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AuditCommands.Show.class, AuditCommands.Verify.class})
final class AuditCommands {
    @Command(
            name = "show",
            description = {
                "Show the audit log, oldest record first.",
                "The JSON output has more details."
            },
            footer = {
                "",
                "Examples:",
                "  mirach audit show --since 24h --user alice",
                "  mirach audit show --volume db -o json"
            })
    static final class Show extends ListCommand<AuditRecord> {
        @Option(
                names = "--since",
                paramLabel = "TIME",
                description = "Show only records newer than this, such as 24h.")
        Optional<String> since = Optional.empty();

        @Option(
                names = "--user",
                paramLabel = "NAME",
                description = "Show only records of this user, gateway or node.")
        Optional<String> user = Optional.empty();

        @Option(
                names = "--project",
                paramLabel = "PROJECT",
                description = "Show only records of this project.")
        Optional<String> project = Optional.empty();

        @Option(
                names = "--volume",
                paramLabel = "VOLUME",
                description = "Show only changes to this volume.")
        Optional<String> volume = Optional.empty();

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.AUDIT);
        }

        @Override
        protected Stream<List<AuditRecord>> pages(AdminClient client) {
            long fromMs =
                    since.map(text -> nowMs() - TimeSpan.parse("--since", text).toMillis())
                            .orElse(Long.MIN_VALUE);
            // A copy stands where its event happened, and once: it may be made between two pages.
            Map<Long, AuditRecord> chosen = new TreeMap<>();
            new AccessClient(client)
                    .audit()
                    .flatMap(List::stream)
                    .filter(record -> record.event().timeMs() >= fromMs && isChosen(record.event()))
                    .forEach(record -> chosen.put(record.firstNumber(), record));
            return Stream.of(List.copyOf(chosen.values()));
        }

        private boolean isChosen(AuditEvent event) {
            return user.map(event.actor()::equals).orElse(true)
                    && project.map(event.project()::equals).orElse(true)
                    && volume.map(List.of(event.target().split(",", -1))::contains).orElse(true);
        }

        @Override
        protected Table table(List<AuditRecord> page) {
            Table table =
                    new Table(
                            ">NUMBER", "TIME", "WHO", "ROLE", "FROM", "OUTCOME", "VOLUMES",
                            "REQUEST");
            for (AuditRecord record : page) {
                AuditEvent event = record.event();
                table.row(
                        record.number(),
                        Wording.moment(event.timeMs()),
                        event.actor(),
                        event.role().word(),
                        event.address(),
                        event.outcome(),
                        event.target(),
                        event.action());
            }
            return table;
        }
    }

    @Command(
            name = "verify",
            description = {
                "Verify the audit log's hash chain.",
                "Recomputes the chain and compares it with each member of the"
                        + " metadata group. Exits with 6 unless all agree."
            },
            footer = {
                "",
                "Examples:",
                "  mirach audit verify",
                "  mirach audit verify --anchor 812:9c1f..."
            })
    static final class Verify extends ReadCommand<AuditVerdict> {
        private static final Pattern ANCHOR = Pattern.compile("(\\d{1,18}):([0-9a-f]{64})");

        @Option(
                names = "--anchor",
                paramLabel = "NUMBER:HASH",
                description =
                        "A record's number and hash from syslog. This detects a log that was"
                                + " rewritten on all members.")
        List<String> anchors = List.of();

        private Map<String, Optional<AuditHead>> anchors() {
            Map<String, Optional<AuditHead>> heads = new TreeMap<>();
            for (String text : anchors) {
                Matcher parts = ANCHOR.matcher(text.strip().toLowerCase(Locale.ROOT));
                if (!parts.matches()) {
                    throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--anchor: not a number and a hash: '" + text + "'");
                }
                heads.put(
                        "anchor " + parts.group(),
                        Optional.of(new AuditHead(Long.parseLong(parts.group(1)), parts.group(2))));
            }
            return heads;
        }

        @Override
        protected AdminCall request() {
            anchors();
            return AdminCall.get(Routes.AUDIT_HEADS);
        }

        @Override
        protected AuditVerdict fetch(AdminClient client) {
            AccessClient access = new AccessClient(client);
            Map<String, Optional<AuditHead>> heads = anchors();
            // First, so that the records reach as far as the heads.
            access.auditHeads().heads().forEach((node, head) -> heads.put("node " + node, head));
            return AuditVerdict.of(access.audit().flatMap(List::stream).toList(), heads);
        }

        @Override
        protected ExitCode exitCode(AuditVerdict verdict) {
            return verdict.faults().isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
        }

        @Override
        protected void print(AuditVerdict verdict, PrintWriter out) {
            verdict.faults().forEach(fault -> out.println("fault: " + fault));
            out.println(
                    verdict.records()
                            + " records"
                            + (verdict.faults().isEmpty() ? " are one chain, on all members" : "")
                            + "; the newest is "
                            + verdict.newest().number()
                            + ":"
                            + verdict.newest().hash());
        }
    }
}
