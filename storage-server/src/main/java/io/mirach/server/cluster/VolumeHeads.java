package io.mirach.server.cluster;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.chunk.service.NewHeads;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.map.NodeAddresses;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The little that a node needs to know of volumes to serve their blocks. It looks at its own map if
 * that is whole, and else asks a member of the meta group. Any member answers, without leader or
 * majority. Thread-safe; never blocks.
 */
public final class VolumeHeads implements NewHeads {
    // A map that is on its way takes less; a client asks again after it.
    private static final long MAP_WAIT_MS = 500;
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_VOLUMES = 1024;

    /**
     * The request GET_HEADS.
     *
     * @param awaited a head that the answer waits for, for a moment
     */
    record Query(
            List<VolumeId> volumes, Optional<LayerId> awaited, Optional<Boolean> withStriping) {
        Query {
            volumes = List.copyOf(volumes);
        }
    }

    /**
     * @param seal that a group may log by itself, since clients write to its new head already
     */
    record Head(
            VolumeId volume, String name, Optional<Sealing> seal, Optional<Striping> striping) {}

    record Striping(List<PlacementGroupId> slots, int extentBytes) {}

    /** Volumes that the map does not have are left out. */
    record Answer(List<Head> heads, Optional<Long> mapVersion) {}

    private final ClusterMap map;
    private final NodeAddresses addresses;
    private final NodeRequests channel;
    private final AtomicInteger turn = new AtomicInteger();

    public VolumeHeads(ClusterMap map, NodeAddresses addresses, NodeRequests channel) {
        this.map = map;
        this.addresses = addresses;
        this.channel = channel;
    }

    @Override
    public CompletableFuture<Optional<Sealing>> sealFor(VolumeId volume, LayerId head) {
        return ask(new Query(List.of(volume), Optional.of(head), Optional.empty()))
                .thenApply(
                        answer ->
                                answer.heads().stream()
                                        .flatMap(found -> found.seal().stream())
                                        .filter(seal -> seal.newHead().equals(head))
                                        .findFirst())
                .exceptionally(unknown -> Optional.empty());
    }

    /**
     * Whether a volume has no slot in a group. Fails unless the map that says so is as new as this
     * node's topology.
     */
    public CompletableFuture<Boolean> liesOutside(VolumeId volume, PlacementGroupId group) {
        long least = map.topology().version();
        return ask(new Query(List.of(volume), Optional.empty(), Optional.of(true)))
                .thenApply(
                        answer -> {
                            if (answer.mapVersion().orElse(least) < least) {
                                throw new MirachException(
                                        ErrorCode.STALE_MAP, "that member of the meta group lags");
                            }
                            return answer.heads().stream()
                                    .flatMap(head -> head.striping().stream())
                                    .anyMatch(striping -> !striping.slots().contains(group));
                        });
    }

    /** The names of those of the volumes that there are. */
    public CompletableFuture<Map<VolumeId, String>> names(List<VolumeId> volumes) {
        CompletableFuture<Map<VolumeId, String>> all =
                CompletableFuture.completedFuture(new HashMap<>());
        for (int from = 0; from < volumes.size(); from += MAX_VOLUMES) {
            Query query =
                    new Query(
                            volumes.subList(from, Math.min(volumes.size(), from + MAX_VOLUMES)),
                            Optional.empty(),
                            Optional.empty());
            all =
                    all.thenCombine(
                            ask(query),
                            (names, answer) -> {
                                answer.heads()
                                        .forEach(head -> names.put(head.volume(), head.name()));
                                return names;
                            });
        }
        return all;
    }

    private CompletableFuture<Answer> ask(Query query) {
        List<String> members = addresses.image().metaAddresses();
        if (map.isWhole() || members.isEmpty()) {
            return answer(map, query);
        }
        return channel.request(
                        members.get(Math.floorMod(turn.getAndIncrement(), members.size())),
                        Opcode.GET_HEADS,
                        JsonBody.encode(query, ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenApply(body -> JsonBody.decode(body, Answer.class));
    }

    static CompletableFuture<Answer> answer(ClusterMap map, Query query) {
        if (query.volumes().size() > MAX_VOLUMES) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "more than " + MAX_VOLUMES + " volumes at once");
        }
        if (!map.isWhole()) {
            return CompletableFuture.failedFuture(ClusterMap.notWhole());
        }
        return map.await(
                        image ->
                                query.awaited().isEmpty()
                                        || volumes(image, query)
                                                .anyMatch(
                                                        volume ->
                                                                knows(
                                                                        volume,
                                                                        query.awaited().get())),
                        MAP_WAIT_MS)
                .thenApply(
                        image ->
                                new Answer(
                                        volumes(image, query)
                                                .map(volume -> head(volume, query))
                                                .toList(),
                                        Optional.of(image.version())));
    }

    private static Stream<Volume> volumes(ClusterImage image, Query query) {
        return query.volumes().stream().flatMap(id -> image.volumes().find(id).stream());
    }

    /** Layers are numbered in the order in which they come. */
    private static boolean knows(Volume volume, LayerId head) {
        return volume.head().value() >= head.value();
    }

    private static Head head(Volume volume, Query query) {
        // While it is opened, a group that was recovered is told of all seals in their order.
        return new Head(
                volume.id(),
                volume.name(),
                volume.sealing()
                        .filter(
                                seal ->
                                        volume.state() == Volume.State.AVAILABLE
                                                && seal.newHead().equals(volume.head())),
                query.withStriping()
                        .map(asked -> new Striping(volume.slots(), volume.extentBytes())));
    }
}
