package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.format.ExtentRecord;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;

/**
 * The extent records that apply works on, as of the entry under way. A record of an extent that was
 * never written is kept too: that is the common case of a first write. Confined to the apply
 * thread.
 */
final class ExtentCache {
    // A BelowHead takes 4 KiB with 4 MiB extents.
    private static final int RECORDS_PER_BELOW = 16;

    private record ExtentKey(LayerId layer, long extent) {}

    private final ChunkStore store;
    private final IntSupplier capacity;
    private final Map<ExtentKey, ExtentRecord> records = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<ExtentKey, BelowHead> below = new LinkedHashMap<>(16, 0.75f, true);
    private final Set<ExtentKey> changed = new LinkedHashSet<>();

    /**
     * @param capacity records kept between entries; each takes up to 400 bytes with 4 MiB extents
     */
    ExtentCache(ChunkStore store, IntSupplier capacity) {
        this.store = store;
        this.capacity = capacity;
    }

    /** The record, which the caller may change if it calls {@link #changed} too. */
    ExtentRecord get(LayerId layer, long extent, int blocksPerExtent) {
        ExtentKey key = new ExtentKey(layer, extent);
        ExtentRecord record = records.get(key);
        if (record == null) {
            record =
                    store.extent(layer, extent, blocksPerExtent)
                            .orElseGet(() -> ExtentRecord.empty(blocksPerExtent));
            records.put(key, record);
        }
        return record;
    }

    /**
     * For each block of an extent, the layer below the head whose value shows; empty for a hole.
     * Good until one of these layers changes.
     */
    IntFunction<Optional<LayerId>> belowHead(VolumeState volume, long extent) {
        if (volume.chain().size() <= 1) {
            return bit -> Optional.empty();
        }
        int blocksPerExtent = volume.volume().blocksPerExtent();
        ExtentKey key = new ExtentKey(volume.volume().head(), extent);
        BelowHead known = below.get(key);
        if (known == null || !known.isOf(volume.chain())) {
            known =
                    new BelowHead(
                            volume.chain(),
                            blocksPerExtent,
                            layer -> get(layer, extent, blocksPerExtent));
            below.put(key, known);
            while (below.size() > capacity.getAsInt() / RECORDS_PER_BELOW) {
                below.remove(below.keySet().iterator().next());
            }
        }
        return known::layerOf;
    }

    /** The record of any layer has changed. */
    void changed(LayerId layer, long extent) {
        below.keySet().removeIf(key -> key.extent() == extent);
        changedHead(layer, extent);
    }

    /** The same for a head, which lies below no other layer. */
    void changedHead(LayerId layer, long extent) {
        changed.add(new ExtentKey(layer, extent));
    }

    /**
     * Extents of which any of the layers may have a record as of the entry under way, in order and
     * without a gap; none only if there are no more.
     *
     * @param from the first that may be among them
     * @param max how many to look for in each layer
     */
    List<Long> extents(Collection<LayerId> layers, long from, int max) {
        TreeSet<Long> extents = new TreeSet<>();
        long end = Long.MAX_VALUE;
        for (LayerId layer : layers) {
            List<Long> stored = store.extents(layer, from, max);
            extents.addAll(stored);
            if (stored.size() == max) {
                // Behind its last one this layer may have more.
                end = Math.min(end, stored.get(max - 1) + 1);
            }
        }
        for (ExtentKey key : changed) {
            if (key.extent() >= from && layers.contains(key.layer())) {
                extents.add(key.extent());
            }
        }
        return List.copyOf(extents.headSet(end));
    }

    /** Whether the entry under way has changed any extent of these layers. */
    boolean hasChanged(Collection<LayerId> layers) {
        return changed.stream().anyMatch(key -> layers.contains(key.layer()));
    }

    /** The layer is being deleted, with the extent records that the store has of it. */
    void forget(LayerId layer) {
        below.values().removeIf(known -> known.has(layer));
        records.keySet().removeIf(key -> key.layer().equals(layer));
        changed.removeIf(key -> key.layer().equals(layer));
    }

    /** Ends an entry: its changes go into the batch. */
    void flushTo(ChunkBatch batch) {
        for (ExtentKey key : changed) {
            batch.putExtent(key.layer(), key.extent(), records.get(key));
        }
        changed.clear();
        Iterator<ExtentKey> eldest = records.keySet().iterator();
        while (records.size() > capacity.getAsInt()) {
            eldest.next();
            eldest.remove();
        }
    }
}
