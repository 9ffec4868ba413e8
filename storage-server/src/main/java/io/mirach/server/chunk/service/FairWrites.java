package io.mirach.server.chunk.service;

import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps volumes that write much from filling the queues that the writes of all wait in: groups,
 * their disks and their replicas take writes in the order in which they come. Each volume has a
 * share of bytes that it may have under way in a data dir. While others write that stay within
 * theirs, what a volume sends beyond it waits, in order; one write may always go, however large.
 * The share is a {@link WriteShare}. Otherwise a volume has only what is done in a moment, since a
 * quiet one may write at any time. Thread-safe; never blocks.
 */
final class FairWrites implements AutoCloseable {
    // How long after its last write a volume counts, and how long after going beyond its share it
    // is one that writes much.
    private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);

    // For which a queue may last while nobody is known to wait behind it.
    private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long FIRST_WINDOW_BYTES = 4 << 20;
    private static final CompletableFuture<Void> AT_ONCE = CompletableFuture.completedFuture(null);

    /** What is to be done when its turn has come. */
    interface Write {
        /**
         * @param here whether by the thread that submitted it; else by one that completed another
         */
        CompletableFuture<Void> begin(boolean here);
    }

    /** One volume's writes. Under the lock. */
    private static final class Flow {
        final ArrayDeque<Held> held = new ArrayDeque<>();
        long bytesUnderWay;
        // What it may have under way while no other volume waits.
        long windowBytes = FIRST_WINDOW_BYTES;
        long latestNanos;
        // When a write of it last came or ended.
        long activeNanos;
        // It has writes under way, and has stayed within its share.
        boolean waits;
        // Between its last two writes.
        long intervalNanos;
        // When it last went beyond its share.
        long beyondNanos;
        // A thread lets held writes go, and looks again after each.
        boolean releasing;

        Flow(long now) {
            beyondNanos = now - MEMORY_NANOS;
            latestNanos = beyondNanos;
            activeNanos = beyondNanos;
        }

        boolean writesMuch(long now) {
            return now - beyondNanos < MEMORY_NANOS;
        }
    }

    private record Held(long bytes, CompletableFuture<Void> turn) {}

    private final long shareBytes;
    private final LongSupplier nanoTime;
    // All below is guarded by this.
    private final WriteShare share;
    private final Map<VolumeId, Flow> flows = new HashMap<>();
    // The latest two that wrote and stayed within their shares.
    private @Nullable Flow modest;
    private @Nullable Flow modestBefore;
    private int waitingFlows;
    private boolean closed;

    /**
     * @param shareBytes what a volume may at least have under way while others write little
     */
    FairWrites(long shareBytes, LongSupplier nanoTime) {
        this.shareBytes = shareBytes;
        this.share = new WriteShare(shareBytes);
        this.nanoTime = nanoTime;
    }

    /**
     * Runs a write, at once or when its volume's turn has come; on the thread that calls, or that
     * completed an earlier write. Fails with SHUTTING_DOWN after {@link #close}.
     *
     * @param drop run instead of {@code write} if it will never run
     */
    CompletableFuture<Void> submit(VolumeId volume, long bytes, Write write, Runnable drop) {
        Flow flow;
        CompletableFuture<Void> turn;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            flow = flowOf(volume, now);
            turn = closed ? CompletableFuture.failedFuture(stopping()) : turn(flow, bytes, now);
        }
        if (turn == AT_ONCE) {
            return run(flow, bytes, () -> write.begin(true));
        }
        return turn.whenComplete(
                        (come, refusal) -> {
                            if (refusal != null) {
                                drop.run();
                            }
                        })
                .thenCompose(come -> run(flow, bytes, () -> write.begin(false)));
    }

    private Flow flowOf(VolumeId volume, long now) {
        Flow known = flows.get(volume);
        if (known != null) {
            return known;
        }
        flows.values().removeIf(flow -> isIdle(flow, now));
        Flow flow = new Flow(now);
        flows.put(volume, flow);
        return flow;
    }

    private CompletableFuture<Void> turn(Flow flow, long bytes, long now) {
        note(flow, bytes, now);
        if (flow.held.isEmpty() && mayGo(flow, bytes, now)) {
            flow.bytesUnderWay += bytes;
            return AT_ONCE;
        }
        share.heldBack();
        Held held = new Held(bytes, new CompletableFuture<>());
        flow.held.add(held);
        return held.turn();
    }

    private static boolean isIdle(Flow flow, long now) {
        return flow.bytesUnderWay == 0
                && flow.held.isEmpty()
                && !flow.releasing
                && now - flow.activeNanos >= MEMORY_NANOS;
    }

    private void note(Flow flow, long bytes, long now) {
        flow.intervalNanos = now - flow.latestNanos;
        flow.latestNanos = now;
        if (flow.bytesUnderWay > 0 && flow.bytesUnderWay + bytes > shareBytes) {
            flow.beyondNanos = now;
        }
        noteActive(flow, !flow.writesMuch(now), now);
        setWaits(flow, !flow.writesMuch(now));
    }

    private void noteActive(Flow flow, boolean isModest, long now) {
        flow.activeNanos = now;
        if (isModest && flow != modest) {
            modestBefore = modest;
            modest = flow;
        }
    }

    private void setWaits(Flow flow, boolean waits) {
        waitingFlows += Boolean.compare(waits, flow.waits);
        flow.waits = waits;
    }

    private boolean mayGo(Flow flow, long bytes, long now) {
        long total = flow.bytesUnderWay + bytes;
        return flow.bytesUnderWay == 0
                || total <= share.bytes()
                || (total <= flow.windowBytes
                        && waitingFlows == (flow.waits ? 1 : 0)
                        && !isWaitedFor(flow == modest ? modestBefore : modest, now));
    }

    private static boolean isWaitedFor(@Nullable Flow other, long now) {
        return other != null && !other.writesMuch(now) && now - other.activeNanos < MEMORY_NANOS;
    }

    private CompletableFuture<Void> run(
            Flow flow, long bytes, Supplier<CompletableFuture<Void>> write) {
        long beganNanos = nanoTime.getAsLong();
        long queuedBytes = bytesUnderWay(flow);
        CompletableFuture<Void> outcome;
        try {
            outcome = write.get();
        } catch (RuntimeException e) {
            outcome = CompletableFuture.failedFuture(e);
        }
        return outcome.whenComplete(
                (done, failure) -> ended(flow, bytes, queuedBytes, beganNanos, failure == null));
    }

    private synchronized long bytesUnderWay(Flow flow) {
        return flow.bytesUnderWay;
    }

    /** By Little's law. A quick write shows only that more would have done too. */
    private static long window(Flow flow, long queuedBytes, long tookNanos) {
        long fits = queuedBytes * QUEUE_NANOS / Math.max(1, tookNanos);
        return tookNanos > QUEUE_NANOS ? fits : Math.max(flow.windowBytes, fits);
    }

    /**
     * @param queuedBytes what its volume had under way when it began, itself included
     */
    private void ended(
            Flow flow, long bytes, long queuedBytes, long beganNanos, boolean succeeded) {
        synchronized (this) {
            long now = nanoTime.getAsLong();
            if (succeeded) {
                long delayNanos = share.took(now - beganNanos, now);
                flow.windowBytes = window(flow, queuedBytes, now - beganNanos);
                if (flow.waits) {
                    share.delayed(delayNanos, flow.intervalNanos);
                }
            }
            flow.bytesUnderWay -= bytes;
            noteActive(flow, flow.waits, now);
            setWaits(flow, flow.waits && flow.bytesUnderWay > 0);
            if (flow.releasing || flow.held.isEmpty()) {
                return;
            }
            flow.releasing = true;
        }
        for (Held next = next(flow); next != null; next = next(flow)) {
            next.turn().complete(null);
        }
    }

    private synchronized @Nullable Held next(Flow flow) {
        Held next = flow.held.peek();
        if (next == null || !mayGo(flow, next.bytes(), nanoTime.getAsLong())) {
            flow.releasing = false;
            return null;
        }
        flow.bytesUnderWay += next.bytes();
        return flow.held.poll();
    }

    private static MirachException stopping() {
        return new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping");
    }

    /** Refuses what is held back, and what comes. */
    @Override
    public void close() {
        List<Held> refused = new ArrayList<>();
        synchronized (this) {
            closed = true;
            for (Flow flow : flows.values()) {
                refused.addAll(flow.held);
                flow.held.clear();
            }
        }
        refused.forEach(each -> each.turn().completeExceptionally(stopping()));
    }
}
