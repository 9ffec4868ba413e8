package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * What the cluster asks of a node.
 *
 * @param maintenanceUntilMs wall clock: until then it may be away without being replaced; 0: no
 *     maintenance
 * @param drainingDirs its data dirs that are being emptied; absent if none, so always below level 4
 */
public record NodeDuty(
        State state,
        long maintenanceUntilMs,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<List<UUID>> drainingDirs) {
    /** Where a node is in its life. */
    public enum State {
        /** In the map, and not yet heard under the identity that was given to it. */
        JOINING,
        IN_SERVICE,
        /** It is being emptied, and takes no replica. */
        DRAINING
    }

    /** Takes its full share. */
    public static final NodeDuty FULL = new NodeDuty(State.IN_SERVICE, 0, Optional.empty());

    public NodeDuty {
        Objects.requireNonNull(state, "state");
        drainingDirs = drainingDirs.filter(dirs -> !dirs.isEmpty()).map(List::copyOf);
    }

    /** Whether that one data dir is being emptied, whatever the node's state is. */
    public boolean drains(UUID dataDir) {
        return drainingDirs.filter(dirs -> dirs.contains(dataDir)).isPresent();
    }

    public NodeDuty draining(UUID dataDir, boolean drains) {
        Set<UUID> dirs = new TreeSet<>(drainingDirs.orElse(List.of()));
        if (drains) {
            dirs.add(dataDir);
        } else {
            dirs.remove(dataDir);
        }
        return new NodeDuty(state, maintenanceUntilMs, Optional.of(List.copyOf(dirs)));
    }

    public NodeDuty with(State next) {
        return new NodeDuty(next, maintenanceUntilMs, drainingDirs);
    }

    /** 0 ends the maintenance. */
    public NodeDuty inMaintenanceUntil(long ms) {
        return new NodeDuty(state, ms, drainingDirs);
    }

    public boolean inMaintenance(long nowMs) {
        return nowMs < maintenanceUntilMs;
    }

    /** Whether it may be given replicas and leaders. */
    public boolean takesReplicas(long nowMs) {
        return state == State.IN_SERVICE && !inMaintenance(nowMs);
    }
}
