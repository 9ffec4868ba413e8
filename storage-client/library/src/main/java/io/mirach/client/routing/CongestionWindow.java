package io.mirach.client.routing;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Limits the requests in flight to a leader that has answered BACK_PRESSURED. The others wait here,
 * the oldest first. If each retried on its own, new requests would take every free place, and the
 * payloads would be sent again and again. A refusal halves the window, which leaves room for other
 * groups and clients. Thread-safe; runs no callback under its lock.
 */
final class CongestionWindow {
    private static final double GROWTH_PER_ANSWER = 0.25;

    private final IntConsumer pause;
    // All below is guarded by this, as are the tickets' fields.
    private final NavigableMap<Long, Ticket> waiting = new TreeMap<>();
    private double limit = Double.POSITIVE_INFINITY;
    private int inFlight;
    private long tickets;
    private long cuts;
    private int pausesInARow;
    private boolean paused;
    private boolean draining;

    /**
     * @param pause gets the number of pauses since the last answer, and calls {@link #resume} later
     */
    CongestionWindow(IntConsumer pause) {
        this.pause = pause;
    }

    /** One request's place. */
    final class Ticket {
        private final Runnable send;
        private final BooleanSupplier isAbandoned;
        private long number;
        private long cutsWhenSent;
        private boolean counted;

        /**
         * @param send also run out of turn once the request is abandoned, and then only ends it
         */
        Ticket(Runnable send, BooleanSupplier isAbandoned) {
            this.send = send;
            this.isAbandoned = isAbandoned;
        }

        void enter() {
            synchronized (CongestionWindow.this) {
                number = tickets++;
                if (!waiting.isEmpty() || !hasRoom()) {
                    waiting.put(number, this);
                    return;
                }
                count();
            }
            send.run();
        }

        /** Its attempt has ended without back pressure. Idempotent. */
        void leave() {
            synchronized (CongestionWindow.this) {
                if (!counted) {
                    return;
                }
                uncount();
                limit += GROWTH_PER_ANSWER;
                pausesInARow = 0;
                if (waiting.isEmpty()) {
                    return;
                }
            }
            drain();
        }

        void refused() {
            int pausesBefore;
            synchronized (CongestionWindow.this) {
                // Requests that were in flight together cut the window once.
                if (cutsWhenSent == cuts) {
                    cuts++;
                    limit = Math.max(1, Math.min(limit, inFlight) / 2);
                }
                uncount();
                waiting.put(number, this);
                if (paused) {
                    return;
                }
                paused = true;
                pausesBefore = pausesInARow++;
            }
            pause.accept(pausesBefore);
        }

        private void count() {
            counted = true;
            cutsWhenSent = cuts;
            inFlight++;
        }

        private void uncount() {
            inFlight -= counted ? 1 : 0;
            counted = false;
        }
    }

    private boolean hasRoom() {
        return !paused && inFlight + 1 <= limit;
    }

    /** Ends a pause. */
    void resume() {
        List<Ticket> all;
        synchronized (this) {
            paused = false;
            all = List.copyOf(waiting.values());
        }
        for (Ticket each : all) {
            if (each.isAbandoned.getAsBoolean() && remove(each)) {
                each.send.run();
            }
        }
        drain();
    }

    private synchronized boolean remove(Ticket ticket) {
        return waiting.remove(ticket.number, ticket);
    }

    private void drain() {
        synchronized (this) {
            // A request may end while it is sent. The loop then goes on, instead of nesting.
            if (draining) {
                return;
            }
            draining = true;
        }
        while (true) {
            Ticket next;
            synchronized (this) {
                if (waiting.isEmpty() || !hasRoom()) {
                    draining = false;
                    return;
                }
                next = waiting.pollFirstEntry().getValue();
                next.count();
            }
            next.send.run();
        }
    }
}
