package io.mirach.server.cluster.observation;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Nodes of which two processes send heartbeats side by side. Thread-safe. */
public final class TwinNodes {
    // The last heartbeat of a process may arrive after the first of its successor.
    private static final long OVERLAP_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(12);

    private record Sender(String httpAddress, long run) {}

    private record Life(long firstNanos, long lastNanos) {}

    // By node, in the order in which they were first heard.
    private final Map<String, Map<Sender, Life>> senders = new HashMap<>();

    synchronized void clear() {
        senders.clear();
    }

    synchronized void heard(NodeHeartbeat heartbeat, long nowNanos) {
        Map<Sender, Life> ofNode =
                senders.computeIfAbsent(heartbeat.node().name(), name -> new LinkedHashMap<>());
        ofNode.values().removeIf(life -> nowNanos - life.lastNanos > GONE_NANOS);
        ofNode.merge(
                new Sender(heartbeat.node().httpAddress(), heartbeat.run().id()),
                new Life(nowNanos, nowNanos),
                (before, now) -> new Life(before.firstNanos, nowNanos));
    }

    /** The HTTP addresses of two processes of a node, the older first; empty if there is one. */
    public synchronized List<String> of(String node) {
        List<Map.Entry<Sender, Life>> all =
                List.copyOf(senders.getOrDefault(node, Map.of()).entrySet());
        for (int i = 1; i < all.size(); i++) {
            Life younger = all.get(i).getValue();
            for (Map.Entry<Sender, Life> older : all.subList(0, i)) {
                if (younger.lastNanos - younger.firstNanos >= OVERLAP_NANOS
                        && older.getValue().lastNanos - younger.firstNanos >= OVERLAP_NANOS) {
                    return List.of(older.getKey().httpAddress, all.get(i).getKey().httpAddress);
                }
            }
        }
        return List.of();
    }
}
