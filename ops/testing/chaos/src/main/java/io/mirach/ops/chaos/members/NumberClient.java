package io.mirach.ops.chaos.members;

import io.mirach.cli.CliClock;
import io.mirach.ops.chaos.members.KillableHost.Replica;
import io.netty.buffer.PooledByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes numbers, each once, to every replica that thinks it leads, and reads there what was
 * acknowledged before. Thread-safe.
 */
final class NumberClient implements AutoCloseable {
    private static final Duration PACE = Duration.ofMillis(10);

    private final UUID group;
    private final List<KillableHost> hosts;
    private final CliClock clock;
    private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
    private final AtomicLong newest = new AtomicLong(-1);
    private final AtomicLong next = new AtomicLong();
    private final Thread thread = new Thread(this::run, "numbers");
    private volatile Optional<String> staleRead = Optional.empty();
    private volatile boolean closed;

    NumberClient(UUID group, List<KillableHost> hosts, CliClock clock) {
        this.group = group;
        this.hosts = hosts;
        this.clock = clock;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (!closed) {
                for (KillableHost host : hosts) {
                    host.replica(group)
                            .filter(replica -> replica.log().leads())
                            .ifPresent(leader -> use(host, leader));
                }
                clock.pause(PACE);
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private void use(KillableHost host, Replica leader) {
        long before = newest.get();
        leader.log()
                .readable()
                .thenRun(
                        () -> {
                            if (before >= 0 && !leader.ledger().contains(before)) {
                                staleRead =
                                        Optional.of(host + " answers reads and lacks " + before);
                            }
                        });
        long number = next.getAndIncrement();
        leader.log()
                .propose(PooledByteBufAllocator.DEFAULT.buffer(Long.BYTES).writeLong(number))
                .thenRun(
                        () -> {
                            acknowledged.add(number);
                            newest.accumulateAndGet(number, Math::max);
                        });
    }

    /** The number that is written next. */
    long next() {
        return next.get();
    }

    /** The largest number that was acknowledged so far; -1 if none was. */
    long newest() {
        return newest.get();
    }

    /** What was acknowledged so far. */
    Set<Long> acknowledged() {
        return Set.copyOf(acknowledged);
    }

    /** A read that missed an acknowledged write; empty if there was none. */
    Optional<String> staleRead() {
        return staleRead;
    }

    @Override
    public void close() throws InterruptedException {
        closed = true;
        thread.interrupt();
        thread.join();
    }
}
