package io.mirach.server.chunk.service;

import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas that this node serves. While one moves between its data dirs, a group has two here.
 * Most requests name only the group, and go to the one that leads. Thread-safe.
 */
final class ServedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(ServedGroups.class);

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

    /** Null unless that data dir serves the group. */
    @Nullable ServedGroup get(PlacementGroupId id, UUID dataDir) {
        for (ServedGroup replica : groups.getOrDefault(id, List.of())) {
            if (replica.dataDir().equals(dataDir)) {
                return replica;
            }
        }
        return null;
    }

    /** The replica that answers for each group. */
    List<ServedGroup> all() {
        return groups.values().stream().map(ServedGroups::answering).toList();
    }

    /** A write has taken so long at this node. */
    void wrote(PlacementGroupId id, long nanos) {
        if (nanos >= ServedGroup.LONGEST_BRAKED_NANOS) {
            groups.getOrDefault(id, List.of()).forEach(ServedGroup::hurry);
        }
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

    /** As {@link #read}, on a reader thread of the group's data dir. */
    <R> CompletableFuture<R> readOnThread(ServedGroup group, Supplier<R> work) {
        return group.dir().readers().submit(() -> read(group, work));
    }

    /** Runs a read of a group's store, reports damage, and fails with what the client is told. */
    <R> R read(ServedGroup group, Supplier<R> work) {
        ChunkStore store = group.machine().store();
        try {
            return work.get();
        } catch (DamagedBlockException e) {
            throw group.machine().damageListener().refusal(group.machine().groupId(), e);
        } catch (StoreException e) {
            if (!contains(group)) {
                throw new MirachException(
                        ErrorCode.NO_SUCH_PLACEMENT_GROUP, group.id() + " left this node", e);
            }
            if (group.machine().store() != store) {
                throw new MirachException(
                        ErrorCode.NOT_READY, group.id() + " is being brought up here", e);
            }
            if (e.isShortage()) {
                throw new MirachException(ErrorCode.BACK_PRESSURED, e.getMessage(), e);
            }
            LOG.error("{} cannot be read", group.id(), e);
            group.stepAside();
            throw new MirachException(ErrorCode.DAMAGED_BLOCK, e.getMessage(), e);
        }
    }
}
