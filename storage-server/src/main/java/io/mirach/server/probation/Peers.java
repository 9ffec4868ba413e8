package io.mirach.server.probation;

import java.util.stream.LongStream;

/** Compares a node or disk with its peers. */
public final class Peers {
    private static final long SLOW_TIMES = 5;
    private static final long BUSY_TIMES = 2;
    private static final long BUSY_BYTES_PER_SECOND = 1 << 20;

    private Peers() {}

    /** The lower median of some times; 0 if there are none. */
    public static long usual(LongStream times) {
        long[] sorted = times.sorted().toArray();
        return sorted.length == 0 ? 0 : sorted[(sorted.length - 1) / 2];
    }

    /** For measures that vary much by chance; 0 if there are none. */
    public static long upperMedian(LongStream values) {
        long[] sorted = values.sorted().toArray();
        return sorted.length == 0 ? 0 : sorted[sorted.length / 2];
    }

    /** Whether a time is long in itself, and much longer than the peers' usual one. */
    public static boolean isSlow(long time, long usual, long least) {
        return time >= Math.max(least, SLOW_TIMES * usual);
    }

    /**
     * Probes queue behind guests. If that counted, probation would follow a hot group from node to
     * node.
     */
    public static boolean isBusy(long bytesPerSecond, LongStream ofPeers) {
        return bytesPerSecond >= Math.max(BUSY_BYTES_PER_SECOND, BUSY_TIMES * upperMedian(ofPeers));
    }
}
