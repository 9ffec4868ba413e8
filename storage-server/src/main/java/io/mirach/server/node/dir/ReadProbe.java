package io.mirach.server.node.dir;

import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/** Times small reads of one disk, one at a time. Thread-safe; never blocks. */
final class ReadProbe {
    private static final int SAMPLES = 9;

    private final Runnable read;
    private final Executor thread;
    private final LongSupplier nanoTime;
    private final long[] tookNanos = new long[SAMPLES];
    private int next;
    private OptionalLong begunNanos = OptionalLong.empty();

    ReadProbe(Runnable read, Executor thread, LongSupplier nanoTime) {
        this.read = read;
        this.thread = thread;
        this.nanoTime = nanoTime;
    }

    /** Begins another read, unless the last one hangs. Returns the median of the last reads. */
    synchronized Duration next() {
        if (begunNanos.isEmpty()) {
            begunNanos = OptionalLong.of(nanoTime.getAsLong());
            thread.execute(this::time);
        }
        return Duration.ofNanos(Arrays.stream(tookNanos).sorted().toArray()[SAMPLES / 2]);
    }

    synchronized Duration pending() {
        long now = nanoTime.getAsLong();
        return Duration.ofNanos(now - begunNanos.orElse(now));
    }

    private void time() {
        long begun = nanoTime.getAsLong();
        try {
            read.run();
        } finally {
            took(nanoTime.getAsLong() - begun);
        }
    }

    private synchronized void took(long nanos) {
        tookNanos[next] = nanos;
        next = (next + 1) % SAMPLES;
        begunNanos = OptionalLong.empty();
    }
}
