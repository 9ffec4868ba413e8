package io.mirach.backup.store;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Retries requests with backoff. It waits as long as the work has taken so far, within two bounds:
 * the more a failure would throw away, the longer. Thread-safe.
 */
public final class Patience {
    private static final long FIRST_PAUSE_MS = 250;
    private static final long LONGEST_PAUSE_MS = 8_000;
    private static final long MESSAGE_NANOS = Duration.ofSeconds(15).toNanos();

    private final Duration least;
    private final Duration most;
    private final Consumer<String> messages;
    private final long begunNanos = Scheduler.nanoTime();

    // Guarded by this.
    private long toldNanos = begunNanos - MESSAGE_NANOS;

    public Patience(Duration least, Duration most, Consumer<String> messages) {
        this.least = least;
        this.most = most;
        this.messages = messages;
    }

    /** Throws the last failure when the time is up, and any other kind immediately. */
    public <T> T outlast(Predicate<MirachException> mayPass, Supplier<T> request) {
        long startNanos = Scheduler.nanoTime();
        long limitNanos =
                Math.max(least.toNanos(), Math.min(most.toNanos(), startNanos - begunNanos));
        for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
            try {
                return request.get();
            } catch (MirachException failure) {
                Duration left = Duration.ofNanos(limitNanos - (Scheduler.nanoTime() - startNanos));
                if (!mayPass.test(failure)
                        || left.toMillis() <= 0
                        || Thread.currentThread().isInterrupted()) {
                    throw failure;
                }
                tell(
                        failure.getMessage()
                                + "; retrying for up to "
                                + (left.toSeconds() + 1)
                                + " s");
                pause(
                        Duration.ofMillis(
                                Math.min(
                                        left.toMillis(),
                                        Scheduler.random().nextLong(pauseMs / 2, pauseMs))));
            }
        }
    }

    private synchronized void tell(String message) {
        if (Scheduler.nanoTime() - toldNanos >= MESSAGE_NANOS) {
            toldNanos = Scheduler.nanoTime();
            messages.accept(message);
        }
    }

    /** An interrupt ends it, and then fails the next request. */
    static void pause(Duration time) {
        long endNanos = Scheduler.nanoTime() + time.toNanos();
        for (long left = time.toNanos();
                left > 0 && !Thread.currentThread().isInterrupted();
                left = endNanos - Scheduler.nanoTime()) {
            Scheduler.pause(left);
        }
    }
}
