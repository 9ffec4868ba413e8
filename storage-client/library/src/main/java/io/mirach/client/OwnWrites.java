package io.mirach.client;

import io.mirach.client.routing.ExtentMapper.Part;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a replica must have applied to answer a read of one attachment: the newest index of its own
 * writes there. Pieces of 64 KiB share 64 <b>cells</b> in each slot, so a read may ask for more
 * than it needs. Thread-safe; locks are held for a few instructions.
 */
@NullMarked
final class OwnWrites {
    /** No index will do, since replicas may differ in whether they show that write. */
    static final long UNDER_WAY = -1;

    private static final int PIECE_SHIFT = 16;
    private static final int CELLS = Long.SIZE;

    /** Guarded by itself. */
    private static final class OfSlot {
        final int[] underWay = new int[CELLS];
        // By group, since the answers of a slot's former and present one may come in any order.
        final Map<PlacementGroupId, long[]> acknowledged = new HashMap<>(2);
    }

    // Null until a slot is written.
    private final AtomicReferenceArray<@Nullable OfSlot> slots =
            new AtomicReferenceArray<>(Slot.COUNT);

    /** Before a write or zeroing is sent. One whose outcome stays unknown never ends. */
    void begin(Part part) {
        count(part, 1);
    }

    /** It had no effect. */
    void refused(Part part) {
        count(part, -1);
    }

    /** Before its caller is told. */
    void acknowledged(Part part, PlacementGroupId group, long index) {
        OfSlot slot = written(part);
        synchronized (slot) {
            long[] indexes = slot.acknowledged.computeIfAbsent(group, first -> new long[CELLS]);
            for (long cells = cellsOf(part); cells != 0; cells &= cells - 1) {
                int cell = Long.numberOfTrailingZeros(cells);
                indexes[cell] = Math.max(indexes[cell], index);
                slot.underWay[cell]--;
            }
        }
    }

    /** The entry that a replica of that group needs; 0 for none, or {@link #UNDER_WAY}. */
    long indexFor(Part part, PlacementGroupId group) {
        OfSlot slot = slots.get(part.slot().index());
        if (slot == null) {
            return 0;
        }
        long index = 0;
        synchronized (slot) {
            long[] indexes = slot.acknowledged.get(group);
            for (long cells = cellsOf(part); cells != 0; cells &= cells - 1) {
                int cell = Long.numberOfTrailingZeros(cells);
                if (slot.underWay[cell] > 0) {
                    return UNDER_WAY;
                }
                index = indexes == null ? 0 : Math.max(index, indexes[cell]);
            }
        }
        return index;
    }

    private void count(Part part, int writes) {
        OfSlot slot = written(part);
        synchronized (slot) {
            for (long cells = cellsOf(part); cells != 0; cells &= cells - 1) {
                slot.underWay[Long.numberOfTrailingZeros(cells)] += writes;
            }
        }
    }

    private OfSlot written(Part part) {
        int index = part.slot().index();
        if (slots.get(index) == null) {
            slots.compareAndSet(index, null, new OfSlot());
        }
        return Objects.requireNonNull(slots.get(index));
    }

    /** One bit for each. The pieces of an extent have consecutive cells, from a scattered start. */
    private static long cellsOf(Part part) {
        long first = part.offsetBytes() >>> PIECE_SHIFT;
        long count = ((part.endBytes() - 1) >>> PIECE_SHIFT) - first + 1;
        long start = (part.extentIndex() * 0x9E3779B97F4A7C15L) >>> 58;
        return count >= CELLS ? -1 : Long.rotateLeft((1L << count) - 1, (int) (start + first));
    }
}
