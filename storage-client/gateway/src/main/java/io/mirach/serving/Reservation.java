package io.mirach.serving;

/** A request that may hold memory: for its payload or that of its reply, and for its objects. */
// Confined to the session's event loop.
public abstract class Reservation {
    /** The least that a request is charged. This bounds the number of requests, and so the heap. */
    public static final int MIN_BYTES = 8 << 10;

    private static final int PART_BYTES = 4 << 10;
    private static final int MAX_PARTS = 64;

    /** The parts of a {@link MemoryBudget}. */
    enum Source {
        LENT,
        THROTTLED,
        POOL
    }

    long reservedBytes;
    Source source = Source.LENT;

    /**
     * The charge for a request without payload, such as a trim. The client cuts its range into
     * parts, of which up to 64 are on the heap at a time.
     */
    public static long bytesForRange(long lengthBytes) {
        return PART_BYTES * Math.min(MAX_PARTS, 2 + (lengthBytes >> 20));
    }
}
