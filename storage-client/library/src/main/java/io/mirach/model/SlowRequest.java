package io.mirach.model;

import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;

/**
 * A request that took a gateway over a second, not counting its wait for a QoS limit. Of a request
 * in several parts, the times are those of the part that ended last.
 *
 * @param operation such as read, write or discard
 * @param queuedMs in the gateway, before the first try
 * @param visits in the order of their first tries. The rest of the time passed between tries
 * @param others the volume's further slow requests of that second. None took longer
 */
@NullMarked
public record SlowRequest(
        long volumeId,
        String operation,
        long bytes,
        long endedAtMs,
        long tookMs,
        long queuedMs,
        List<Visit> visits,
        int others) {
    public static final int MAX_VISITS = 12;
    private static final int MAX_WORD_CHARS = 40;
    private static final int MAX_NODE_CHARS = 510;

    /**
     * The tries at one node that ended alike.
     *
     * @param outcome OK, or an error code
     */
    public record Visit(String node, String outcome, int tries, long ms) {
        public Visit {
            Printable.check("a node", node, MAX_NODE_CHARS);
            Printable.check("an outcome", outcome, MAX_WORD_CHARS);
        }
    }

    public SlowRequest {

        Printable.check("an operation", operation, MAX_WORD_CHARS);
        if (visits.size() > MAX_VISITS) {
            throw new IllegalArgumentException("more than " + MAX_VISITS + " visits");
        }
        visits = List.copyOf(visits);
    }

    public SlowRequest among(int count) {
        return new SlowRequest(
                volumeId, operation, bytes, endedAtMs, tookMs, queuedMs, visits, count);
    }

    /** For those who may not see the cluster. */
    public SlowRequest withoutNodes() {
        List<Visit> nameless =
                visits.stream()
                        .map(at -> new Visit("a node", at.outcome, at.tries, at.ms))
                        .toList();
        return new SlowRequest(
                volumeId, operation, bytes, endedAtMs, tookMs, queuedMs, nameless, others);
    }

    /** Such as {@code 1.20 s at n1 (TIMEOUT), 0.01 s at n2 (OK), 0.04 s between tries}. */
    public String whereItWaited() {
        StringJoiner parts = new StringJoiner(", ");
        if (queuedMs > 0) {
            parts.add(seconds(queuedMs) + " in the gateway's queue");
        }
        for (Visit at : visits) {
            String tries = at.tries == 1 ? "" : " " + at.tries + " times";
            parts.add(seconds(at.ms) + " at " + at.node + " (" + at.outcome + tries + ")");
        }
        long restMs = tookMs - queuedMs - visits.stream().mapToLong(Visit::ms).sum();
        if (restMs >= 10) {
            parts.add(seconds(restMs) + " between tries");
        }
        return parts.toString();
    }

    public static String seconds(long ms) {
        return String.format(Locale.ROOT, "%.2f s", ms / 1e3);
    }
}
