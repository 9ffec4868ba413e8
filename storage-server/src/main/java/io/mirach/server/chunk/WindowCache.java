package io.mirach.server.chunk;

import io.mirach.model.Epoch;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.format.WriteWindow;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * The windows that apply works on, as of the entry under way. Confined to the apply thread, except
 * {@link #isKnownToReach}.
 */
final class WindowCache {
    private record WindowKey(VolumeId volume, Epoch epoch, Slot slot) {
        static WindowKey of(WriteIdentity identity) {
            return new WindowKey(identity.volume(), identity.epoch(), identity.slot());
        }
    }

    private final ChunkStore store;
    private final IntSupplier capacity;
    private final Map<WindowKey, WriteWindow> windows = new LinkedHashMap<>(16, 0.75f, true);
    // Of those windows that were written to.
    private final Map<WindowKey, Long> bases = new ConcurrentHashMap<>();
    private final Set<WindowKey> changed = new LinkedHashSet<>();

    /**
     * @param capacity windows kept between entries; each takes about 700 bytes
     */
    WindowCache(ChunkStore store, IntSupplier capacity) {
        this.store = store;
        this.capacity = capacity;
    }

    WriteWindow.Seen check(WriteIdentity identity) {
        return get(WindowKey.of(identity)).check(identity.sequence());
    }

    /** Notes that the write took effect. */
    void record(WriteIdentity identity) {
        WindowKey key = WindowKey.of(identity);
        get(key).record(identity);
        changed.add(key);
    }

    /** Replaces a window by that of the slot's former group. */
    void put(SlotCommand.Window moved) {
        WindowKey key = new WindowKey(moved.volume(), moved.epoch(), moved.slot());
        windows.put(key, moved.writes());
        changed.add(key);
    }

    static boolean isSameWindow(WriteIdentity one, WriteIdentity other) {
        return WindowKey.of(one).equals(WindowKey.of(other));
    }

    /**
     * Whether memory shows that a write is not below its window, as of the last {@link #flushTo}.
     * For any thread.
     */
    boolean isKnownToReach(WriteIdentity identity) {
        Long base = bases.get(WindowKey.of(identity));
        return base != null && identity.sequence() >= base;
    }

    /** The volume's windows of other epochs than these are being deleted from the store. */
    void forgetExcept(VolumeId volume, Collection<Epoch> kept) {
        windows.keySet()
                .removeIf(key -> key.volume().equals(volume) && !kept.contains(key.epoch()));
        bases.keySet().removeIf(key -> key.volume().equals(volume) && !kept.contains(key.epoch()));
        changed.removeIf(key -> key.volume().equals(volume) && !kept.contains(key.epoch()));
    }

    /** Ends an entry: its changes go into the batch. */
    void flushTo(ChunkBatch batch) {
        for (WindowKey key : changed) {
            WriteWindow window = windows.get(key);
            batch.putWindow(key.volume(), key.epoch(), key.slot(), window);
            bases.put(key, window.base());
        }
        changed.clear();
        Iterator<WindowKey> eldest = windows.keySet().iterator();
        while (windows.size() > capacity.getAsInt()) {
            bases.remove(eldest.next());
            eldest.remove();
        }
    }

    private WriteWindow get(WindowKey key) {
        WriteWindow window = windows.get(key);
        if (window == null) {
            window =
                    store.window(key.volume(), key.epoch(), key.slot()).orElseGet(WriteWindow::new);
            windows.put(key, window);
        }
        return window;
    }
}
