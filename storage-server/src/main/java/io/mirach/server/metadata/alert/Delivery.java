package io.mirach.server.metadata.alert;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a target has been told, and when.
 *
 * @param cursor the number of the newest event that needs no further message
 * @param sentAtMs 0 before the first message
 * @param pauseMs how long repeats wait after {@code sentAtMs}
 * @param reportedAtMs when each problem of the last day was last sent
 */
public record Delivery(long cursor, long sentAtMs, long pauseMs, Map<String, Long> reportedAtMs) {
    public Delivery {
        reportedAtMs = Collections.unmodifiableMap(new TreeMap<>(reportedAtMs));
    }

    public static Delivery startingAfter(long cursor) {
        return new Delivery(cursor, 0, 0, Map.of());
    }
}
