package io.mirach.server.chunk.service;

import io.mirach.model.PlacementGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicas that this node serves. While one moves between its data dirs, a group has two here.
 * Requests name only the group, and go to the one that leads. Thread-safe.
 */
final class ServedGroups {
    // No list is empty, and none is changed. The oldest replica comes first.
    private final Map<PlacementGroupId, List<ServedGroup>> groups = new ConcurrentHashMap<>();

    /** Takes the place of what its data dir had of the group. Returns whether it is new. */
    synchronized boolean add(ServedGroup added) {
        List<ServedGroup> replicas = new ArrayList<>(groups.getOrDefault(added.id(), List.of()));
        if (replicas.stream().anyMatch(added::isSameAs)) {
            return false;
        }
        replicas.removeIf(replica -> replica.dataDir().equals(added.dataDir()));
        replicas.add(added);
        groups.put(added.id(), List.copyOf(replicas));
        return true;
    }

    synchronized void removeIf(Predicate<ServedGroup> goes) {
        for (PlacementGroupId id : groups.keySet()) {
            groups.computeIfPresent(
                    id,
                    (same, replicas) -> {
                        List<ServedGroup> left = replicas.stream().filter(goes.negate()).toList();
                        return left.isEmpty() ? null : left;
                    });
        }
    }

    /** The replica that answers for a group. */
    @Nullable ServedGroup get(PlacementGroupId id) {
        List<ServedGroup> replicas = groups.get(id);
        return replicas == null ? null : answering(replicas);
    }

    /** The same of every group. */
    List<ServedGroup> all() {
        return groups.values().stream().map(ServedGroups::answering).toList();
    }

    boolean contains(ServedGroup replica) {
        return groups.getOrDefault(replica.id(), List.of()).contains(replica);
    }

    private static ServedGroup answering(List<ServedGroup> replicas) {
        for (int i = 1; i < replicas.size(); i++) {
            if (replicas.get(i).leads()) {
                return replicas.get(i);
            }
        }
        return replicas.get(0);
    }
}
