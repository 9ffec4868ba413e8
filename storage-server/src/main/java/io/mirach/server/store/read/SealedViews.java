package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Remembers which layer has each block of an extent, of all layers below a head together: so a read
 * through a hundred layers looks up two records and not a hundred. Sealed layers change only by
 * merging; whoever changes what they hold says so around the commit. Thread-safe.
 *
 * <p>A view is used only by who asked for a {@link #token} before he took his RocksDB snapshot, and
 * only if the view is not younger than the token: else it may say where a block is by now, and not
 * where it was. It is also used only for the very layers that it was made of: a flatten changes
 * what lies below a layer, and a slow reader may come with the former chain at any time.
 */
public final class SealedViews {
    /** A token with which nothing is found or kept: something is being changed. */
    private static final long NONE = -1;

    /**
     * Where the blocks of an extent are.
     *
     * @param layers those that have any that can be seen
     * @param indexes by block, one more than the index of its layer; 0 for a hole
     */
    record View(long[] layers, short[] indexes) {
        /** The layer that has a block, or 0. */
        long layer(int blockInExtent) {
            int index = indexes[blockInExtent];
            return index == 0 ? 0 : layers[index - 1];
        }
    }

    private record Key(long extent, LayerId top) {}

    private record Kept(View view, List<LayerId> chain, long token) {
        /** The first layers may differ: clones of one snapshot share their views. */
        @SuppressWarnings("ReferenceEquality") // Only a short cut.
        boolean isBelow(List<LayerId> other) {
            if (chain == other) {
                return true;
            }
            boolean same = chain.size() == other.size();
            for (int i = 1; same && i < chain.size(); i++) {
                same = chain.get(i).value() == other.get(i).value();
            }
            return same;
        }
    }

    private final IntSupplier capacity;
    // Guarded by this, as all below; the one that was used longest ago first.
    private final Map<Key, Kept> views = new LinkedHashMap<>(16, 0.75f, true);
    private long changes;
    private boolean changing;

    /**
     * @param capacity views kept; each takes about 2 KiB with 4 MiB extents
     */
    public SealedViews(IntSupplier capacity) {
        this.capacity = capacity;
    }

    /** To be asked for before the state is looked at. */
    synchronized long token() {
        return changing ? NONE : changes;
    }

    /**
     * What is known of an extent.
     *
     * @param chain newest first; the view is of all its layers but the first
     */
    synchronized Optional<View> find(List<LayerId> chain, long extent, long token) {
        Kept kept = views.get(new Key(extent, chain.get(1)));
        return kept == null || kept.token() > token || !kept.isBelow(chain)
                ? Optional.empty()
                : Optional.of(kept.view());
    }

    /** Keeps what was found in a state that was taken after the token, unless it changed since. */
    synchronized void keep(List<LayerId> chain, long extent, long token, View view) {
        if (changing || token != changes) {
            return;
        }
        views.put(new Key(extent, chain.get(1)), new Kept(view, chain, token));
        while (views.size() > capacity.getAsInt()) {
            views.remove(views.keySet().iterator().next());
        }
    }

    /** These extents of sealed layers are about to be changed by a commit. */
    public synchronized void begin(Collection<Long> extents) {
        changing = true;
        views.keySet().removeIf(key -> extents.contains(key.extent()));
    }

    /** Layers are about to be deleted by a commit. */
    public synchronized void beginAll() {
        changing = true;
        views.clear();
    }

    /** The commit is done. */
    public synchronized void end() {
        changing = false;
        changes++;
    }
}
