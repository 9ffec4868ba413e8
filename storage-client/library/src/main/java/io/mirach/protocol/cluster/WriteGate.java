package io.mirach.protocol.cluster;

import java.util.List;
import java.util.stream.IntStream;

/**
 * What a disk's free space means for new writes to its placement groups: they pass, are slowed by
 * some degree, wait, or are refused. There is one instance of each, so {@code ==} compares them.
 */
public final class WriteGate {
    private static final int WAITING = 253;
    // What a group may write at half the pressure.
    private static final long MIDDLE_BYTES_PER_SECOND = 8 << 20;
    private static final List<WriteGate> BY_DEGREE =
            IntStream.rangeClosed(0, WAITING + 2).mapToObj(WriteGate::new).toList();

    public static final WriteGate OPEN = BY_DEGREE.get(0);

    /** Space is being freed: writes get BACK_PRESSURED, and clients retry them. */
    public static final WriteGate WAIT = BY_DEGREE.get(WAITING);

    /** What a follower says instead of FULL if merges of layers fit into its reserve. */
    public static final WriteGate MERGES_ONLY = BY_DEGREE.get(WAITING + 1);

    /** Too little can be freed: writes get NO_SPACE. */
    public static final WriteGate FULL = BY_DEGREE.get(WAITING + 2);

    private final int degree;

    private WriteGate(int degree) {
        this.degree = degree;
    }

    /** A gate that admits writes: OPEN up to a pressure of 0, and the slowest from 1 on. */
    public static WriteGate slowedBy(double pressure) {
        return BY_DEGREE.get((int) Math.max(0, Math.min(WAITING - 1, pressure * WAITING)));
    }

    /** See {@link LeaseClaimsCodec}. */
    static WriteGate ofCode(int code) {
        return BY_DEGREE.get(-code & 0xFF);
    }

    int code() {
        return -degree & 0xFF;
    }

    public boolean admitsWrites() {
        return degree < WAITING;
    }

    /** Whether writes get NO_SPACE. */
    public boolean isFull() {
        return degree > WAITING;
    }

    /** Whether writes are admitted, at a limited rate. */
    public boolean isSlowed() {
        return degree > 0 && admitsWrites();
    }

    /** From 0 for OPEN to 1 from WAIT on. */
    public double pressure() {
        return Math.min(1, (double) degree / WAITING);
    }

    /**
     * What each group may write while this {@link #isSlowed}, else 0. The delay per byte grows
     * without bound, as in the write throttle of OpenZFS, so any cleaner can keep up at some
     * degree.
     */
    public long bytesPerSecond() {
        return isSlowed() ? MIDDLE_BYTES_PER_SECOND * (WAITING - degree) / degree : 0;
    }

    public WriteGate orStricter(WriteGate other) {
        return degree >= other.degree ? this : other;
    }

    @Override
    public String toString() {
        if (admitsWrites()) {
            return isSlowed() ? "SLOWED to " + bytesPerSecond() + " B/s" : "OPEN";
        }
        return List.of("WAIT", "MERGES_ONLY", "FULL").get(degree - WAITING);
    }
}
