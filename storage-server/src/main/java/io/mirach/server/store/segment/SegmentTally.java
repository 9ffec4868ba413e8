package io.mirach.server.store.segment;

import org.jspecify.annotations.NullMarked;

/**
 * A positive number for each of some segments. A scan asks it for each place, 250 million times for
 * a TiB, so it has no objects, and a key lies beside its number. Confined to one thread.
 */
@NullMarked
final class SegmentTally {
    // 2^64 divided by the golden ratio: it spreads neighbours evenly.
    private static final long SPREAD = 0x9E37_79B9_7F4A_7C15L;

    interface Visitor {
        void visit(long segment, int number);
    }

    // Pairs of a segment and its number, which is 0 in a free pair. At most half are used.
    private long[] pairs = new long[32];
    private int size;

    void add(long segment, int positive) {
        int at = find(segment);
        boolean isNew = pairs[at + 1] == 0;
        pairs[at] = segment;
        pairs[at + 1] += positive;
        if (isNew && ++size > pairs.length / 4) {
            long[] old = pairs;
            pairs = new long[2 * old.length];
            size = 0;
            forEach(old, this::add);
        }
    }

    boolean has(long segment) {
        return pairs[find(segment) + 1] != 0;
    }

    private int find(long segment) {
        int mask = pairs.length - 2;
        int at = (int) ((segment * SPREAD) >>> Integer.SIZE) & mask;
        while (pairs[at + 1] != 0 && pairs[at] != segment) {
            at = (at + 2) & mask;
        }
        return at;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void forEach(Visitor visitor) {
        forEach(pairs, visitor);
    }

    private static void forEach(long[] pairs, Visitor visitor) {
        for (int at = 0; at < pairs.length; at += 2) {
            if (pairs[at + 1] != 0) {
                visitor.visit(pairs[at], (int) pairs[at + 1]);
            }
        }
    }
}
