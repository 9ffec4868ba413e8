package io.mirach.client.routing;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.Stalls;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds a client's requests that are stuck, and the nodes behind that. A node that is found out of
 * reach is probed until it answers, also when no request waits for it any more. Thread-safe; never
 * blocks.
 */
final class StallWatch {
    // Several failovers.
    private static final Duration STUCK = Duration.ofSeconds(15);

    private final Function<String, CompletableFuture<?>> probe;
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();

    /**
     * @param probe sends data to a native address
     */
    StallWatch(Function<String, CompletableFuture<?>> probe) {
        this.probe = probe;
    }

    /** What is known now; begins the probes for the next look. */
    Optional<Stalls> look(ClusterImage image, Map<PlacementGroupId, Duration> waits) {
        List<Stalls.Stuck> stuck =
                waits.entrySet().stream()
                        .filter(wait -> wait.getValue().compareTo(STUCK) >= 0)
                        .sorted(Map.Entry.comparingByKey())
                        .limit(Stalls.MAX_ITEMS)
                        .map(wait -> new Stalls.Stuck(wait.getKey(), wait.getValue().toMillis()))
                        .toList();
        if (stuck.isEmpty() && unreachable.isEmpty()) {
            return Optional.empty();
        }
        Set<String> members =
                stuck.stream()
                        .flatMap(
                                each ->
                                        Stream.ofNullable(
                                                image.placementGroups().get(each.group())))
                        .flatMap(group -> group.replicaSet().holders().stream())
                        .map(Replica::node)
                        .collect(Collectors.toSet());
        Set<String> doubted =
                image.nodes().values().stream()
                        .filter(
                                node ->
                                        members.contains(node.name())
                                                || unreachable.contains(node.nativeAddress()))
                        .map(StorageNode::nativeAddress)
                        .collect(Collectors.toSet());
        unreachable.retainAll(doubted);
        doubted.forEach(
                address ->
                        probe.apply(address)
                                .whenComplete((reply, failure) -> probed(address, failure)));
        return Optional.of(
                new Stalls(stuck, unreachable.stream().sorted().limit(Stalls.MAX_ITEMS).toList()));
    }

    /** A node that is late or refuses is busy, not out of reach. */
    private void probed(String address, Throwable failure) {
        if (failure == null) {
            unreachable.remove(address);
        } else if (FutureFailure.cause(failure) instanceof MirachException e
                && e.code() == ErrorCode.UNREACHABLE) {
            unreachable.add(address);
        }
    }
}
