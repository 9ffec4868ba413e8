package io.mirach.server.store.segment;

import java.util.Arrays;

/**
 * Counts the blocks that lie in each segment, so that the emptiest are found without a look at all.
 * No segment goes by its count alone, and none against it. Thread-safe.
 */
public final class LiveBlocks {
    private static final int MIN_CAPACITY = 16;
    // A count whose place is given up at the next sweep.
    private static final int FORGOTTEN = Integer.MIN_VALUE;

    // Commits wait while so many are copied.
    private static final int VISITED_AT_ONCE = 4096;

    /** Takes segments in ascending order. */
    interface Visitor {
        /**
         * @param file see {@link ClosedFile}
         */
        void visit(long segment, int blocks, int file);
    }

    // Ascending. A TiB has 131,072 segments, so a map's 72 bytes for each would be too many.
    private long[] segments = new long[MIN_CAPACITY];
    private int[] counts = new int[MIN_CAPACITY];
    private int[] files = new int[MIN_CAPACITY];
    private int size;
    private long total;
    private volatile boolean doubted = true;

    /** A segment gains blocks, or loses some. It is known from now on. */
    synchronized void add(long segment, int blocks) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        if (at < 0) {
            at = insert(segment);
        }
        counts[at] = counts[at] == FORGOTTEN ? blocks : counts[at] + blocks;
        total += blocks;
    }

    private int insert(long segment) {
        if (size == segments.length) {
            sweep();
        }
        int at = -1 - Arrays.binarySearch(segments, 0, size, segment);
        System.arraycopy(segments, at, segments, at + 1, size - at);
        System.arraycopy(counts, at, counts, at + 1, size - at);
        System.arraycopy(files, at, files, at + 1, size - at);
        size++;
        segments[at] = segment;
        counts[at] = 0;
        files[at] = ClosedFile.UNKNOWN;
        return at;
    }

    /** Drops what is forgotten, and leaves space for a quarter more. */
    private void sweep() {
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (counts[i] != FORGOTTEN) {
                segments[kept] = segments[i];
                files[kept] = files[i];
                counts[kept++] = counts[i];
            }
        }
        size = kept;
        segments = Arrays.copyOf(segments, size + size / 4 + MIN_CAPACITY);
        counts = Arrays.copyOf(counts, segments.length);
        files = Arrays.copyOf(files, segments.length);
    }

    /** The counts are wrong: a scan of the records has failed, or contradicts them. */
    void doubt() {
        doubted = true;
    }

    /** Whether they have to be counted anew, as at first. */
    boolean isDoubted() {
        return doubted;
    }

    /** Begins a new count: all are 0. */
    synchronized void reset() {
        Arrays.setAll(counts, i -> counts[i] == FORGOTTEN ? FORGOTTEN : 0);
        total = 0;
        doubted = false;
    }

    /** Of all segments. */
    synchronized long total() {
        return total;
    }

    synchronized int count(long segment) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        return at < 0 ? 0 : Math.max(0, counts[at]);
    }

    /** Remembers a segment's {@link ClosedFile}. */
    synchronized void closed(long segment, int file) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        if (at >= 0 && counts[at] != FORGOTTEN) {
            files[at] = file;
        }
    }

    /** The visitor runs without the lock, so it may block. */
    void forEach(Visitor visitor) {
        for (Page page = pageFrom(0);
                page.segments.length > 0;
                page = pageFrom(page.segments[page.segments.length - 1] + 1)) {
            for (int i = 0; i < page.segments.length; i++) {
                if (page.counts[i] != FORGOTTEN) {
                    visitor.visit(page.segments[i], Math.max(0, page.counts[i]), page.files[i]);
                }
            }
        }
    }

    private synchronized Page pageFrom(long segment) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        int from = at < 0 ? -1 - at : at;
        return new Page(this, from, Math.min(size, from + VISITED_AT_ONCE));
    }

    private static final class Page {
        final long[] segments;
        final int[] counts;
        final int[] files;

        Page(LiveBlocks all, int from, int to) {
            segments = Arrays.copyOfRange(all.segments, from, to);
            counts = Arrays.copyOfRange(all.counts, from, to);
            files = Arrays.copyOfRange(all.files, from, to);
        }
    }

    /** What it takes of the heap. */
    synchronized long bytes() {
        return (long) segments.length * (Long.BYTES + 2 * Integer.BYTES);
    }

    /** The segment is no more. */
    synchronized void forget(long segment) {
        int at = Arrays.binarySearch(segments, 0, size, segment);
        if (at >= 0 && counts[at] != FORGOTTEN) {
            total -= counts[at];
            counts[at] = FORGOTTEN;
            files[at] = ClosedFile.UNKNOWN;
        }
    }
}
