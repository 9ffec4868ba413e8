package io.mirach.server.alert;

import io.mirach.admin.watch.ClusterEvent;
import io.mirach.server.metadata.alert.Delivery;
import io.mirach.server.metadata.event.EventLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which events are sent, and when. It reads only replicated state, so an election changes
 * nothing. Times are compared by distance: a clock that was set back silences nobody. Pure.
 */
final class FloodControl {
    static final long GATHER_MS = 60_000;
    static final long FIRST_PAUSE_MS = 5 * 60_000;
    static final long LONGEST_PAUSE_MS = 6 * 3_600_000;
    static final long KNOWN_MS = 24 * 3_600_000;

    private static final Set<String> CLEARINGS = Set.of("CHECK_CLEARED", "HEALTH_OK");
    // These also occur when a node or disk is added, which is no news.
    private static final Set<String> RETURNS = Set.of("NODE_UP", "DISK_UP");

    private FloodControl() {}

    /** The warnings, errors and clearings in a range of numbers. */
    static List<ClusterEvent> news(EventLog log, long after, long through) {
        List<ClusterEvent> news = new ArrayList<>();
        if (after >= through) {
            return news;
        }
        Set<String> troubled = new HashSet<>();
        for (ClusterEvent event : log.events().values()) {
            if (isProblem(event)) {
                troubled.add(event.subject());
            }
            boolean matters =
                    isProblem(event)
                            || CLEARINGS.contains(event.code())
                            || (RETURNS.contains(event.code())
                                    && troubled.contains(event.subject()));
            if (matters && event.number() > after && event.number() <= through) {
                news.add(event);
            }
        }
        return news;
    }

    /** Only the newest of equal events, in their order. */
    static List<ClusterEvent> withoutRepeats(List<ClusterEvent> news) {
        Map<String, ClusterEvent> newest = new LinkedHashMap<>();
        for (ClusterEvent event : news) {
            newest.remove(key(event));
            newest.put(key(event), event);
        }
        return List.copyOf(newest.values());
    }

    static boolean isDue(Delivery last, List<ClusterEvent> news, long nowMs) {
        boolean paused = Math.abs(nowMs - last.sentAtMs()) < last.pauseMs();
        // Each repeat moves a merged event's time on, so only its first time ends the gathering.
        return news.stream()
                .filter(event -> !paused || isUnreported(last, event, nowMs))
                .anyMatch(event -> Math.abs(nowMs - event.firstTimeMs()) >= GATHER_MS);
    }

    /** Once the news up to that number were sent. */
    static Delivery after(Delivery last, long through, List<ClusterEvent> news, long nowMs) {
        long pauseMs;
        if (last.pauseMs() == 0 || Math.abs(nowMs - last.sentAtMs()) >= 2 * LONGEST_PAUSE_MS) {
            pauseMs = FIRST_PAUSE_MS;
        } else if (news.stream().anyMatch(event -> isUnreported(last, event, nowMs))) {
            // One failure has several effects. They must not delay its clearing for hours.
            pauseMs = last.pauseMs();
        } else {
            pauseMs = Math.min(2 * last.pauseMs(), LONGEST_PAUSE_MS);
        }
        Map<String, Long> reported = new HashMap<>(last.reportedAtMs());
        reported.values().removeIf(atMs -> Math.abs(nowMs - atMs) >= KNOWN_MS);
        news.stream()
                .filter(FloodControl::isProblem)
                .forEach(event -> reported.put(key(event), nowMs));
        return new Delivery(through, nowMs, pauseMs, reported);
    }

    private static boolean isUnreported(Delivery last, ClusterEvent event, long nowMs) {
        Long atMs = last.reportedAtMs().get(key(event));
        return isProblem(event) && (atMs == null || Math.abs(nowMs - atMs) >= KNOWN_MS);
    }

    private static boolean isProblem(ClusterEvent event) {
        return event.severity() != ClusterEvent.Severity.INFO;
    }

    private static String key(ClusterEvent event) {
        return event.severity() + " " + event.code() + " " + event.subject();
    }
}
