package io.mirach.serving;

import io.mirach.client.Turns;
import io.mirach.serving.Reservation.Source;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Admits the requests of one connection. A request first passes its volume's QoS limits, and then
 * gets memory from the {@link MemoryBudget}. At most one request waits.
 */
// Confined to the session's event loop.
public final class SessionMemory<R extends Reservation> {
    /** What a protocol's requests need. */
    public interface Needs<R> {
        long memoryBytes(R request);

        Turns turns(R request);

        /** See {@link Turns#tryTake}. */
        long turnBytes(R request);
    }

    private static final CompletableFuture<Void> TAKEN = CompletableFuture.completedFuture(null);

    private final MemoryBudget budget;
    private final Runnable onGranted;
    private final long maxBytes;
    private final Needs<R> needs;
    private long borrowedBytes;
    private long throttledBytes;
    private long pooledBytes;

    // Both belong to the request that waits.
    private @Nullable CompletableFuture<Void> turn;
    private MemoryBudget.@Nullable Wish wish;

    /**
     * @param maxBytes that the connection holds, not counting requests that had to wait for limits
     * @param onGranted called on any thread when {@link #reserve} may succeed
     */
    public SessionMemory(MemoryBudget budget, long maxBytes, Needs<R> needs, Runnable onGranted) {
        this.needs = needs;
        this.budget = budget;
        this.onGranted = onGranted;
        this.maxBytes = maxBytes;
    }

    /**
     * Holds memory for a request, or returns false. Then call it again with the same request after
     * {@code onGranted} and after each {@link #release}.
     */
    public boolean reserve(R request) {
        long bytes = Math.max(Reservation.MIN_BYTES, needs.memoryBytes(request));
        if (turn == null) {
            Turns turns = needs.turns(request);
            long turnBytes = needs.turnBytes(request);
            if (turns.tryTake(turnBytes)) {
                turn = TAKEN;
            } else if (budget.tryLendThrottled(bytes, throttledBytes)) {
                // It waits in the volume instead, so that reads can pass throttled writes.
                throttledBytes += bytes;
                return hold(request, bytes, Source.THROTTLED);
            } else {
                turn = turns.take(turnBytes);
                turn.thenRun(onGranted);
            }
        }
        return turn.isDone() && takeMemory(request, bytes);
    }

    private boolean takeMemory(R request, long bytes) {
        long heldBytes = borrowedBytes + pooledBytes;
        if (heldBytes > 0 && heldBytes + bytes > maxBytes) {
            return false;
        }
        if (wish == null ? budget.tryLend(bytes, borrowedBytes) : wish.isLent()) {
            borrowedBytes += bytes;
            return hold(request, bytes, Source.LENT);
        }
        if (!takePooled(bytes)) {
            return false;
        }
        pooledBytes += bytes;
        return hold(request, bytes, Source.POOL);
    }

    private boolean takePooled(long bytes) {
        if (wish != null) {
            return wish.isGranted();
        }
        if (pooledBytes > 0) {
            return budget.tryReserveAnother(bytes);
        }
        if (budget.tryReserve(bytes)) {
            return true;
        }
        wish = budget.reserve(bytes, borrowedBytes, onGranted);
        return false;
    }

    private boolean hold(R request, long bytes, Source source) {
        request.reservedBytes = bytes;
        request.source = source;
        turn = null;
        wish = null;
        return true;
    }

    /** Gives back what a request holds; nothing the second time. */
    public void release(R request) {
        long bytes = request.reservedBytes;
        request.reservedBytes = 0;
        if (bytes == 0) {
            return;
        }
        switch (request.source) {
            case LENT -> {
                borrowedBytes -= bytes;
                if (wish != null) {
                    wish.setBorrowedBytes(borrowedBytes);
                }
                budget.giveBack(bytes);
            }
            case THROTTLED -> {
                throttledBytes -= bytes;
                budget.giveBackThrottled(bytes);
            }
            case POOL -> {
                pooledBytes -= bytes;
                budget.release(bytes);
            }
        }
    }

    /** Withdraws the wish of the request that waits, if any. */
    public void cancel() {
        turn = null;
        if (wish != null) {
            budget.cancel(wish);
            wish = null;
        }
    }

    /** Whether it holds so much that other connections may be waiting for it. */
    public boolean holdsMuch() {
        return pooledBytes > 0 || budget.isMuch(borrowedBytes + throttledBytes);
    }
}
