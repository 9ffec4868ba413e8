package io.mirach.server.store.segment;

import io.mirach.server.store.format.LoggedStripe;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Counts the blocks that lie in each segment of the Raft log, as far as it is noticed where they
 * lay before: so that segments which are without blocks are found without a look at all. Only a
 * hint. Thread-safe.
 */
final class LiveBlocks {
    // Of a segment that was there before this process, from which only losses are counted.
    private static final int NEARLY_ALL = 1800;

    private static final int MIN_CAPACITY = 16;
    // A count whose place is given up at the next sweep.
    private static final int FORGOTTEN = Integer.MIN_VALUE;

    // Ascending. A TiB has 131,072 segments, so a map's 72 bytes for each would be too many.
    private long[] segments = new long[MIN_CAPACITY];
    private int[] counts = new int[MIN_CAPACITY];
    private int size;

    /** A stripe's record took the place of another, which is null if it is not known. */
    synchronized void changed(byte[] before, byte[] now) {
        if (before != null) {
            LoggedStripe.forEachRun(before, (segment, blocks) -> add(segment, -blocks));
        }
        LoggedStripe.forEachRun(now, this::add);
    }

    private void add(long segment, int blocks) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        if (at < 0) {
            at = insert(segment);
        }
        counts[at] = counts[at] == FORGOTTEN ? blocks : counts[at] + blocks;
    }

    /** A new segment comes last. Only one from before this process moves others, and that once. */
    private int insert(long segment) {
        if (size == segments.length) {
            sweep();
        }
        int at = -1 - Arrays.binarySearch(segments, 0, size, segment);
        System.arraycopy(segments, at, segments, at + 1, size - at);
        System.arraycopy(counts, at, counts, at + 1, size - at);
        size++;
        segments[at] = segment;
        counts[at] = 0;
        return at;
    }

    /** Drops what is forgotten, and leaves space for a quarter more. */
    private void sweep() {
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (counts[i] != FORGOTTEN) {
                segments[kept] = segments[i];
                counts[kept++] = counts[i];
            }
        }
        size = kept;
        segments = Arrays.copyOf(segments, size + size / 4 + MIN_CAPACITY);
        counts = Arrays.copyOf(counts, segments.length);
    }

    /** What it takes of the heap. */
    synchronized long bytes() {
        return (long) segments.length * (Long.BYTES + Integer.BYTES);
    }

    /** The segments that seem to be without blocks, ascending. */
    synchronized List<Long> emptied() {
        List<Long> emptied = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            if (counts[i] != FORGOTTEN && (counts[i] == 0 || counts[i] <= -NEARLY_ALL)) {
                emptied.add(segments[i]);
            }
        }
        return emptied;
    }

    /** The segment is no more, or was found to have blocks. */
    synchronized void forget(long segment) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        if (at >= 0) {
            counts[at] = FORGOTTEN;
        }
    }
}
