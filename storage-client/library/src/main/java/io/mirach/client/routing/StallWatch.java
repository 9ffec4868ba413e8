package io.mirach.client.routing;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.protocol.cluster.Stalls;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a gateway's requests that are stuck, and the nodes that it cannot reach. It probes such a
 * node until it answers, and complains of it to another one, so that leadership moves. Thread-safe;
 * never blocks.
 */
@NullMarked
final class StallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    // Several failovers.
    private static final Duration STUCK = Duration.ofSeconds(15);
    // More than a jumbo frame.
    private static final int PROBE_BYTES = 10_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final long PROBE_EVERY_MS = 1_000;
    // A node may be down for days, and all gateways then complain of it.
    private static final long OLD_AFTER_MS = 15_000;
    private static final long OLD_PROBE_EVERY_MS = 5_000;

    private final Supplier<List<String>> addresses;
    private final NodeRequests connections;
    private final ScheduledExecutorService timer;
    private final Set<String> probed = ConcurrentHashMap.newKeySet();
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
    private volatile Optional<String> gateway = Optional.empty();
    private volatile boolean wasStuck;

    /**
     * @param addresses the native ones of all nodes
     */
    StallWatch(
            Supplier<List<String>> addresses,
            NodeRequests connections,
            ScheduledExecutorService timer) {
        this.addresses = addresses;
        this.connections = connections;
        this.timer = timer;
    }

    /** What is known now. Only a client that asks this is a gateway, and probes from then on. */
    Optional<Stalls> look(String name, Map<PlacementGroupId, Duration> waits) {
        gateway = Optional.of(name);
        List<Stalls.Stuck> stuck =
                waits.entrySet().stream()
                        .filter(wait -> wait.getValue().compareTo(STUCK) >= 0)
                        .sorted(Map.Entry.comparingByKey())
                        .limit(Stalls.MAX_ITEMS)
                        .map(wait -> new Stalls.Stuck(wait.getKey(), wait.getValue().toMillis()))
                        .toList();
        if (!stuck.isEmpty() && !wasStuck) {
            LOG.warn(
                    "requests have waited {} s for {}; nodes out of reach: {}",
                    stuck.get(0).waitedMs() / 1000,
                    stuck.stream().map(Stalls.Stuck::group).toList(),
                    accused());
        } else if (stuck.isEmpty() && wasStuck) {
            LOG.info("no request is stuck any longer");
        }
        wasStuck = !stuck.isEmpty();
        return stuck.isEmpty() && unreachable.isEmpty()
                ? Optional.empty()
                : Optional.of(new Stalls(stuck, accused()));
    }

    private List<String> accused() {
        return unreachable.stream().sorted().limit(Stalls.MAX_ITEMS).toList();
    }

    /** A request to a native address is overdue, or has not got through. */
    void doubt(String address) {
        if (gateway.isPresent() && probed.add(address)) {
            probe(address, Scheduler.nanoTime());
        }
    }

    private void probe(String address, long sinceNanos) {
        if (!addresses.get().contains(address)) {
            end(address);
            return;
        }
        connections
                .request(
                        address,
                        Opcode.PING,
                        Unpooled.wrappedBuffer(new byte[PROBE_BYTES]),
                        TIMEOUT)
                .thenAccept(ByteBuf::release)
                .whenComplete(
                        (reply, failure) -> {
                            // A node that is late or refuses is busy, not out of reach.
                            if (failure != null
                                    && FutureFailure.named(failure).code()
                                            == ErrorCode.UNREACHABLE) {
                                failed(address, sinceNanos);
                            } else {
                                end(address);
                            }
                        });
    }

    private void end(String address) {
        if (unreachable.remove(address)) {
            LOG.info("node {} is no longer out of reach", address);
        }
        probed.remove(address);
    }

    private void failed(String address, long sinceNanos) {
        long forMs = TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime() - sinceNanos);
        if (forMs >= Complaint.AFTER_MS) {
            if (unreachable.add(address)) {
                LOG.warn("no data has got through to node {} for {} s", address, forMs / 1000);
            }
            complain();
        }
        Scheduler.scheduleUnlessStopped(
                timer,
                () -> probe(address, sinceNanos),
                forMs < OLD_AFTER_MS ? PROBE_EVERY_MS : OLD_PROBE_EVERY_MS,
                TimeUnit.MILLISECONDS);
    }

    /**
     * Not to the meta leader alone, which may be the node in question. The next probe repeats it.
     */
    private void complain() {
        List<String> others =
                addresses.get().stream().filter(each -> !probed.contains(each)).toList();
        if (!others.isEmpty()) {
            connections
                    .request(
                            others.get(Scheduler.random().nextInt(others.size())),
                            Opcode.COMPLAIN,
                            JsonBody.encode(
                                    new Complaint(gateway.orElseThrow(), accused()),
                                    ByteBufAllocator.DEFAULT),
                            TIMEOUT)
                    .thenAccept(ByteBuf::release);
        }
    }
}
