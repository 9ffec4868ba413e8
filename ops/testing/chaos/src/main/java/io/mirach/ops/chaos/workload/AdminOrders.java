package io.mirach.ops.chaos.workload;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Has an administrator's orders carried out: those that are refused for the moment, or not
 * answered, are given again. Counts them by kind. Orders are given by one thread; any may read the
 * counts.
 */
public final class AdminOrders {
    private static final Duration LIMIT = Duration.ofSeconds(150);
    private static final Duration PAUSE = Duration.ofMillis(100);
    // Who has given an order before finds it carried out.
    private static final Set<ErrorCode> PERHAPS_DONE =
            Set.of(ErrorCode.SNAPSHOT_EXISTS, ErrorCode.VOLUME_EXISTS);

    private final CliClock clock;
    // Guarded by this.
    private final TreeMap<String, Count> counts = new TreeMap<>();

    /** Something that is asked of the admin API; fails with {@link MirachException}. */
    public interface Order {
        /**
         * @param again whether it was given before, and may have taken effect or may yet
         */
        void give(boolean again);
    }

    private static final class Count {
        private int done;
        private int aborted;
        private int refused;
        private int unknown;
        private long longestNanos;
    }

    public AdminOrders(CliClock clock) {
        this.clock = clock;
    }

    /** What an order throws if it cannot tell whether it was carried out. */
    static MirachException unsure(String detail) {
        return new MirachException(ErrorCode.UNKNOWN_OUTCOME, detail);
    }

    /**
     * Returns once it was carried out; fails with {@link ChaosException} if it is refused for good,
     * or for too long.
     *
     * @param kind for people
     * @return whether it was given more often than it was answered: it may come late once more
     */
    public boolean carryOut(String kind, Order order) throws InterruptedException {
        long startNanos = clock.nanoTime();
        boolean again = false;
        while (true) {
            try {
                order.give(again);
                done(kind, clock.nanoTime() - startNanos);
                return again;
            } catch (MirachException e) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                if (clock.nanoTime() - startNanos > LIMIT.toNanos()) {
                    throw new ChaosException("no " + kind + " in " + LIMIT.toSeconds() + " s", e);
                }
                again = failed(kind, e, again);
            }
            clock.pause(PAUSE);
        }
    }

    /** The same for a request with an answer. */
    public <T> T ask(String kind, Supplier<T> request) throws InterruptedException {
        AtomicReference<T> answer = new AtomicReference<>();
        carryOut(kind, again -> answer.set(request.get()));
        return answer.get();
    }

    private synchronized void done(String kind, long tookNanos) {
        Count count = count(kind);
        count.done++;
        count.longestNanos = Math.max(count.longestNanos, tookNanos);
    }

    /** Whether the next attempt is one that comes again. */
    private synchronized boolean failed(String kind, MirachException e, boolean again) {
        Count count = count(kind);
        if (e.code() == ErrorCode.SNAPSHOT_ABORTED) {
            count.aborted++;
        } else if (isForTheMoment(e.code()) || again && PERHAPS_DONE.contains(e.code())) {
            count.refused++;
        } else if (e.code().handling() == ErrorCode.Handling.UNKNOWN) {
            count.unknown++;
            return true;
        } else {
            throw new ChaosException("a " + kind + " was refused: " + e, e);
        }
        return again;
    }

    /** Nothing took effect, and the same order may be taken a little later. */
    private static boolean isForTheMoment(ErrorCode code) {
        return switch (code) {
            // A gateway gives a volume back a moment after its last client left. The admin client
            // says UNREACHABLE only of what was never sent.
            case VOLUME_IN_USE, STALE_REVISION, UNREACHABLE -> true;
            default ->
                    code.handling() == ErrorCode.Handling.RETRY
                            || code.handling() == ErrorCode.Handling.REROUTE;
        };
    }

    private Count count(String kind) {
        return counts.computeIfAbsent(kind, key -> new Count());
    }

    /** How many there were of each kind, and what became of them. */
    @Override
    public synchronized String toString() {
        StringJoiner all = new StringJoiner("; ");
        counts.forEach(
                (kind, count) ->
                        all.add(
                                "%s: %d, longest %.1f s (%d aborted, %d refused for a moment, %d not answered)"
                                        .formatted(
                                                kind,
                                                count.done,
                                                count.longestNanos / 1e9,
                                                count.aborted,
                                                count.refused,
                                                count.unknown)));
        return all.toString();
    }
}
