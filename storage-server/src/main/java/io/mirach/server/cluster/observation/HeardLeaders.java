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
    private record Led(UUID leader, long term, long sinceNanos) {}

    private final Map<UUID, Led> leaders = new HashMap<>();
    private final Map<UUID, Long> lastLedNanos = new HashMap<>();
    private final Set<UUID> neverLed = new HashSet<>();
    private final Set<UUID> givenWay = new HashSet<>();

    void clear() {
        leaders.clear();
        lastLedNanos.clear();
        neverLed.clear();
        givenWay.clear();
    }

    void heard(NodeHeartbeat.ReplicaReport report, long nowNanos) {
        ReplicaStatus status = report.status();
        UUID group = status.groupId();
        Optional<Led> own = ledBy(group, report.dataDir());
        if (status.role() == ReplicaStatus.Role.LEADER) {
            lastLedNanos.put(group, nowNanos);
            neverLed.remove(group);
            givenWay.remove(group);
            long since = own.map(Led::sinceNanos).orElse(nowNanos);
            leaders.put(group, new Led(report.dataDir(), status.term(), since));
        } else if (own.filter(led -> led.term() < status.term()).isPresent()) {
            givenWay.add(group);
        }
    }

    void created(UUID group, long nowNanos) {
        lastLedNanos.put(group, nowNanos);
        neverLed.add(group);
    }

    void moved(UUID group, long nowNanos) {
        leaders.computeIfPresent(group, (id, led) -> new Led(led.leader(), led.term(), nowNanos));
    }

    Optional<Long> lastLedNanos(UUID group) {
        return Optional.ofNullable(lastLedNanos.get(group));
    }

    Optional<Long> sinceNanos(UUID group, UUID leader) {
        return ledBy(group, leader).map(Led::sinceNanos);
    }

    boolean wasNeverLed(UUID group) {
        return neverLed.contains(group);
    }

    /** Whether its last leader gave way to a later term. One without a majority keeps its term. */
    boolean hasGivenWay(UUID group) {
        return givenWay.contains(group);
    }

    private Optional<Led> ledBy(UUID group, UUID dataDir) {
        return Optional.ofNullable(leaders.get(group)).filter(led -> led.leader().equals(dataDir));
    }
}
