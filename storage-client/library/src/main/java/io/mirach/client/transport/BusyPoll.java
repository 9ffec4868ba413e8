package io.mirach.client.transport;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Has an event loop look for work a little before it sleeps, if work is to be expected soon. Waking
 * an idle processor takes longer than a small read does, above all in a virtual machine. Between
 * two looks the loop gives way to any other thread. Confined to its loop.
 */
final class BusyPoll implements SelectStrategy {
    static final long LIMIT_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    /** Polls in vain take one part in so many of the time. */
    static final int WASTE_PARTS = 16;

    // A wait in sleep includes wake-ups that polls would spare.
    private static final long SHORT_WAIT_NANOS = 2 * LIMIT_NANOS;
    // Some polls in a row may fail: the other side may be asleep still.
    private static final long CREDIT_NANOS = 5 * LIMIT_NANOS * WASTE_PARTS;
    // More was no other thread's turn, but a stop of the process.
    private static final long MAX_WASTE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private enum State {
        WORKING,
        POLLING,
        SLEEPING
    }

    private final LongSupplier nanoTime;
    private final Runnable giveWay;
    private State state = State.WORKING;
    private long waitingSinceNanos;
    private boolean lastWaitWasShort;
    private boolean waitBeforeWasShort;
    private long wastePaidAtNanos;

    BusyPoll() {
        this(System::nanoTime, Thread::yield);
    }

    BusyPoll(LongSupplier nanoTime, Runnable giveWay) {
        this.nanoTime = nanoTime;
        this.giveWay = giveWay;
        this.wastePaidAtNanos = nanoTime.getAsLong();
    }

    @Override
    public int calculateStrategy(IntSupplier readyEvents, boolean hasTasks) throws Exception {
        long now = nanoTime.getAsLong();
        if (state == State.SLEEPING || state == State.POLLING && hasTasks) {
            endWait(now);
        }
        if (hasTasks) {
            return readyEvents.get();
        }
        if (state == State.WORKING) {
            beginWait(now);
        }
        return state == State.POLLING ? poll(readyEvents.get(), now) : SELECT;
    }

    private void beginWait(long now) {
        waitingSinceNanos = now;
        // A request has two waits, for its result and for the next request. They take turns.
        boolean worthIt = waitBeforeWasShort && wastePaidAtNanos - now < CREDIT_NANOS;
        state = worthIt ? State.POLLING : State.SLEEPING;
    }

    private int poll(int readyEvents, long now) {
        if (readyEvents > 0) {
            endWait(now);
            return readyEvents;
        }
        if (now - waitingSinceNanos > LIMIT_NANOS) {
            wasted(now);
            state = State.SLEEPING;
            return SELECT;
        }
        giveWay.run();
        return CONTINUE;
    }

    private void endWait(long now) {
        long waitedNanos = now - waitingSinceNanos;
        if (state == State.POLLING && waitedNanos > LIMIT_NANOS) {
            // Another thread kept the processor. A sleeper would have got it back at once.
            wasted(now);
        }
        waitBeforeWasShort = lastWaitWasShort;
        lastWaitWasShort = waitedNanos < SHORT_WAIT_NANOS;
        state = State.WORKING;
    }

    private void wasted(long now) {
        long owedNanos = Math.max(0, wastePaidAtNanos - now);
        long wasteNanos = Math.min(now - waitingSinceNanos, MAX_WASTE_NANOS);
        wastePaidAtNanos = now + owedNanos + wasteNanos * WASTE_PARTS;
    }
}
