package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.LayerRecord;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    VolumeLayers(VolumeId volume, Collection<LayerRecord> records, Map<Long, LayerId> named) {
        List<LayerRecord> sorted =
                records.stream().sorted(Comparator.comparing(LayerRecord::layer)).toList();
        this.volume = volume;
        this.layers = sorted.stream().mapToLong(layer -> layer.layer().value()).toArray();
        this.parents =
                sorted.stream()
                        .mapToLong(layer -> layer.parent().map(LayerId::value).orElse(NO_PARENT))
                        .toArray();
        this.active =
                sorted.stream()
                        .filter(layer -> !layer.sealed() || layer.work().isPresent())
                        .collect(Collectors.toUnmodifiableMap(LayerRecord::layer, layer -> layer));
        this.snapshots = named.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
        this.holders = Arrays.stream(snapshots).map(id -> named.get(id).value()).toArray();
    }

    static VolumeLayers none(VolumeId volume) {
        return new VolumeLayers(volume, List.of(), Map.of());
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
                        true);
    }

    /** Those of this volume that rest on a layer. */
    LongStream childrenOf(LayerId layer) {
        return where(parents, layer, layers);
    }

    Optional<LayerId> holderOf(long snapshot) {
        int at = Arrays.binarySearch(snapshots, snapshot);
        return at < 0 ? Optional.empty() : Optional.of(new LayerId(holders[at]));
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
        return new VolumeLayers(volume, all().toList(), named);
    }

    /** With a layer replaced or added. */
    VolumeLayers with(LayerRecord changed) {
        return new VolumeLayers(
                volume,
                Stream.concat(but(changed.layer()), Stream.of(changed)).toList(),
                snapshots());
    }

    VolumeLayers without(LayerId layer) {
        return new VolumeLayers(volume, but(layer).toList(), snapshots());
    }

    private Stream<LayerRecord> but(LayerId layer) {
        return all().filter(other -> !other.layer().equals(layer));
    }

    // ---- What the indexes of a group have of this volume; each ascending, and not to be changed
    // ----

    long[] ids() {
        return layers;
    }

    /** Layers of other volumes that these rest on. */
    long[] foreignParents() {
        return Arrays.stream(parents)
                .filter(parent -> parent != NO_PARENT && !has(parent))
                .sorted()
                .toArray();
    }

    /** Snapshots that are not found by the layer of their number, since that was merged away. */
    long[] movedSnapshots() {
        return Arrays.stream(snapshots).filter(id -> !has(id)).toArray();
    }

    /** Layers that nobody can ask for, or with which something is under way. */
    long[] unsettled() {
        long[] named = Arrays.stream(holders).sorted().toArray();
        return all().filter(
                        layer ->
                                layer.work().isPresent()
                                        || (layer.sealed()
                                                && Arrays.binarySearch(named, layer.layer().value())
                                                        < 0))
                .mapToLong(layer -> layer.layer().value())
                .toArray();
    }

    private boolean has(long layer) {
        return Arrays.binarySearch(layers, layer) >= 0;
    }
}
