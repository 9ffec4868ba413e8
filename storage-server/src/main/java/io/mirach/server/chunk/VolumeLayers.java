package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.SnapshotRecord;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The layers that belong to one volume, and the snapshots that they hold. Immutable. In arrays of
 * numbers, since there may be 512 for each of thousands of volumes. A change copies them.
 */
final class VolumeLayers {
    private static final long NO_PARENT = 0;

    private final VolumeId volume;
    // Ascending, and beside each its parent.
    private final long[] layers;
    private final long[] parents;
    // The few that are open, or with which something is under way.
    private final Map<LayerId, LayerRecord> active;
    // Ascending, and beside each its layer.
    private final long[] snapshots;
    private final long[] holders;

    private VolumeLayers(
            VolumeId volume,
            long[] layers,
            long[] parents,
            Map<LayerId, LayerRecord> active,
            long[] snapshots,
            long[] holders) {
        this.volume = volume;
        this.layers = layers;
        this.parents = parents;
        this.active = active;
        this.snapshots = snapshots;
        this.holders = holders;
    }

    static VolumeLayers of(
            VolumeId volume, Collection<LayerRecord> records, Map<Long, LayerId> named) {
        List<LayerRecord> sorted =
                records.stream().sorted(Comparator.comparing(LayerRecord::layer)).toList();
        return new VolumeLayers(
                        volume,
                        sorted.stream().mapToLong(layer -> layer.layer().value()).toArray(),
                        sorted.stream().mapToLong(VolumeLayers::parentOf).toArray(),
                        activeOf(sorted.stream()),
                        new long[0],
                        new long[0])
                .withSnapshots(named);
    }

    static VolumeLayers none(VolumeId volume) {
        return of(volume, List.of(), Map.of());
    }

    private static long parentOf(LayerRecord layer) {
        return layer.parent().map(LayerId::value).orElse(NO_PARENT);
    }

    private static Map<LayerId, LayerRecord> activeOf(Stream<LayerRecord> records) {
        return records.filter(layer -> !layer.sealed() || layer.work().isPresent())
                .collect(Collectors.toUnmodifiableMap(LayerRecord::layer, layer -> layer));
    }

    Optional<LayerRecord> layer(LayerId layer) {
        int at = Arrays.binarySearch(layers, layer.value());
        return at < 0 ? Optional.empty() : Optional.of(record(at));
    }

    /** By ascending number. */
    Stream<LayerRecord> all() {
        return IntStream.range(0, layers.length).mapToObj(this::record);
    }

    private LayerRecord record(int at) {
        LayerId layer = new LayerId(layers[at]);
        LayerRecord known = active.get(layer);
        return known != null
                ? known
                : new LayerRecord(
                        layer,
                        volume,
                        parents[at] == NO_PARENT
                                ? Optional.empty()
                                : Optional.of(new LayerId(parents[at])),
                        true,
                        Optional.empty());
    }

    /**
     * Adds a layer and this volume's below it to a chain.
     *
     * @return the first layer on the way that is not this volume's, if any
     */
    Optional<LayerId> descend(LayerId top, LongConsumer chain) {
        long next = top.value();
        for (int steps = 0; next != NO_PARENT; steps++) {
            int at = Arrays.binarySearch(layers, next);
            if (at < 0) {
                return Optional.of(new LayerId(next));
            }
            if (steps == layers.length) {
                throw new IllegalStateException("broken chain of layers at " + top);
            }
            chain.accept(next);
            next = parents[at];
        }
        return Optional.empty();
    }

    /** Those of this volume that rest on a layer. */
    LongStream childrenOf(LayerId layer) {
        return where(parents, layer, layers);
    }

    Optional<LayerId> holderOf(long snapshot) {
        int at = Arrays.binarySearch(snapshots, snapshot);
        return at < 0 ? Optional.empty() : Optional.of(new LayerId(holders[at]));
    }

    OptionalLong firstSnapshotFrom(long least) {
        int found = Arrays.binarySearch(snapshots, least);
        int at = found < 0 ? -found - 1 : found;
        return at < snapshots.length ? OptionalLong.of(snapshots[at]) : OptionalLong.empty();
    }

    LongStream snapshotsOf(LayerId layer) {
        return where(holders, layer, snapshots);
    }

    private static LongStream where(long[] column, LayerId is, long[] wanted) {
        return IntStream.range(0, column.length)
                .filter(at -> column[at] == is.value())
                .mapToLong(at -> wanted[at]);
    }

    /** The layer of each snapshot, by id; a copy. */
    Map<Long, LayerId> snapshots() {
        Map<Long, LayerId> named = new HashMap<>();
        for (int at = 0; at < snapshots.length; at++) {
            named.put(snapshots[at], new LayerId(holders[at]));
        }
        return named;
    }

    VolumeLayers withSnapshots(Map<Long, LayerId> named) {
        long[] ids = named.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
        return new VolumeLayers(
                volume,
                layers,
                parents,
                active,
                ids,
                Arrays.stream(ids).map(id -> named.get(id).value()).toArray());
    }

    /** With a snapshot replaced or added. */
    VolumeLayers with(SnapshotRecord snapshot) {
        int found = Arrays.binarySearch(snapshots, snapshot.snapshotId());
        return new VolumeLayers(
                volume,
                layers,
                parents,
                active,
                LongColumns.put(snapshots, found, snapshot.snapshotId()),
                LongColumns.put(holders, found, snapshot.layer().value()));
    }

    /** With a layer replaced or added. */
    VolumeLayers with(LayerRecord changed) {
        int found = Arrays.binarySearch(layers, changed.layer().value());
        return new VolumeLayers(
                volume,
                LongColumns.put(layers, found, changed.layer().value()),
                LongColumns.put(parents, found, parentOf(changed)),
                activeOf(Stream.concat(activeBut(changed.layer()), Stream.of(changed))),
                snapshots,
                holders);
    }

    /** Without one of its layers. */
    VolumeLayers without(LayerId layer) {
        int at = Arrays.binarySearch(layers, layer.value());
        return new VolumeLayers(
                volume,
                LongColumns.remove(layers, at),
                LongColumns.remove(parents, at),
                activeOf(activeBut(layer)),
                snapshots,
                holders);
    }

    private Stream<LayerRecord> activeBut(LayerId layer) {
        return active.values().stream().filter(other -> !other.layer().equals(layer));
    }

    // ---- For the indexes of a group; each ascending, and not to be changed ----

    long[] ids() {
        return layers;
    }

    /** Layers of other volumes that these rest on. */
    long[] foreignParents() {
        return LongColumns.minus(
                LongColumns.minus(LongColumns.sorted(parents), layers), new long[] {NO_PARENT});
    }

    /** Snapshots that are not found by the layer of their number, since that was merged away. */
    long[] movedSnapshots() {
        return LongColumns.minus(snapshots, layers);
    }

    /** Layers that nobody can ask for, or with which something is under way. */
    long[] unsettled() {
        LongStream unwanted =
                Arrays.stream(LongColumns.minus(layers, LongColumns.sorted(holders)))
                        .filter(layer -> !active.containsKey(new LayerId(layer)));
        LongStream busy =
                active.values().stream()
                        .filter(layer -> layer.work().isPresent())
                        .mapToLong(layer -> layer.layer().value());
        return LongStream.concat(unwanted, busy).sorted().toArray();
    }
}
