package io.mirach.server.store.segment;

import io.mirach.model.Block;
import java.util.concurrent.TimeUnit;

/**
 * Size and age of a segment that no longer changes, packed into an int: a large disk has a million
 * of them. The age wraps after two years, which only affects the order of cleaning.
 */
final class ClosedFile {
    static final int UNKNOWN = 0;

    private static final int SIZE_BITS = 12;
    private static final int MAX_BLOCKS = (1 << SIZE_BITS) - 1;

    private ClosedFile() {}

    static int of(long bytes, long writtenMillis) {
        return minute(writtenMillis) | (int) Math.max(1, Math.min(MAX_BLOCKS, bytes / Block.BYTES));
    }

    static int blocks(int file) {
        return file & MAX_BLOCKS;
    }

    static int ageMinutes(int file, long nowMillis) {
        return (minute(nowMillis) - (file & ~MAX_BLOCKS)) >>> SIZE_BITS;
    }

    private static int minute(long millis) {
        return (int) TimeUnit.MILLISECONDS.toMinutes(millis) << SIZE_BITS;
    }
}
