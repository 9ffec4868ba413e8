package io.mirach.server.metadata.event;

import io.mirach.admin.watch.ClusterEvent;
import java.util.List;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * The newest events, and the last recorded state of everything that is watched. The states let a
 * new leader continue where the previous one stopped. Immutable.
 *
 * <p>Replicas apply the two bounds, so a change of either needs a new command.
 *
 * @param events by number
 * @param states by the key of what is watched, such as {@code node/n1}
 */
public record EventLog(TreePMap<Long, ClusterEvent> events, TreePMap<String, State> states) {
    public static final EventLog EMPTY = new EventLog(TreePMap.empty(), TreePMap.empty());

    public static final int KEPT = 5_000;

    /** For each subject and code. Further repeats are counted in the newest entry. */
    public static final int ENTRIES_PER_DAY = 5;

    private static final long DAY_MS = 86_400_000;
    private static final int MAX_MESSAGE_CHARS = 500;

    /**
     * @param label how messages name the watched thing once it is gone
     */
    public record State(String value, String label, long sinceMs) {}

    /** An event that has no number or time yet. */
    public record Notice(
            ClusterEvent.Severity severity,
            ClusterEvent.Kind kind,
            String code,
            String subject,
            String message) {
        public Notice {
            if (message.codePointCount(0, message.length()) > MAX_MESSAGE_CHARS) {
                message =
                        message.substring(0, message.offsetByCodePoints(0, MAX_MESSAGE_CHARS - 3))
                                + "...";
            }
        }
    }

    /**
     * @param value the new state; empty to forget the key
     * @param notice empty if the change is not worth an event
     */
    public record Change(String key, String value, String label, Optional<Notice> notice) {}

    /** The number of the newest event; 0 if there is none. */
    public long newest() {
        return events.isEmpty() ? 0 : events.lastKey();
    }

    /** Empty if the key is unknown. */
    public String valueOf(String key) {
        State state = states.get(key);
        return state == null ? "" : state.value();
    }

    /** A change to the current state does nothing, so a command may be retried. */
    public EventLog with(Change change, long nowMs) {
        if (valueOf(change.key()).equals(change.value())) {
            return this;
        }
        return new EventLog(
                change.notice().map(notice -> appended(notice, nowMs)).orElse(events),
                change.value().isEmpty()
                        ? states.minus(change.key())
                        : states.plus(
                                change.key(), new State(change.value(), change.label(), nowMs)));
    }

    // Repeats are merged instead of suppressed, so a subject's newest event is always its state.
    private TreePMap<Long, ClusterEvent> appended(Notice notice, long nowMs) {
        List<ClusterEvent> alike =
                events.values().stream()
                        .filter(
                                old ->
                                        old.code().equals(notice.code())
                                                && old.subject().equals(notice.subject())
                                                && old.severity() == notice.severity()
                                                && Math.abs(nowMs - old.firstTimeMs()) < DAY_MS)
                        .toList();
        TreePMap<Long, ClusterEvent> next = events;
        long firstTimeMs = nowMs;
        long count = 1;
        if (alike.size() >= ENTRIES_PER_DAY) {
            ClusterEvent repeated = alike.get(alike.size() - 1);
            next = next.minus(repeated.number());
            firstTimeMs = Math.min(nowMs, repeated.firstTimeMs());
            count += repeated.count();
        }
        long number = newest() + 1;
        next =
                next.plus(
                        number,
                        new ClusterEvent(
                                number,
                                nowMs,
                                firstTimeMs,
                                count,
                                notice.severity(),
                                notice.kind(),
                                notice.code(),
                                notice.subject(),
                                notice.message()));
        return next.size() > KEPT ? next.minusFirstEntry() : next;
    }
}
