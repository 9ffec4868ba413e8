package io.mirach.server.security;

import io.mirach.client.transport.NodeConnections;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Spreads {@link Logouts}. A node tells all others of a logout, and asks them in turn for those
 * that it has missed. Thread-safe.
 */
@NullMarked
public final class LogoutExchange {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    // So many fit a frame. Further answers bring the rest.
    private static final int TOKENS_PER_ANSWER = 500;

    /**
     * The request LOGOUTS.
     *
     * @param digest of all that the sender knows; the answer is empty if the receiver knows the
     *     same
     */
    public record Request(Logouts.Known news, String digest) {}

    private final Logouts logouts;
    private final NodeConnections connections;
    private final Supplier<List<String>> others;
    private final Executor files;
    // Confined to the thread that ticks.
    private int turn;

    /**
     * @param others the native addresses of the other nodes
     */
    public LogoutExchange(
            Logouts logouts,
            NodeConnections connections,
            Supplier<List<String>> others,
            Executor files) {
        this.logouts = logouts;
        this.connections = connections;
        this.others = others;
        this.files = files;
        logouts.announceBy(this::announce);
    }

    public RequestHandler handler() {
        return RequestHandler.ofJson(
                Request.class,
                (caller, request) -> CompletableFuture.supplyAsync(() -> answer(request), files));
    }

    private Logouts.Known answer(Request request) {
        logouts.merge(request.news());
        if (logouts.digest().equals(request.digest())) {
            return Logouts.Known.NOTHING;
        }
        List<Map.Entry<String, Logouts.OfToken>> all =
                new ArrayList<>(logouts.known().tokens().entrySet());
        Collections.rotate(all, Scheduler.random().nextInt(all.size() + 1));
        return new Logouts.Known(
                all.stream()
                        .limit(TOKENS_PER_ANSWER)
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    /** Never blocks. */
    public void tick() {
        List<String> nodes = logouts.areShared() ? others.get() : List.of();
        if (!nodes.isEmpty()) {
            exchange(nodes.get(Math.floorMod(turn++, nodes.size())), Logouts.Known.NOTHING);
        }
    }

    private void announce(Logouts.Known news) {
        if (logouts.areShared()) {
            CompletableFuture<Void> told =
                    CompletableFuture.allOf(
                            others.get().stream()
                                    .map(node -> exchange(node, news))
                                    .toArray(CompletableFuture[]::new));
            Scheduler.join(
                    Scheduler.completeOnTimeout(
                            told.thenApply(all -> true),
                            false,
                            TIMEOUT.toMillis(),
                            TimeUnit.MILLISECONDS));
        }
    }

    /** Never fails: a node that is away asks when it is back. */
    private CompletableFuture<Void> exchange(String node, Logouts.Known news) {
        return connections
                .request(
                        node,
                        Opcode.LOGOUTS,
                        JsonBody.encode(
                                new Request(news, logouts.digest()), ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenApply(body -> JsonBody.decode(body, Logouts.Known.class))
                .thenAcceptAsync(logouts::merge, files)
                .exceptionally(silent -> null);
    }
}
