package io.mirach.client;

import java.util.concurrent.CompletableFuture;

/**
 * Lets a caller wait for a volume's QoS limits before it allocates a request's memory. After a turn
 * is taken, the caller's next request of that size passes the limits without waiting. Thread-safe;
 * never blocks.
 */
public interface Turns {
    /** For requests that no limit applies to. */
    Turns UNLIMITED =
            new Turns() {
                @Override
                public boolean tryTake(long bytes) {
                    return true;
                }

                @Override
                public CompletableFuture<Void> take(long bytes) {
                    return CompletableFuture.completedFuture(null);
                }
            };

    /**
     * Takes a turn if that needs no waiting.
     *
     * @param bytes that the request reads or stores, at most 32 MiB; 0 if it makes a hole. A longer
     *     zeroing takes the turns of its later steps by itself.
     */
    boolean tryTake(long bytes);

    /** Queues for a turn. Always completes normally, on any thread. */
    CompletableFuture<Void> take(long bytes);
}
