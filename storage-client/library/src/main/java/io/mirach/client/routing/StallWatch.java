package io.mirach.client.routing;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlowRequest;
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
 * Finds a gateway's requests that are slow or stuck, and the nodes that it cannot reach. It probes
 * such a node until it answers, and complains of it to another one, so that leadership moves.
 * Thread-safe; never blocks.
 */
@NullMarked
final class StallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);

    // Several failovers.
    private static final Duration STUCK = Duration.ofSeconds(15);
    // More than a jumbo frame.
    private static final int PROBE_BYTES = 10_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final long PROBE_EVERY_MS = 500;
    // A node may be down for days, and all gateways then complain of it.
    private static final long OLD_AFTER_MS = 15_000;
    private static final long OLD_PROBE_EVERY_MS = 5_000;

    private final Supplier<ClusterImage> image;
    private final SlowRequests slow;
    private final NodeRequests connections;
    private final ScheduledExecutorService timer;
    private final Set<String> probed = ConcurrentHashMap.newKeySet();
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
    private volatile Optional<String> gateway = Optional.empty();
    private volatile boolean wasStuck;

    StallWatch(
            Supplier<ClusterImage> image,
            NodeRequests connections,
            ScheduledExecutorService timer) {
        this.image = image;
        this.slow = new SlowRequests(timer);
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
        List<SlowRequest> recent = slow.recent();
        return stuck.isEmpty() && unreachable.isEmpty() && recent.isEmpty()
                ? Optional.empty()
                : Optional.of(new Stalls(stuck, accused(), recent));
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

    /** A connection to a native address has brought nothing for {@link Complaint#AFTER_MS}. */
    void silent(String address) {
        if (gateway.isPresent()) {
            accuse(address);
            doubt(address);
        }
    }

    void slow(String volume, SlowRequest request) {
        if (gateway.isPresent()) {
            slow.add(volume, request);
        }
    }

    private void probe(String address, long sinceNanos) {
        if (image.get().nodes().values().stream()
                .noneMatch(node -> node.nativeAddress().equals(address))) {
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
            accuse(address);
        }
        Scheduler.scheduleUnlessStopped(
                timer,
                () -> probe(address, sinceNanos),
                forMs < OLD_AFTER_MS ? PROBE_EVERY_MS : OLD_PROBE_EVERY_MS,
                TimeUnit.MILLISECONDS);
    }

    /**
     * Tells a member of the meta group, which knows this gateway's volumes. The leader may be the
     * node in question. The next probe repeats it.
     */
    private void accuse(String address) {
        if (unreachable.add(address)) {
            LOG.warn("no data gets through to node {}", address);
        }
        List<String> others =
                image.get().metaAddresses().stream()
                        .filter(each -> !unreachable.contains(each))
                        .toList();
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
