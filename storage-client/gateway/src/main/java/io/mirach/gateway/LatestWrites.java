package io.mirach.gateway;

/** The ranges of a volume's latest writes, numbered without gaps. Guarded by its owner. */
final class LatestWrites {
    /** With fewer, clients are asked more often; with more, each search takes longer. */
    static final int KEPT = 1024;

    private final long[] connections = new long[KEPT];
    private final long[] offsets = new long[KEPT];
    private final long[] ends = new long[KEPT];

    void add(long number, long connection, long offsetBytes, long endBytes) {
        int index = (int) (number % KEPT);
        connections[index] = connection;
        offsets[index] = offsetBytes;
        ends[index] = endBytes;
    }

    /**
     * Whether another connection may have written to the bytes of the newest write.
     *
     * @param since the number of the last write that does not count
     */
    boolean mayOverlap(long newest, long since) {
        if (newest - since > KEPT) {
            return true;
        }
        int own = (int) (newest % KEPT);
        for (long number = since + 1; number < newest; number++) {
            int other = (int) (number % KEPT);
            if (Math.max(offsets[other], offsets[own]) < Math.min(ends[other], ends[own])
                    && connections[other] != connections[own]) {
                return true;
            }
        }
        return false;
    }
}
