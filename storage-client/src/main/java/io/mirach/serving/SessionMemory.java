package io.mirach.serving;

import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The memory that one session holds for payloads: what the budget of all sessions lends at once,
 * then what has to be queued for. At most one request waits.
 */
// Confined to the session's event loop.
public final class SessionMemory<R extends Reservation> {
    private final MemoryBudget budget;
    private final Runnable onGranted;
    private final long maxPooledBytes;
    private final ToLongFunction<R> bytesFor;
    private long borrowedBytes;
    private long pooledBytes;
    private MemoryBudget.@Nullable Wish wish;

    /** Set by whoever releases memory; read after the hop that {@code onGranted} makes. */
    private volatile boolean wishGranted;

    /**
     * @param maxPooledBytes of what is queued for
     * @param onGranted called on any thread when {@link #takeGrant} may succeed
     */
    public SessionMemory(
            MemoryBudget budget,
            long maxPooledBytes,
            ToLongFunction<R> bytesFor,
            Runnable onGranted) {
        this.bytesFor = bytesFor;
        this.budget = budget;
        this.onGranted = onGranted;
        this.maxPooledBytes = maxPooledBytes;
    }

    /**
     * Holds memory for a request, or returns false: then {@link #takeGrant} is to be tried later.
     */
    public boolean reserve(R request) {
        long bytes = bytesFor.applyAsLong(request);
        if (borrow(request, bytes)) {
            return true;
        }
        if (!fitsPool(bytes)) {
            return false;
        }
        if (!budget.tryReserve(bytes)) {
            wishGranted = false;
            wish =
                    budget.reserve(
                            bytes,
                            () -> {
                                wishGranted = true;
                                onGranted.run();
                            });
            return false;
        }
        hold(request, bytes);
        return true;
    }

    /** Tries again for a request that {@link #reserve} refused, after memory was released. */
    public boolean takeGrant(R request) {
        if (wish == null) {
            return reserve(request);
        }
        if (!wishGranted) {
            // What this session has given back since may do.
            boolean borrowed = borrow(request, bytesFor.applyAsLong(request));
            if (borrowed) {
                cancel();
            }
            return borrowed;
        }
        wish = null;
        hold(request, bytesFor.applyAsLong(request));
        return true;
    }

    private boolean borrow(R request, long bytes) {
        if (!budget.tryLend(bytes, borrowedBytes)) {
            return false;
        }
        borrowedBytes += bytes;
        request.reservedBytes = bytes;
        return true;
    }

    private void hold(R request, long bytes) {
        pooledBytes += bytes;
        request.reservedBytes = bytes;
        request.pooled = true;
    }

    private boolean fitsPool(long bytes) {
        return pooledBytes == 0 || pooledBytes + bytes <= maxPooledBytes;
    }

    /** Gives back what a request holds; nothing the second time. */
    public void release(R request) {
        long bytes = request.reservedBytes;
        request.reservedBytes = 0;
        if (bytes == 0) {
            return;
        }
        if (request.pooled) {
            pooledBytes -= bytes;
            budget.release(bytes);
        } else {
            borrowedBytes -= bytes;
            budget.giveBack(bytes);
        }
    }

    /** Withdraws the wish of the request that waits, if any. */
    public void cancel() {
        if (wish != null) {
            budget.cancel(wish);
            wish = null;
        }
    }

    public boolean holdsPooled() {
        return pooledBytes > 0;
    }
}
