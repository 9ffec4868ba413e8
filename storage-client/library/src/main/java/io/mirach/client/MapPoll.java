package io.mirach.client;

import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapPart;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.MapUpdate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Brings a cluster map up to date by asking one node, in as many requests as that takes. Answers
 * apply to the map that was asked with, so several polls may be under way at once. Thread-safe;
 * never blocks.
 */
public final class MapPoll {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final long NOTHING_KNOWN = 0;

    /** The topology and exactly the volumes that a scope chooses. */
    public record Known(ClusterImage image, MapScope scope) {}

    private final Function<GetMap, CompletableFuture<ByteBuf>> node;
    private final Executor mapThread;

    /**
     * @param node sends a request; this owns the reply
     * @param mapThread reads the answers: a large one takes long
     */
    public MapPoll(Function<GetMap, CompletableFuture<ByteBuf>> node, Executor mapThread) {
        this.node = node;
        this.mapThread = mapThread;
    }

    public static MapPoll at(String address, NodeConnections connections, Executor mapThread) {
        return new MapPoll(
                request ->
                        connections.request(
                                address,
                                Opcode.GET_MAP,
                                JsonBody.encode(request, ByteBufAllocator.DEFAULT),
                                ANSWER_TIMEOUT.plusMillis(request.waitMs())),
                mapThread);
    }

    /**
     * Completes with a part of the map; empty if the node is behind what is known.
     *
     * @param wait how long the node may wait for news in the scope
     */
    public CompletableFuture<Optional<Known>> part(
            Optional<Known> known, MapScope wanted, Duration wait) {
        return part(known, Optional.empty(), wanted, wait);
    }

    private CompletableFuture<Optional<Known>> part(
            Optional<Known> known, Optional<VolumeId> knownBelow, MapScope wanted, Duration wait) {
        Optional<ClusterImage> image = known.map(Known::image);
        long version = image.map(ClusterImage::version).orElse(NOTHING_KNOWN);
        Optional<MapScope> otherScope =
                known.map(Known::scope).filter(scope -> !scope.equals(wanted));
        boolean complete = known.isPresent() && otherScope.isEmpty() && knownBelow.isEmpty();
        return ask(new GetMap(
                        version,
                        complete ? (int) wait.toMillis() : 0,
                        false,
                        wanted,
                        otherScope,
                        knownBelow))
                .thenCompose(
                        update -> {
                            if (update.part().isEmpty()) {
                                return CompletableFuture.completedFuture(Optional.empty());
                            }
                            MapPart part = update.part().get();
                            Optional<Known> reached =
                                    Optional.of(
                                            new Known(
                                                    part.applyTo(image, update.version()), wanted));
                            return part.next().isEmpty()
                                    ? CompletableFuture.completedFuture(reached)
                                    : part(reached, part.next(), wanted, Duration.ZERO);
                        });
    }

    private CompletableFuture<MapUpdate> ask(GetMap request) {
        return node.apply(request)
                .thenApply(MapPoll::copy)
                .thenApplyAsync(
                        bytes -> JsonBody.decode(Unpooled.wrappedBuffer(bytes), MapUpdate.class),
                        mapThread);
    }

    /** A copy needs no release if the map thread has ended meanwhile. */
    private static byte[] copy(ByteBuf reply) {
        try {
            return ByteBufUtil.getBytes(reply);
        } finally {
            reply.release();
        }
    }
}
