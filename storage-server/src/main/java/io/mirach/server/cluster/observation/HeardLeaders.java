package io.mirach.server.cluster.observation;

import io.mirach.raft.ReplicaStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Who last said to lead each group, and when. Not thread-safe. */
final class HeardLeaders {
    private record Led(UUID leader, long sinceNanos) {}

    private final Map<UUID, Led> leaders = new HashMap<>();
    private final Map<UUID, Long> lastLedNanos = new HashMap<>();
    private final Set<UUID> neverLed = new HashSet<>();
    // Of the last leader, or else of the first replica that was heard.
    private final Map<UUID, Long> terms = new HashMap<>();
    private final Map<UUID, Long> electionNanos = new HashMap<>();
    // How often the last leader has said since that it follows in its own term.
    private final Map<UUID, Integer> stepDowns = new HashMap<>();

    void clear() {
        leaders.clear();
        lastLedNanos.clear();
        neverLed.clear();
        terms.clear();
        electionNanos.clear();
        stepDowns.clear();
    }

    void heard(NodeHeartbeat.ReplicaReport report, long nowNanos) {
        ReplicaStatus status = report.status();
        UUID group = status.groupId();
        if (status.role() == ReplicaStatus.Role.LEADER) {
            lastLedNanos.put(group, nowNanos);
            neverLed.remove(group);
            terms.put(group, status.term());
            electionNanos.remove(group);
            stepDowns.remove(group);
            long since = sinceNanos(group, report.dataDir()).orElse(nowNanos);
            leaders.put(group, new Led(report.dataDir(), since));
        } else if (status.term() > terms.computeIfAbsent(group, id -> status.term())
                // A new meta leader may hear a follower before the leader that it names.
                || (status.leader().isPresent() && !lastLedNanos.containsKey(group))) {
            electionNanos.putIfAbsent(group, nowNanos);
        } else if (sinceNanos(group, report.dataDir()).isPresent()) {
            stepDowns.merge(group, 1, Integer::sum);
        }
    }

    void created(UUID group, long nowNanos) {
        lastLedNanos.put(group, nowNanos);
        neverLed.add(group);
    }

    void moved(UUID group, long nowNanos) {
        leaders.computeIfPresent(group, (id, led) -> new Led(led.leader(), nowNanos));
    }

    Optional<Long> lastLedNanos(UUID group) {
        return Optional.ofNullable(lastLedNanos.get(group));
    }

    Optional<Long> sinceNanos(UUID group, UUID leader) {
        return Optional.ofNullable(leaders.get(group))
                .filter(led -> led.leader().equals(leader))
                .map(Led::sinceNanos);
    }

    boolean wasNeverLed(UUID group) {
        return neverLed.contains(group);
    }

    /**
     * Since when a later term is heard without its leader. Only a quorum begins a new term. A
     * leader's first word that it has stepped down counts too: Ratis notes the new term only after
     * the new role.
     */
    Optional<Long> electionNanos(UUID group) {
        return Optional.ofNullable(electionNanos.get(group))
                .or(() -> lastLedNanos(group).filter(led -> stepDowns.getOrDefault(group, 0) == 1));
    }
}
