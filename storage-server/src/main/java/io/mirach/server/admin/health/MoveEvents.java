package io.mirach.server.admin.health;

import io.mirach.admin.watch.ClusterEvent.Kind;
import io.mirach.admin.watch.ClusterEvent.Severity;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.event.EventLog.Change;
import io.mirach.server.metadata.event.EventLog.Notice;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Compares pool changes and retirements with what the event history has recorded. Its keys have no
 * slash, so {@link EventChanges} leaves them alone. Pure.
 */
@NullMarked
record MoveEvents(EventLog log, ClusterImage image, long nowMs) {
    private static final String VOLUME = "moving-volume:";
    private static final String GROUP = "retiring-group:";
    private static final String POOL = "removed-pool:";

    List<Change> in(SlotMoves moves) {
        List<Change> present = new ArrayList<>();
        moves.poolChanges()
                .values()
                .forEach(
                        change ->
                                image.volumes()
                                        .find(change.volume())
                                        .ifPresent(
                                                volume ->
                                                        present.add(begun(change, volume.name()))));
        for (String pool : moves.retirement().pools()) {
            present.add(
                    change(
                            POOL + pool,
                            "yes",
                            "POOL_REMOVED",
                            pool,
                            "pool " + pool + " was removed"));
        }
        moves.retirement()
                .groups()
                .forEach(
                        group ->
                                present.add(
                                        change(
                                                GROUP + group,
                                                "yes",
                                                "PG_RETIRING",
                                                group.toString(),
                                                group + " is being emptied, and will be removed")));

        Map<String, Change> byKey = new LinkedHashMap<>();
        log.states()
                .forEach((key, state) -> ended(key, state).ifPresent(end -> byKey.put(key, end)));
        present.forEach(each -> byKey.put(each.key(), each));
        return byKey.values().stream()
                .filter(each -> !log.valueOf(each.key()).equals(each.value()))
                .toList();
    }

    /** The recorded state is the pool that the volume is heading for. */
    private static Change begun(PoolChange change, String volume) {
        String key = VOLUME + change.volume().value();
        return change.returns()
                ? change(
                        key,
                        change.to(),
                        "VOLUME_MOVE_CANCELLED",
                        volume,
                        "the move of volume %s to pool %s was cancelled; it returns to pool %s"
                                .formatted(volume, change.from(), change.to()))
                : change(
                        key,
                        change.to(),
                        "VOLUME_MOVE_STARTED",
                        volume,
                        "volume %s is moving from pool %s to pool %s"
                                .formatted(volume, change.from(), change.to()));
    }

    /** What is to be recorded if a watched thing is over. */
    private Optional<Change> ended(String key, EventLog.State state) {
        if (key.startsWith(VOLUME)) {
            return Optional.of(moveEnded(key, state));
        }
        if (key.startsWith(GROUP)) {
            // A recovery of the metadata group forgets that a group retires.
            boolean stays =
                    image.placementGroups().keySet().stream()
                            .anyMatch(group -> group.toString().equals(state.label()));
            return Optional.of(
                    stays
                            ? forgotten(key)
                            : change(
                                    key,
                                    "",
                                    "PG_REMOVED",
                                    state.label(),
                                    state.label() + " was removed"));
        }
        return key.startsWith(POOL) ? Optional.of(forgotten(key)) : Optional.empty();
    }

    private Change moveEnded(String key, EventLog.State state) {
        Volume volume =
                image.volumes().get(new VolumeId(Long.parseLong(key.substring(VOLUME.length()))));
        if (volume == null) {
            return change(
                    key,
                    "",
                    "VOLUME_MOVE_ENDED",
                    state.label(),
                    "the move of volume " + state.label() + " is over: the volume was deleted");
        }
        String name = volume.name();
        String pool = image.poolOf(volume);
        return pool.equals(state.value())
                ? change(
                        key,
                        "",
                        "VOLUME_MOVE_ENDED",
                        name,
                        "volume %s is in pool %s after %s"
                                .formatted(
                                        name,
                                        pool,
                                        ClockHealth.span(Math.max(0, nowMs - state.sinceMs()))))
                : change(
                        key,
                        "",
                        "VOLUME_MOVE_CANCELLED",
                        name,
                        "the move of volume %s to pool %s was cancelled; it is in pool %s"
                                .formatted(name, state.value(), pool));
    }

    private static Change forgotten(String key) {
        return new Change(key, "", "", Optional.empty());
    }

    // Released clients know no further kind.
    private static Change change(
            String key, String value, String code, String subject, String message) {
        return new Change(
                key,
                value,
                subject,
                Optional.of(new Notice(Severity.INFO, Kind.REPAIR, code, subject, message)));
    }
}
