package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.cli.RetentionCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.model.SnapshotSchedule;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach snapshot schedule}. */
@Command(
        name = "schedule",
        description = {
            "Schedule automatic snapshots of a volume, and their retention.",
            "Each pair of --every and --keep is a retention rule: one snapshot"
                    + " per interval is kept for that long. Rules share snapshots. The"
                    + " snapshots are named after their time in UTC; return to one with"
                    + " 'mirach snapshot rollback VOLUME --to TIME'. A schedule never"
                    + " deletes manual or protected snapshots.",
            "The new schedule replaces the previous one, and its retention also"
                    + " applies to existing scheduled snapshots after a grace period."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach snapshot schedule vm1 --every 10s --keep 1h --every 1h --keep 1d --every 1d --keep 30d",
            "  mirach snapshot schedule vm1 --off      keep the existing snapshots",
            "  mirach volume show vm1                  show the current schedule"
        })
final class SnapshotScheduleCommand extends RetentionCommand {
    /** One rule. */
    static final class RuleOptions {
        @Option(
                names = "--every",
                paramLabel = "TIME",
                required = true,
                description = "The snapshot interval, at least 5s.")
        String every;

        @Option(
                names = {"--keep", "--retention"},
                paramLabel = "TIME",
                required = true,
                description = "How long snapshots are kept, such as 90s, 30m, 12h or 30d.")
        String keep;

        SnapshotSchedule.Rule rule() {
            return new SnapshotSchedule.Rule(
                    TimeSpan.parse("--every", every).toMillis(),
                    TimeSpan.parse("--keep", keep).toMillis());
        }
    }

    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @ArgGroup(exclusive = false, multiplicity = "0..*")
    List<RuleOptions> rules = new ArrayList<>();

    @Option(names = "--off", description = "Stop the schedule. Existing snapshots are kept.")
    boolean off;

    SnapshotScheduleCommand() {
        super("snapshots");
    }

    @Override
    protected List<SchedulePreview> previews(AdminClient client) {
        return off
                ? List.of()
                : List.of(
                        client.calls()
                                .preview(
                                        Routes.path(Routes.VOLUME_SCHEDULE_PREVIEW, name), body()));
    }

    private ScheduleRequest body() {
        if (off != rules.isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "either rules are named, or --off")
                    .withRemedy("e.g. --every 1h --keep 1d");
        }
        try {
            return new ScheduleRequest(
                    off
                            ? Optional.empty()
                            : Optional.of(
                                    new SnapshotSchedule(
                                            rules.stream().map(RuleOptions::rule).toList(),
                                            Optional.empty())),
                    graceMs());
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e)
                    .withRemedy("keep frequent ones for a shorter time");
        }
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(VolumeAdminCalls.schedule(VolumeCommands.checkedName(name), body()));
    }

    @Override
    protected String check(AdminClient client) {
        return "take snapshots of volume "
                + name
                + ": "
                + wording(body().schedule())
                + consequences(client);
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        replace(client, out, () -> send(client, out));
    }

    private void send(AdminClient client, PrintWriter out) {
        out.println(
                "snapshots of volume "
                        + name
                        + ": "
                        + wording(
                                client.schedule(VolumeCommands.checkedName(name), body())
                                        .schedule()));
    }

    /** {@code every 10 s for 60 min, every 60 min for 24 h}. */
    static String wording(Optional<SnapshotSchedule> schedule) {
        return schedule.map(
                        s ->
                                s.rules().stream()
                                        .map(
                                                rule ->
                                                        "every "
                                                                + TimeSpan.format(rule.everyMs())
                                                                + " for "
                                                                + TimeSpan.format(rule.keepMs()))
                                        .collect(Collectors.joining(", ")))
                .orElse("none by themselves");
    }
}
