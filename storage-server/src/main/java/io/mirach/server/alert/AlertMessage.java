package io.mirach.server.alert;

import io.mirach.admin.OutageView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.admin.watch.ClusterEvent;
import io.mirach.model.Printable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One message. As JSON it is a webhook's body, so its fields never change. Tenants choose names
 * that occur in details, so those are cut, have no control characters, and stay out of the title.
 *
 * @param id the same in each attempt
 * @param node the sender
 * @param title has only the cluster, the severity and codes
 * @param text the whole message for people; chat services show this field
 * @param omitted how many problems and events did not fit
 */
public record AlertMessage(
        UUID id,
        Kind kind,
        UUID cluster,
        String node,
        long timeMs,
        Health severity,
        String title,
        String text,
        List<Problem> problems,
        List<Event> events,
        int omitted) {
    static final int MAX_PROBLEMS = 20;
    static final int MAX_EVENTS = 40;
    static final int MAX_CHARS = 500;
    private static final int MAX_CODES = 5;

    /** Why it is sent. */
    public enum Kind {
        CHANGE,
        OUTAGE,
        TEST
    }

    public record Problem(Health severity, String code, String detail, String remedy) {}

    public record Event(long timeMs, ClusterEvent.Severity severity, String code, String message) {}

    /** Makes the message with that id, from that node. */
    record Origin(UUID id, UUID cluster, String node, long timeMs) {
        /**
         * @param problems the current ones, the worst first
         * @param events the oldest first
         */
        AlertMessage change(List<Reason> problems, List<ClusterEvent> events) {
            return of(this, Kind.CHANGE, problems, events);
        }

        AlertMessage test(List<Reason> problems) {
            return of(this, Kind.TEST, problems, List.of());
        }

        AlertMessage outage(OutageView outage) {
            Reason reason =
                    new Reason(
                            Health.ERROR,
                            "METADATA_UNREACHABLE",
                            outage.detail(),
                            outage.remedy(),
                            List.of());
            return of(this, Kind.OUTAGE, List.of(reason), List.of());
        }
    }

    private static AlertMessage of(
            Origin origin, Kind kind, List<Reason> reasons, List<ClusterEvent> news) {
        List<Problem> problems =
                reasons.stream()
                        .limit(MAX_PROBLEMS)
                        .map(
                                reason ->
                                        new Problem(
                                                reason.severity(),
                                                reason.code(),
                                                safe(reason.detail()),
                                                safe(reason.remedy())))
                        .toList();
        List<Event> events =
                news.stream()
                        .skip(Math.max(0, news.size() - MAX_EVENTS))
                        .map(AlertMessage::event)
                        .toList();
        int omitted = reasons.size() - problems.size() + news.size() - events.size();
        Health severity =
                reasons.stream()
                        .map(Reason::severity)
                        .max(Comparator.naturalOrder())
                        .orElse(Health.OK);
        String title =
                "Mirach %s %s"
                        .formatted(
                                origin.cluster().toString().substring(0, 8),
                                kind == Kind.TEST ? kind : severity + codes(problems, events));
        return new AlertMessage(
                origin.id(),
                kind,
                origin.cluster(),
                origin.node(),
                origin.timeMs(),
                severity,
                title,
                title + "\n" + body(kind, problems, events, omitted) + signature(origin),
                problems,
                events,
                omitted);
    }

    private static Event event(ClusterEvent event) {
        String repeats =
                event.count() == 1
                        ? ""
                        : " (%d times since %s)"
                                .formatted(event.count(), time(event.firstTimeMs()));
        return new Event(
                event.timeMs(), event.severity(), event.code(), safe(event.message()) + repeats);
    }

    private static String codes(List<Problem> problems, List<Event> events) {
        String codes =
                Stream.concat(
                                problems.stream().map(Problem::code),
                                events.stream().map(Event::code))
                        .filter(code -> code.matches("(?!HEALTH_)[A-Z_]{1,40}"))
                        .distinct()
                        .limit(MAX_CODES)
                        .collect(Collectors.joining(", "));
        return codes.isEmpty() ? "" : ": " + codes;
    }

    private static String body(Kind kind, List<Problem> problems, List<Event> events, int omitted) {
        StringBuilder text = new StringBuilder();
        if (kind == Kind.TEST) {
            text.append("\nThis is a test. Each member of the metadata group sends one.\n");
        }
        if (!problems.isEmpty()) {
            text.append("\nCurrent problems:\n");
        } else if (kind == Kind.CHANGE) {
            text.append("\nThe cluster has no problems now.\n");
        }
        for (Problem problem : problems) {
            text.append(problem.severity() + " " + problem.code() + ": " + problem.detail() + "\n");
            if (!problem.remedy().isEmpty()) {
                text.append("  remedy: " + problem.remedy() + "\n");
            }
        }
        if (!events.isEmpty()) {
            text.append("\nSince the last message:\n");
        }
        for (Event event : events) {
            text.append(time(event.timeMs()) + " " + event.severity() + " " + event.code());
            text.append(": " + event.message() + "\n");
        }
        if (omitted > 0) {
            text.append("\n" + omitted + " more; see 'mirach status' and 'mirach events'.\n");
        }
        return text.toString();
    }

    private static String signature(Origin origin) {
        return "\nSent by node %s of cluster %s at %s.\n"
                .formatted(safe(origin.node()), origin.cluster(), time(origin.timeMs()));
    }

    private static Instant time(long ms) {
        return Instant.ofEpochMilli(ms).truncatedTo(ChronoUnit.SECONDS);
    }

    /** One short line. */
    static String safe(String text) {
        String line = Printable.line(text).replace('\t', ' ');
        return line.codePointCount(0, line.length()) <= MAX_CHARS
                ? line
                : line.substring(0, line.offsetByCodePoints(0, MAX_CHARS - 3)) + "...";
    }
}
