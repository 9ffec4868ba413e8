package io.mirach.server.time;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Asks the members of the meta group for the time, and answers other nodes. Heartbeats would not
 * do: a node needs the time before it leads, and must not learn it from one leader. Thread-safe,
 * but for {@link #tick}; never blocks.
 */
public final class ClockExchange {
    /** Between two calls of {@link #tick}. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Duration TIMEOUT = Duration.ofMillis(2 * ClusterClock.PRECISION_MS);
    // Nodes outside the meta group may be hundreds, and let nothing expire but tokens.
    private static final int OUTSIDER_TICKS = 30;

    /**
     * The request READ_CLOCK.
     *
     * @param aheadMs see {@link ClusterClock#aheadMs}
     */
    record Query(String node, long aheadMs) {}

    private final String self;
    private final ClusterClock clock;
    private final Supplier<ClusterImage> topology;
    private final NodeRequests nodes;
    // They cannot tell their time, and have no vote.
    private final Set<String> olderReleases = ConcurrentHashMap.newKeySet();
    // Confined to the thread that ticks.
    private int ticks;
    private long toldAheadMs;

    public ClockExchange(
            String self, ClusterClock clock, Supplier<ClusterImage> topology, NodeRequests nodes) {
        this.self = self;
        this.clock = clock;
        this.topology = topology;
        this.nodes = nodes;
    }

    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.READ_CLOCK,
                RequestHandler.ofJson(Query.class, (caller, query) -> answer(query)));
    }

    private CompletableFuture<ClusterClock.Reading> answer(Query query) {
        if (topology.get().nodes().containsKey(query.node())) {
            clock.told(query.node(), query.aheadMs());
        }
        return CompletableFuture.completedFuture(clock.reading());
    }

    public void tick() {
        List<String> members = members();
        long aheadMs = clock.aheadMs();
        if (ticks++ % OUTSIDER_TICKS != 0
                && !members.contains(self)
                && ClusterClock.agree(aheadMs, toldAheadMs)
                && clock.time().state() != AgreedTime.State.UNKNOWN) {
            return;
        }
        toldAheadMs = aheadMs;
        clock.told(self, aheadMs);
        long steadyMs = clock.steadyMs();
        clock.heard(self, clock.reading(), steadyMs);
        vote();
        for (String member : members) {
            StorageNode node = topology.get().nodes().get(member);
            if (node != null && !member.equals(self)) {
                ask(node, new Query(self, aheadMs));
            }
        }
    }

    private void ask(StorageNode node, Query query) {
        ByteBuf body = JsonBody.encode(query, ByteBufAllocator.DEFAULT);
        long askedAtMs = clock.steadyMs();
        nodes.request(node.nativeAddress(), Opcode.READ_CLOCK, body, TIMEOUT)
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                olderReleases.remove(node.name());
                                clock.heard(
                                        node.name(),
                                        JsonBody.decode(reply, ClusterClock.Reading.class),
                                        askedAtMs);
                            } else if (FutureFailure.cause(failure)
                                            instanceof MirachException refusal
                                    && refusal.code() == ErrorCode.UNSUPPORTED_VERSION) {
                                olderReleases.add(node.name());
                            }
                            vote();
                        });
    }

    private List<String> members() {
        return topology.get().metaReplicas().replicas().stream().map(Replica::node).toList();
    }

    private void vote() {
        clock.vote(
                members().stream()
                        .filter(member -> !olderReleases.contains(member))
                        .collect(Collectors.toSet()));
    }
}
