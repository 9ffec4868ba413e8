package io.mirach.server.probation;

import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * To whom a data dir has lately handed which group. If it still leads that group, or again, that
 * replica is lost or damaged, and another attempt would only stop writes once more. Thread-safe.
 */
final class RecentOffers {
    private static final long RECENT_NANOS = Duration.ofSeconds(10).toNanos();

    private record Offer(UUID group, UUID peer) {}

    private final Map<Offer, Long> madeNanos = new HashMap<>();

    synchronized void add(UUID group, UUID peer) {
        long now = Scheduler.nanoTime();
        madeNanos.values().removeIf(made -> now - made >= RECENT_NANOS);
        madeNanos.put(new Offer(group, peer), now);
    }

    synchronized boolean contains(UUID group, UUID peer) {
        Long made = madeNanos.get(new Offer(group, peer));
        return made != null && Scheduler.nanoTime() - made < RECENT_NANOS;
    }
}
