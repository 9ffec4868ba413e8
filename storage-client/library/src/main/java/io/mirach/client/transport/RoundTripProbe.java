package io.mirach.client.transport;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Decides when one connection sends a timed ping, and tells how long it took. A node answers pings
 * on its event loop, so a ping waits in the same sockets and loops as requests do, and for no log
 * or disk. Requests themselves cannot be timed: a reply does not say how long the node worked on
 * it.
 */
// Confined to the connection's event loop.
final class RoundTripProbe {
    private final Supplier<Optional<RoundTrips>> listener;
    private long requestsAtLastPing;
    private long sentNanos;
    private boolean unanswered;

    /**
     * @param listener empty while nobody wants to know
     */
    RoundTripProbe(Supplier<Optional<RoundTrips>> listener) {
        this.listener = listener;
    }

    /**
     * Returns whether the caller must send a ping now. A connection without new requests gets none,
     * and at most one is on its way.
     *
     * @param requests how many the connection has sent so far
     */
    boolean begin(long requests, long nowNanos) {
        if (unanswered || requests == requestsAtLastPing || listener.get().isEmpty()) {
            return false;
        }
        requestsAtLastPing = requests;
        sentNanos = nowNanos;
        unanswered = true;
        return true;
    }

    void answered(String node, long nowNanos) {
        if (unanswered) {
            unanswered = false;
            listener.get().ifPresent(trips -> trips.took(node, nowNanos - sentNanos));
        }
    }
}
