package io.mirach.client.routing;

import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.client.transport.NodeRequests;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the replica that is nearest to this client, by the least round trip of pings. That needs no
 * setting, and knows hosts, zones and tunnels alike. Thread-safe; never blocks.
 */
@NullMarked
final class NodeDistances {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    // The first may open a connection, and wakes threads on both sides.
    private static final int PINGS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    // The leader never lags, so a follower has to be clearly nearer.
    private static final double NEARER = 1.5;
    // Busy threads delay pings too, so a distance grows only by this factor with each.
    private static final double GROWTH = 1.25;
    private static final double UNKNOWN = Double.POSITIVE_INFINITY;

    private final NodeRequests requests;
    private final Map<String, Distance> byAddress = new ConcurrentHashMap<>();

    NodeDistances(NodeRequests requests) {
        this.requests = requests;
    }

    /** Empty if the leader is about as near, or until the pings that this starts are answered. */
    Optional<Target> nearerThan(Target leader, List<Target> followers) {
        double least = nanosTo(leader) / NEARER;
        boolean isKnown = least < UNKNOWN;
        Optional<Target> nearest = Optional.empty();
        for (Target follower : followers) {
            double nanos = nanosTo(follower);
            if (isKnown && nanos < least) {
                least = nanos;
                nearest = Optional.of(follower);
            }
        }
        return nearest;
    }

    private double nanosTo(Target target) {
        Distance distance = byAddress.computeIfAbsent(target.address(), Distance::new);
        if (distance.measuring.take()) {
            distance.ping(PINGS);
        }
        return distance.nanos;
    }

    private final class Distance {
        private final String address;
        private final Interval measuring = new Interval(INTERVAL_NANOS);
        private volatile double nanos = UNKNOWN;

        Distance(String address) {
            this.address = address;
        }

        void ping(int count) {
            long sentNanos = Scheduler.nanoTime();
            requests.request(address, Opcode.PING, Unpooled.EMPTY_BUFFER, TIMEOUT)
                    .whenComplete(
                            (reply, failure) -> {
                                if (failure != null) {
                                    nanos = UNKNOWN;
                                    return;
                                }
                                reply.release();
                                nanos =
                                        Math.min(
                                                Scheduler.nanoTime() - sentNanos + 1.0,
                                                GROWTH * nanos);
                                if (count > 1) {
                                    ping(count - 1);
                                }
                            });
        }
    }
}
