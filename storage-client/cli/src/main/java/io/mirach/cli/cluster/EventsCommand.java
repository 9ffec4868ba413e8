package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.EventClient;
import io.mirach.admin.watch.ClusterEvent;
import io.mirach.admin.watch.FoundEvents;
import io.mirach.cli.Moment;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach events}. */
@Command(
        name = "events",
        description = "Show the history of health, nodes, disks and repairs.",
        footer = {
            "",
            "The newest event comes last. Times are in UTC.",
            "",
            "Examples:",
            "  mirach events --since 12h --severity warn",
            "  mirach events --kind disk node-2"
        })
final class EventsCommand extends ReadCommand<List<ClusterEvent>> {
    private static final int DEFAULT_LIMIT = 50;
    private static final int PAGE = 1_000;

    @Parameters(
            paramLabel = "WORD",
            description = "Show only events that contain all these words, such as a node's name.")
    List<String> words = new ArrayList<>();

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Start at this time: an age such as 12h, or 2027-01-31T18:00+01:00.")
    Optional<String> since = Optional.empty();

    @Option(names = "--until", paramLabel = "TIME", description = "Stop at this time.")
    Optional<String> until = Optional.empty();

    @Option(
            names = "--severity",
            paramLabel = "SEVERITY",
            description = "The lowest severity to show: info, warn or error.")
    Optional<ClusterEvent.Severity> severity = Optional.empty();

    @Option(
            names = "--kind",
            paramLabel = "KIND",
            description = "Show only one kind: health, node, disk or repair.")
    Optional<ClusterEvent.Kind> kind = Optional.empty();

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "COUNT",
            description = "Show only the newest COUNT events; default: 50, or all with --since.")
    Optional<Integer> limit = Optional.empty();

    private final Moment moments = Moment.of(() -> spec);
    private boolean hasOlder;

    private int wanted() {
        return limit.orElse(since.isPresent() ? Integer.MAX_VALUE : DEFAULT_LIMIT);
    }

    private Map<String, String> parameters() {
        if (wanted() < 1) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "--limit must be at least 1");
        }
        Optional<Long> sinceMs = since.map(text -> moments.pastMs("--since", text));
        Optional<Long> untilMs = until.map(text -> moments.pastMs("--until", text));
        if (sinceMs.orElse(Long.MIN_VALUE) > untilMs.orElse(Long.MAX_VALUE)) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "--since is later than --until");
        }
        Map<String, String> parameters = new HashMap<>();
        parameters.put("count", Integer.toString(Math.min(PAGE, wanted())));
        // Times are printed to the second, and both ends include that whole second.
        sinceMs.ifPresent(ms -> parameters.put("since", Long.toString(Math.max(0, ms - 1))));
        untilMs.ifPresent(ms -> parameters.put("until", Long.toString(Math.max(0, ms + 999))));
        severity.ifPresent(lowest -> parameters.put("severity", lowest.name()));
        kind.ifPresent(one -> parameters.put("kind", one.name()));
        if (!words.isEmpty()) {
            parameters.put("q", String.join(" ", words));
        }
        return parameters;
    }

    @Override
    protected AdminCall request() {
        return EventClient.request(parameters());
    }

    @Override
    protected List<ClusterEvent> fetch(AdminClient client) {
        Map<String, String> parameters = parameters();
        List<ClusterEvent> events = new ArrayList<>();
        do {
            FoundEvents page = new EventClient(client).page(parameters);
            events.addAll(page.events());
            hasOlder = page.next().isPresent();
            page.next().ifPresent(next -> parameters.put("before", Long.toString(next)));
            parameters.put("count", Integer.toString(Math.min(PAGE, wanted() - events.size())));
        } while (hasOlder && events.size() < wanted());
        Collections.reverse(events);
        return events;
    }

    @Override
    protected void print(List<ClusterEvent> events, PrintWriter out) {
        Table table = new Table("TIME", "SEVERITY", "EVENT", "MESSAGE");
        for (ClusterEvent event : events) {
            String repeats =
                    event.count() == 1
                            ? ""
                            : " (%s times since %s)"
                                    .formatted(event.count(), Wording.moment(event.firstTimeMs()));
            table.row(
                    Wording.moment(event.timeMs()),
                    event.severity(),
                    event.code(),
                    event.message() + repeats);
        }
        table.print(out, "");
        if (hasOlder && limit.isEmpty()) {
            out.println("There are older events. Use --since or --limit to see them.");
        }
    }
}
