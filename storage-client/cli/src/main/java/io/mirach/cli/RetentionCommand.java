package io.mirach.cli;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ExpiringView;
import io.mirach.admin.SchedulePreview;
import io.mirach.config.WrittenTime;
import io.mirach.model.RetentionGrace;
import io.mirach.model.SnapshotSchedule;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** A command that replaces retention rules. It says what that costs, and asks at a terminal. */
public abstract class RetentionCommand extends ChangeCommand {
    private static final int MAX_LISTED = 20;

    @Option(
            names = "--grace",
            paramLabel = "TIME",
            description =
                    "How long the previous retention still applies, so that the change can be undone. Default: 24h. 0 also ends a current grace period.")
    Optional<String> grace = Optional.empty();

    @Option(names = "--yes", description = "Do not ask for confirmation at a terminal.")
    boolean yes;

    private final String things;

    /**
     * @param things what the rules retain, in the plural
     */
    protected RetentionCommand(String things) {
        this.things = things;
    }

    /** One for each request. */
    protected abstract List<SchedulePreview> previews(AdminClient client);

    protected final Optional<Long> graceMs() {
        return grace.map(text -> TimeSpan.parseSeconds("--grace", text).toMillis());
    }

    @Override
    protected final boolean plansInLines() {
        return true;
    }

    /** The lines to append to a dry run's plan. */
    protected final String consequences(AdminClient client) {
        return costs(previews(client)).stream()
                .map(line -> "\n" + line)
                .collect(Collectors.joining());
    }

    /** Asks if necessary, makes the change, and says what it costs and how to undo it. */
    protected final void replace(AdminClient client, PrintWriter out, Runnable change) {
        List<SchedulePreview> previews = previews(client);
        boolean asks =
                !yes
                        && MirachCommand.contextOf(spec).terminal()
                        && previews.stream().anyMatch(RetentionCommand::losesSomething);
        if (asks) {
            confirm(String.join("\n", costs(previews)) + ".", "yes");
        }
        change.run();
        if (!asks) {
            costs(previews).forEach(out::println);
        }
        previews.stream()
                .flatMap(each -> each.undo().stream())
                .distinct()
                .forEach(command -> out.println("to undo: " + command));
        out.flush();
    }

    private static boolean losesSomething(SchedulePreview preview) {
        return !preview.expiring().isEmpty()
                || !preview.separated().isEmpty()
                || !preview.unscheduled().isEmpty();
    }

    private List<String> costs(List<SchedulePreview> previews) {

        List<String> lines = new ArrayList<>();
        names(previews.stream().map(SchedulePreview::separated))
                .ifPresent(
                        names ->
                                lines.add(
                                        "this splits a consistency group: "
                                                + names
                                                + " will no longer be backed up at the same instant"));
        names(previews.stream().map(SchedulePreview::unscheduled))
                .ifPresent(
                        names ->
                                lines.add(
                                        "this ends the chains of "
                                                + names
                                                + "; their backups stay"));
        List<ExpiringView> expiring =
                previews.stream().flatMap(each -> each.expiring().stream()).distinct().toList();
        expiring.stream().limit(MAX_LISTED).forEach(each -> lines.add(wording(each, things)));
        if (expiring.size() > MAX_LISTED) {
            lines.add(
                    "in all, "
                            + expiring.stream().mapToLong(ExpiringView::count).sum()
                            + " "
                            + things
                            + " of "
                            + expiring.size()
                            + " volumes will expire");
        }
        Optional<Long> untilMs =
                previews.stream().flatMap(each -> each.graceUntilMs().stream()).min(Long::compare);
        if (untilMs.isPresent()) {
            lines.add(
                    "grace period: the previous retention still applies until "
                            + Wording.moment(untilMs.get()));
        } else if (!expiring.isEmpty()) {
            lines.add("there is no grace period");
        }
        return lines;
    }

    private static Optional<String> names(Stream<List<String>> lists) {
        List<String> all = lists.flatMap(List::stream).distinct().toList();
        String more = all.size() > MAX_LISTED ? " and " + (all.size() - MAX_LISTED) + " more" : "";
        return all.stream()
                .limit(MAX_LISTED)
                .reduce((some, next) -> some + ", " + next)
                .map(some -> some + more);
    }

    public static String wording(ExpiringView some, String things) {
        return some.count()
                + " of "
                + some.total()
                + " "
                + things
                + " of "
                + some.volume()
                + " will expire, taken "
                + Wording.moment(some.oldestMs())
                + (some.count() == 1 ? "" : " to " + Wording.moment(some.newestMs()));
    }

    /** For lists: one line for each change. */
    public static Stream<String> graceLines(Optional<RetentionGrace> grace) {
        return RetentionGrace.previousOf(grace)
                .map(
                        old ->
                                "until "
                                        + Wording.moment(old.untilMs())
                                        + ", for the previous retention: "
                                        + (old.rules().isEmpty()
                                                ? "unlimited"
                                                : old.rules().stream()
                                                        .map(RetentionCommand::asOptions)
                                                        .collect(Collectors.joining(" "))));
    }

    private static String asOptions(SnapshotSchedule.Rule rule) {
        return WrittenTime.asOptions(rule.everyMs(), rule.keepMs());
    }
}
