package io.mirach.server.chunk;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.LayerId;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.HeldVolume;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.VolumeRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The answer to LIST_VOLUMES: a page of the volumes that a placement group holds, by ascending id.
 *
 * @param more whether further ones follow
 */
public record HeldVolumes(List<Entry> volumes, boolean more) {
    // Heads and snapshots. So many fit a frame.
    private static final int PAGE_LAYERS = 2048;
    private static final int LAYERS_PER_KEY = 2;

    /**
     * @param after the id of the last volume of the page before; 0 at first
     */
    public record Query(PlacementGroupId group, long after) {}

    /**
     * @param slotBits one bit for each slot that the group serves
     * @param parent the volume that it reads from. Unlike the origin in {@code held}, this is also
     *     known once the parent's snapshots are forgotten
     */
    public record Entry(
            VolumeId volume,
            long slotBits,
            HeldVolume held,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<SlotState> moved,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VolumeId> parent) {
        public SlotState slots() {
            return moved.orElse(SlotState.NEVER_MOVED);
        }
    }

    public static HeldVolumes of(GroupTables tables, long after) {
        List<Entry> page = new ArrayList<>();
        int layers = 0;
        for (VolumeState state : tables.volumes()) {
            if (layers >= PAGE_LAYERS) {
                return new HeldVolumes(page, true);
            }
            if (state.volume().volume().value() > after) {
                HeldVolume held = held(tables, state);
                page.add(
                        new Entry(
                                state.volume().volume(),
                                state.volume().slotBits(),
                                held,
                                Optional.of(state.volume().slots())
                                        .filter(slots -> slots.version() != 0),
                                tables.parentOf(state.volume().volume())));
                layers += held.restsOn().size() + (held.key().isPresent() ? LAYERS_PER_KEY : 0);
            }
        }
        return new HeldVolumes(page, false);
    }

    private static HeldVolume held(GroupTables tables, VolumeState state) {
        VolumeRecord volume = state.volume();
        Map<Long, LayerId> named = state.snapshots();
        named.put(volume.head().value(), volume.head());
        Map<Long, Long> restsOn = new HashMap<>();
        named.forEach(
                (id, layer) ->
                        restsOn.put(
                                id,
                                snapshotBelow(tables, layer)
                                        .filter(below -> below.volume().equals(volume.volume()))
                                        .map(Origin::snapshot)
                                        .orElse(HeldVolume.NOTHING)));
        return new HeldVolume(
                volume.extentBytes(),
                volume.sizeBytes(),
                volume.sizeVersion(),
                volume.head(),
                restsOn,
                tables.tiedLayer(volume.volume())
                        .flatMap(
                                tied ->
                                        snapshotBelow(tables, tied.layer())
                                                .map(
                                                        origin ->
                                                                tied.work()
                                                                                .filter(
                                                                                        work ->
                                                                                                !work
                                                                                                        .isMerge())
                                                                                .isPresent()
                                                                        ? origin.flattening()
                                                                        : origin)),
                volume.key());
    }

    private static Optional<Origin> snapshotBelow(GroupTables tables, LayerId top) {
        return tables.chainOf(top).stream()
                .skip(1)
                .flatMap(layer -> tables.layer(layer).stream())
                .flatMap(
                        layer ->
                                tables.snapshotsOf(layer).stream()
                                        .map(
                                                id ->
                                                        new Origin(
                                                                layer.volume(),
                                                                id,
                                                                false,
                                                                Optional.empty())))
                .findFirst();
    }
}
