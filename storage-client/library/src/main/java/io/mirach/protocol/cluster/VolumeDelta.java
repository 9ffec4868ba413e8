package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.LayerId;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What changed about a volume. Its size follows the change, not the number of snapshots.
 *
 * @param settings the volume without its snapshots; empty if only head, sealing and snapshots have
 *     changed
 * @param snapshots those that are new or changed. They travel as arrays, which halves them; a new
 *     field goes to the end.
 * @param removed the ids of snapshots
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record VolumeDelta(
        VolumeId id,
        Optional<Volume> settings,
        LayerId head,
        Optional<Sealing> sealing,
        @JsonFormat(shape = JsonFormat.Shape.ARRAY) List<Snapshot> snapshots,
        List<Long> removed) {
    public VolumeDelta {
        snapshots = List.copyOf(snapshots);
        removed = List.copyOf(removed);
    }

    /**
     * @param before empty if the volume is new to the receiver
     */
    public static VolumeDelta between(Optional<Volume> before, Volume after) {
        List<Snapshot> changed = new ArrayList<>();
        List<Long> removed = new ArrayList<>();
        // Both lists are in the order of the ids.
        Deque<Snapshot> old = new ArrayDeque<>(before.map(Volume::snapshots).orElse(List.of()));
        for (Snapshot snapshot : after.snapshots()) {
            while (!old.isEmpty() && old.peek().id() < snapshot.id()) {
                removed.add(old.remove().id());
            }
            if (old.isEmpty()
                    || old.peek().id() > snapshot.id()
                    || !old.remove().equals(snapshot)) {
                changed.add(snapshot);
            }
        }
        old.forEach(snapshot -> removed.add(snapshot.id()));
        Optional<Volume> settings = Optional.of(after.withSnapshots(List.of()));
        boolean same =
                before.map(volume -> with(volume, after.head(), after.sealing(), List.of()))
                        .equals(settings);
        return new VolumeDelta(
                after.id(),
                same ? Optional.empty() : settings,
                after.head(),
                after.sealing(),
                changed,
                removed);
    }

    /**
     * @param before as it was given to {@link #between}
     */
    public Volume applyTo(Optional<Volume> before) {
        Map<Long, Snapshot> all = new TreeMap<>();
        before.ifPresent(volume -> volume.snapshots().forEach(old -> all.put(old.id(), old)));
        removed.forEach(all::remove);
        snapshots.forEach(snapshot -> all.put(snapshot.id(), snapshot));
        return with(
                settings.or(() -> before).orElseThrow(), head, sealing, List.copyOf(all.values()));
    }

    private static Volume with(
            Volume volume, LayerId head, Optional<Sealing> sealing, List<Snapshot> snapshots) {
        return volume.with(head, new SnapshotTree(snapshots, volume.headBase()), sealing);
    }
}
