package io.mirach.client.routing;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Lets one of many callers do something at most so often. Thread-safe; never blocks. */
@NullMarked
public final class Interval {
    private final long nanos;
    private final AtomicLong dueNanos = new AtomicLong(Scheduler.nanoTime());

    /** It is due at once. */
    public Interval(long nanos) {
        this.nanos = nanos;
    }

    public boolean isDue() {
        return Scheduler.nanoTime() - dueNanos.get() >= 0;
    }

    /** Begins the next interval if that is due. Returns whether this call did. */
    public boolean take() {
        long due = dueNanos.get();
        long now = Scheduler.nanoTime();
        return now - due >= 0 && dueNanos.compareAndSet(due, now + nanos);
    }
}
