package io.mirach.server.cluster;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.chunk.StoredCount;
import io.mirach.server.cluster.observation.NodeObservations;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the nodes how much volumes store: of each group one replica, its leader's if it has one, so
 * that nothing is counted twice while leaders move. Thread-safe; never blocks.
 */
public final class StoredBytesSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(StoredBytesSurvey.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final NodeRequests channel;
    private final NodeObservations seen;

    public StoredBytesSurvey(NodeRequests channel, NodeObservations seen) {
        this.channel = channel;
        this.seen = seen;
    }

    /**
     * Completes, never with a failure, with the bytes of those volumes of which every group was
     * counted.
     */
    public CompletableFuture<Map<VolumeId, Long>> take(
            ClusterImage image, Collection<Volume> volumes) {
        return take(image, volumes, false);
    }

    /**
     * @param alone whether nodes count these volumes alone. Else they count all, and use that for
     *     other questions too
     */
    public CompletableFuture<Map<VolumeId, Long>> take(
            ClusterImage image, Collection<Volume> volumes, boolean alone) {
        Set<PlacementGroupId> groups = new HashSet<>();
        volumes.forEach(volume -> groups.addAll(volume.slots()));
        Set<VolumeId> ids = volumes.stream().map(Volume::id).collect(Collectors.toSet());
        return ask(
                        image,
                        new StoredBytes.Query(
                                List.copyOf(groups),
                                Optional.of(ids),
                                Optional.of(Set.of()),
                                Optional.empty(),
                                alone
                                        ? Optional.of(new StoredCount.Scope(ids, false))
                                        : Optional.empty()))
                .thenApply(answer -> sums(volumes, answer));
    }

    /** Completes, never with a failure, with what those groups store that could be counted. */
    public CompletableFuture<StoredBytes> ask(
            ClusterImage image, Collection<PlacementGroupId> groups) {
        return ask(image, groups, Set.of());
    }

    /** The same, and of some volumes what each snapshot stores. */
    public CompletableFuture<StoredBytes> ask(
            ClusterImage image, Collection<PlacementGroupId> groups, Set<VolumeId> snapshotsOf) {
        return ask(
                image,
                new StoredBytes.Query(
                        List.copyOf(groups),
                        Optional.empty(),
                        Optional.of(snapshotsOf),
                        Optional.empty(),
                        Optional.empty()));
    }

    /** The same of a volume, its snapshots and some of its clones. */
    public CompletableFuture<StoredBytes> askFamily(
            ClusterImage image, Volume volume, List<Volume> clones) {
        Set<PlacementGroupId> groups = new HashSet<>(volume.slots());
        Set<VolumeId> family =
                clones.stream().map(Volume::id).collect(Collectors.toCollection(HashSet::new));
        Optional<Volume> next = Optional.of(volume);
        while (next.isPresent()) {
            family.add(next.get().id());
            next = next.get().origin().map(Origin::volume).flatMap(image.volumes()::find);
        }
        return ask(
                image,
                new StoredBytes.Query(
                        List.copyOf(groups),
                        Optional.empty(),
                        Optional.of(Set.of(volume.id())),
                        Optional.empty(),
                        Optional.of(new StoredCount.Scope(family, true))));
    }

    private CompletableFuture<StoredBytes> ask(ClusterImage image, StoredBytes.Query query) {
        Map<String, List<PlacementGroupId>> byNode = new TreeMap<>();
        for (PlacementGroupId group : query.groups()) {
            Optional.ofNullable(image.placementGroups().get(group))
                    .flatMap(this::counter)
                    .ifPresent(n -> byNode.computeIfAbsent(n, k -> new ArrayList<>()).add(group));
        }
        List<CompletableFuture<Optional<StoredBytes>>> answers = new ArrayList<>();
        byNode.forEach(
                (node, asked) ->
                        answers.add(
                                askNode(
                                        image.nodes().get(node),
                                        query.page(asked, new VolumeId(1)))));
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(
                        done ->
                                new StoredBytes(
                                        answers.stream()
                                                .flatMap(a -> Scheduler.join(a).stream())
                                                .flatMap(a -> a.groups().stream())
                                                .toList(),
                                        Optional.empty()));
    }

    /** The node that is to count a group. */
    private Optional<String> counter(PlacementGroup group) {
        Optional<String> any = Optional.empty();
        for (Replica replica : group.replicaSet().replicas()) {
            Optional<ReplicaStatus> status = seen.replica(replica, group.raftGroupId());
            if (status.isPresent()) {
                any = Optional.of(replica.node());
                if (status.get().role() == ReplicaStatus.Role.LEADER) {
                    return any;
                }
            }
        }
        return any;
    }

    private CompletableFuture<StoredBytes> pages(StorageNode node, StoredBytes.Query query) {
        return channel.request(
                        node.nativeAddress(),
                        Opcode.STORED_BYTES,
                        JsonBody.encode(query, ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenApply(body -> JsonBody.decode(body, StoredBytes.class))
                .thenCompose(
                        page ->
                                page.next().isEmpty()
                                        ? CompletableFuture.completedFuture(page)
                                        : pages(node, query.page(query.groups(), page.next().get()))
                                                .thenApply(page::followedBy));
    }

    private CompletableFuture<Optional<StoredBytes>> askNode(
            StorageNode node, StoredBytes.Query query) {
        return pages(node, query)
                .thenApply(Optional::of)
                .exceptionally(
                        failure -> {
                            LOG.debug("{} does not say what it stores", node.name(), failure);
                            return Optional.empty();
                        });
    }

    private static Map<VolumeId, Long> sums(Collection<Volume> volumes, StoredBytes answer) {
        Set<PlacementGroupId> counted = new HashSet<>();
        Map<VolumeId, Long> sums = new HashMap<>();
        for (StoredBytes.OfGroup group : answer.groups()) {
            counted.add(group.group());
            group.volumes()
                    .forEach(v -> sums.merge(v.volume(), v.shares().totalBytes(), Long::sum));
        }
        Map<VolumeId, Long> known = new HashMap<>();
        for (Volume volume : volumes) {
            if (counted.containsAll(volume.slots())) {
                known.put(volume.id(), sums.getOrDefault(volume.id(), 0L));
            }
        }
        return known;
    }
}
