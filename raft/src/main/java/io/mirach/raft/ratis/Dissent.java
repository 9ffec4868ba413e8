package io.mirach.raft.ratis;

import io.mirach.raft.ratis.peer.TermHistory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The voters whose histories contradict one replica's, and whether that replica has to give way.
 * Thread-safe.
 */
final class Dissent {
    /**
     * @param term in which the voter leads; -1 if it does not
     */
    private record Voice(long term, long sinceNanos, long lastNanos) {}

    private final long patienceNanos;
    private final Map<UUID, Voice> voices = new HashMap<>();

    /**
     * @param patience longer than a leader lasts without a majority
     */
    Dissent(Duration patience) {
        this.patienceNanos = patience.toNanos();
    }

    synchronized void agrees(UUID voter) {
        voices.remove(voter);
    }

    /** Returns whether a majority contradicts, or a leader that a majority follows. */
    synchronized boolean contradicts(UUID voter, TermHistory history, int voters, long nowNanos) {
        long term = history.leads() ? history.term() : -1;
        Voice before = voices.get(voter);
        long since =
                history.leads() && before != null && before.term == term
                        ? before.sinceNanos
                        : nowNanos;
        voices.put(voter, new Voice(term, since, nowNanos));
        long recent =
                voices.values().stream()
                        .filter(voice -> nowNanos - voice.lastNanos < patienceNanos)
                        .count();
        return 2 * recent > voters || nowNanos - since >= patienceNanos;
    }
}
