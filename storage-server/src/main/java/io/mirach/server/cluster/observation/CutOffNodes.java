package io.mirach.server.cluster.observation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Nodes that are up, and that a gateway cannot reach. Thread-safe. */
public final class CutOffNodes {
    // A gateway notices sooner that a node is back.
    private static final long BEGIN_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(60);

    private record Cut(long sinceNanos, long lastNanos) {}

    // By gateway, then by node.
    private final Map<String, Map<String, Cut>> cuts = new HashMap<>();
    private Optional<String> shunned = Optional.empty();
    private long shunnedNanos;

    synchronized void clear() {
        cuts.clear();
        shunned = Optional.empty();
    }

    /**
     * @param nodes all that are up and out of the gateway's reach
     */
    synchronized void heard(String gateway, List<String> nodes, long nowNanos) {
        Map<String, Cut> before = Objects.requireNonNullElse(cuts.remove(gateway), Map.of());
        for (String node : nodes) {
            long since = before.containsKey(node) ? before.get(node).sinceNanos : nowNanos;
            cuts.computeIfAbsent(gateway, name -> new TreeMap<>())
                    .put(node, new Cut(since, nowNanos));
        }
        for (String node : from(gateway)) {
            if (shunned(nowNanos).orElse(node).equals(node)) {
                shunned = Optional.of(node);
                shunnedNanos = nowNanos;
            }
        }
    }

    /** The nodes that a gateway has not reached for a while. */
    public synchronized List<String> from(String gateway) {
        return cuts.getOrDefault(gateway, Map.of()).entrySet().stream()
                .filter(cut -> cut.getValue().lastNanos - cut.getValue().sinceNanos >= BEGIN_NANOS)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The node that should lead nothing. One at most: no gateway may chase leaders around. */
    synchronized Optional<String> shunned(long nowNanos) {
        return shunned.filter(node -> nowNanos - shunnedNanos < REST_NANOS);
    }
}
