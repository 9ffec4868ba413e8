package io.mirach.server.chunk.service;

import io.mirach.protocol.data.WriteRequest;

/**
 * Limits of a node's {@link ChunkService}. Defaults stand in {@link #defaults}.
 *
 * @param maxWriteBytesInFlight data of writes per placement group between their arrival and their
 *     answer; beyond it they are refused with BACK_PRESSURED
 * @param writeShareBytes data of writes that one volume may have under way in a data dir while
 *     others write little; what it sends beyond that waits
 * @param readerThreads threads that read from one data dir
 * @param maxQueuedReads reads that wait for such a thread; beyond it they are refused with
 *     BACK_PRESSURED
 * @param smallReadBlocks a read of at most so many blocks may be submitted by its event loop, which
 *     a disk that hangs can hold; with 0, only reader threads submit
 */
public record ChunkServiceConfig(
        long maxWriteBytesInFlight,
        long writeShareBytes,
        int readerThreads,
        int maxQueuedReads,
        int smallReadBlocks) {
    // Each waits for one look-up or large read at a time, and disks take many at once.
    private static final int MIN_DEFAULT_READERS = 8;

    public ChunkServiceConfig {
        if (maxWriteBytesInFlight < WriteRequest.MAX_BYTES) {
            throw new IllegalArgumentException(
                    "limits.writes-in-flight: at least 1MiB, to admit one write");
        }
        if (writeShareBytes < 1) {
            throw new IllegalArgumentException("limits.write-share: at least 1 byte");
        }
        if (readerThreads < 1) {
            throw new IllegalArgumentException("limits.reader-threads: at least 1");
        }
        if (maxQueuedReads < 1) {
            throw new IllegalArgumentException("limits.queued-reads: at least 1");
        }
        if (smallReadBlocks < 0) {
            throw new IllegalArgumentException("small reads of " + smallReadBlocks + " blocks");
        }
    }

    /** What a node with one data dir runs with. */
    public static ChunkServiceConfig defaults() {
        return defaults(1);
    }

    /** What a node runs with. */
    public static ChunkServiceConfig defaults(int dirs) {
        return new ChunkServiceConfig(
                32 << 20,
                192 << 10,
                Math.max(
                        MIN_DEFAULT_READERS,
                        Runtime.getRuntime().availableProcessors() / Math.max(1, dirs)),
                2048,
                // One disk that hangs must not hold the threads that serve the others.
                dirs == 1 ? 32 : 0);
    }
}
