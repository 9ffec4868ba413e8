package io.mirach.client.routing;

import io.mirach.client.routing.LeaderRouter.Group;
import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.model.ClusterImage;
import io.mirach.model.GroupTable;
import io.mirach.model.NodeTable;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Where the members of one group listen, by the newest cluster map. Thread-safe. */
final class GroupAddresses {
    /** The targets, and the parts of the map that they follow from. Most changes leave those. */
    private record Members(
            ReplicaSet meta, GroupTable groups, NodeTable nodes, List<Target> targets) {
        // A new part that is equal costs a lookup; comparing it would cost more.
        @SuppressWarnings("ReferenceEquality")
        boolean holdIn(ClusterImage image) {
            return meta == image.metaReplicas()
                    && groups == image.placementGroups()
                    && nodes == image.nodes();
        }
    }

    private final Group group;
    private final Supplier<ClusterImage> image;
    private volatile Optional<Members> members = Optional.empty();

    GroupAddresses(Group group, Supplier<ClusterImage> image) {
        this.group = group;
        this.image = image;
    }

    List<Target> targets() {
        ClusterImage current = image.get();
        Optional<Members> known = members;
        if (known.isPresent() && known.get().holdIn(current)) {
            return known.get().targets();
        }
        List<Target> targets = new ArrayList<>();
        ReplicaSet replicas = group.replicas().apply(current);
        for (Replica replica : replicas.holders()) {
            var node = current.nodes().get(replica.node());
            if (node != null) {
                targets.add(new Target(replica.dataDir(), node.nativeAddress()));
            }
        }
        members =
                Optional.of(
                        new Members(
                                current.metaReplicas(),
                                current.placementGroups(),
                                current.nodes(),
                                List.copyOf(targets)));
        return targets;
    }

    /**
     * A voter of the meta group may be elected after the map has dropped it. Without heartbeats it
     * would never hand over.
     */
    Optional<Target> findLeader(List<Target> targets, UUID dataDir) {
        Optional<Target> member = find(targets, dataDir);
        if (member.isPresent() || dataDir == null || group.id().isPresent()) {
            return member;
        }
        return image.get()
                .nodeOfDataDir(dataDir)
                .map(node -> new Target(dataDir, node.nativeAddress()));
    }

    /**
     * A hint goes before the preferred leader, and that before the next in turn.
     *
     * @param lastTried null if none was
     */
    Optional<Target> nextToTry(List<Target> targets, UUID lastTried, Optional<UUID> hint) {
        if (targets.isEmpty()) {
            return Optional.empty();
        }
        Optional<Target> hinted =
                hint.filter(dataDir -> !dataDir.equals(lastTried))
                        .flatMap(dataDir -> findLeader(targets, dataDir));
        if (hinted.isPresent()) {
            return hinted;
        }
        if (lastTried == null) {
            return group.firstGuess()
                    .flatMap(guess -> find(targets, guess))
                    .or(() -> Optional.of(targets.get(0)));
        }
        int last = find(targets, lastTried).map(targets::indexOf).orElse(-1);
        return Optional.of(targets.get((last + 1) % targets.size()));
    }

    static Optional<Target> find(List<Target> targets, UUID dataDir) {
        for (Target target : targets) {
            if (target.dataDir().equals(dataDir)) {
                return Optional.of(target);
            }
        }
        return Optional.empty();
    }
}
