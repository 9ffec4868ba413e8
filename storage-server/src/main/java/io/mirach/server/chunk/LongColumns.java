package io.mirach.server.chunk;

import java.util.Arrays;

/** Changed copies of arrays of numbers. */
final class LongColumns {
    private LongColumns() {}

    /**
     * With a value replaced or inserted.
     *
     * @param found what {@link Arrays#binarySearch(long[], long)} said of the row's key
     */
    static long[] put(long[] column, int found, long value) {
        int at = found < 0 ? -found - 1 : found;
        long[] next = Arrays.copyOf(column, found < 0 ? column.length + 1 : column.length);
        if (found < 0) {
            System.arraycopy(column, at, next, at + 1, column.length - at);
        }
        next[at] = value;
        return next;
    }

    static long[] remove(long[] column, int at) {
        long[] next = Arrays.copyOf(column, column.length - 1);
        System.arraycopy(column, at + 1, next, at, next.length - at);
        return next;
    }

    static long[] sorted(long[] column) {
        long[] next = column.clone();
        Arrays.sort(next);
        return next;
    }

    /** Those of {@code some} that {@code others} lacks. All three ascend. */
    static long[] minus(long[] some, long[] others) {
        long[] left = new long[some.length];
        int count = 0;
        int at = 0;
        for (long value : some) {
            while (at < others.length && others[at] < value) {
                at++;
            }
            if (at == others.length || others[at] != value) {
                left[count++] = value;
            }
        }
        return Arrays.copyOf(left, count);
    }
}
