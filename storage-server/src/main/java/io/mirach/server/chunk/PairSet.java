package io.mirach.server.chunk;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * A sorted set of pairs of ids: an index from a key to its values. Immutable; a change copies one
 * page and the list of pages. A pair takes 16 bytes. The persistent collections of libraries take
 * several times that, in objects, and a group may have half a million layers.
 */
final class PairSet {
    static final PairSet EMPTY = new PairSet(new long[0][]);

    private static final int MAX_PAGE_LONGS = 2 * 512;

    interface Visitor {
        void visit(long key, long value);
    }

    // Keys and values in turn. No page is empty.
    private final long[][] pages;

    private PairSet(long[][] pages) {
        this.pages = pages;
    }

    /** In ascending order. */
    long[] valuesOf(long key) {
        LongStream.Builder values = LongStream.builder();
        for (int p = pageOf(key, Long.MIN_VALUE); p < pages.length; p++) {
            long[] page = pages[p];
            for (int at = placeIn(page, key, Long.MIN_VALUE); at < page.length; at += 2) {
                if (page[at] != key) {
                    return values.build().toArray();
                }
                values.add(page[at + 1]);
            }
        }
        return values.build().toArray();
    }

    /** In ascending order. */
    void forEach(Visitor visitor) {
        for (long[] page : pages) {
            for (int at = 0; at < page.length; at += 2) {
                visitor.visit(page[at], page[at + 1]);
            }
        }
    }

    PairSet plus(long key, long value) {
        if (pages.length == 0) {
            return new PairSet(new long[][] {{key, value}});
        }
        int p = pageOf(key, value);
        long[] page = pages[p];
        int at = placeIn(page, key, value);
        if (at < page.length && compare(page, at, key, value) == 0) {
            return this;
        }
        long[] more = Arrays.copyOf(page, page.length + 2);
        System.arraycopy(page, at, more, at + 2, page.length - at);
        more[at] = key;
        more[at + 1] = value;
        int half = MAX_PAGE_LONGS / 2;
        return more.length <= MAX_PAGE_LONGS
                ? replaced(p, 1, more)
                : replaced(
                        p,
                        1,
                        Arrays.copyOf(more, half),
                        Arrays.copyOfRange(more, half, more.length));
    }

    PairSet minus(long key, long value) {
        if (pages.length == 0) {
            return this;
        }
        int p = pageOf(key, value);
        long[] page = pages[p];
        int at = placeIn(page, key, value);
        if (at == page.length || compare(page, at, key, value) != 0) {
            return this;
        }
        // Schedules thin out old snapshots: without this, each would end on a page of its own.
        boolean joins = p > 0 && page.length + pages[p - 1].length <= MAX_PAGE_LONGS / 2;
        long[] before = joins ? pages[p - 1] : new long[0];
        long[] fewer = Arrays.copyOf(before, before.length + page.length - 2);
        System.arraycopy(page, 0, fewer, before.length, at);
        System.arraycopy(page, at + 2, fewer, before.length + at, page.length - 2 - at);
        if (joins) {
            return replaced(p - 1, 2, fewer);
        }
        return fewer.length == 0 ? replaced(p, 1) : replaced(p, 1, fewer);
    }

    private PairSet replaced(int first, int count, long[]... by) {
        long[][] next = Arrays.copyOf(pages, pages.length - count + by.length);
        System.arraycopy(by, 0, next, first, by.length);
        System.arraycopy(
                pages, first + count, next, first + by.length, pages.length - first - count);
        return new PairSet(next);
    }

    /** The last page that does not begin behind the pair, or the first one. */
    private int pageOf(long key, long value) {
        int low = 0;
        int high = pages.length - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (compare(pages[middle], 0, key, value) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Where the first pair begins that is not before this one. */
    private static int placeIn(long[] page, long key, long value) {
        int low = 0;
        int high = page.length / 2;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(page, 2 * middle, key, value) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return 2 * low;
    }

    private static int compare(long[] page, int at, long key, long value) {
        return page[at] != key ? Long.compare(page[at], key) : Long.compare(page[at + 1], value);
    }
}
