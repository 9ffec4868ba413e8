package io.mirach.client;

import io.mirach.protocol.scheduler.Scheduler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Keeps a long poll at another member of the meta group than {@link MapFollower} does. A member
 * that lags or is cut off looks like one without news; but of two among three, one belongs to the
 * majority. Confined to the map thread.
 */
final class SecondPoll {
    private static final long MIN_PAUSE_MS = 20;
    private static final long MAX_PAUSE_MS = 1000;

    private final Function<String, CompletableFuture<Boolean>> poll;
    private final ScheduledExecutorService thread;
    private List<String> members = List.of();
    private String member = "";
    // Only the last one that was begun leads to another.
    private long polls;
    private long pauseMs = MIN_PAUSE_MS;

    /**
     * @param poll polls a member, and completes with whether it had a newer map
     */
    SecondPoll(Function<String, CompletableFuture<Boolean>> poll, ScheduledExecutorService thread) {
        this.poll = poll;
        this.thread = thread;
    }

    /** Polls one of these from now on. */
    void among(List<String> others) {
        members = others;
        if (!members.contains(member)) {
            next();
        }
    }

    /** Begins anew, at the next member. */
    void next() {
        polls++;
        if (members.isEmpty()) {
            member = "";
        } else {
            member = members.get((members.indexOf(member) + 1) % members.size());
            ask(polls);
        }
    }

    private void ask(long number) {
        long begunNanos = Scheduler.nanoTime();
        poll.apply(member)
                .exceptionally(failure -> false)
                .thenAcceptAsync(newer -> answered(number, newer, begunNanos), thread);
    }

    private void answered(long number, boolean newer, long begunNanos) {
        if (number != polls) {
            return;
        }
        boolean waited =
                TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime() - begunNanos) > MAX_PAUSE_MS;
        // Members that fail at once must not make this spin.
        pauseMs = newer || waited ? MIN_PAUSE_MS : Math.min(MAX_PAUSE_MS, 2 * pauseMs);
        if (newer) {
            ask(number);
        } else {
            thread.schedule(
                    () -> {
                        if (number == polls) {
                            next();
                        }
                    },
                    pauseMs,
                    TimeUnit.MILLISECONDS);
        }
    }
}
