package io.mirach.server.probation;

import java.util.stream.LongStream;

/** Compares a node or disk with its peers. */
public final class Peers {
    private static final long SLOW_TIMES = 5;
    private static final long BUSY_TIMES = 2;
    private static final double LIGHT_BYTES_PER_SECOND = 2 << 20;
    private static final double MAX_LOAD_FACTOR = 10;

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
     * By what factor a node's or disk's own load may lengthen its times. Probes queue behind
     * guests, and probation must not follow a hot group from node to node. But a slow leader moves
     * more than its peers too, so the excuse grows with the rate.
     */
    public static double loadFactor(long bytesPerSecond, LongStream ofPeers) {
        return bytesPerSecond < BUSY_TIMES * upperMedian(ofPeers)
                ? 1
                : Math.max(1, Math.min(MAX_LOAD_FACTOR, bytesPerSecond / LIGHT_BYTES_PER_SECOND));
    }
}
