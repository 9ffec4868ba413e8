package io.mirach.server.probation;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Who probes whom. Of the nodes that share groups with a data dir, the three whose names follow its
 * own node's probe it. So each node probes about as many dirs as it has, times three. Pure.
 */
final class Probers {
    private static final int PER_DATA_DIR = 3;

    /**
     * @param distant whether it is in another zone than the prober
     */
    record Target(
            UUID dataDir, String node, String nativeAddress, String raftAddress, boolean distant) {}

    private Probers() {}

    static List<Target> targetsOf(String prober, ClusterImage image) {
        StorageNode self = image.nodes().get(prober);
        if (self == null) {
            return List.of();
        }
        Map<UUID, NavigableSet<String>> sharers = new HashMap<>();
        Stream.concat(
                        Stream.of(image.metaReplicas()),
                        image.placementGroups().values().stream().map(PlacementGroup::replicaSet))
                .map(ReplicaSet::replicas)
                .forEach(replicas -> note(replicas, sharers));
        List<Target> near = new ArrayList<>();
        for (StorageNode node : image.nodes().values()) {
            for (DataDir dir : node.dataDirs()) {
                NavigableSet<String> nodes = sharers.get(dir.id());
                if (nodes != null && nodes.contains(prober) && !node.name().equals(prober)) {
                    near.add(
                            new Target(
                                    dir.id(),
                                    node.name(),
                                    node.nativeAddress(),
                                    dir.raftAddress(),
                                    !node.zone().equals(self.zone())));
                }
            }
        }
        near.sort(Comparator.comparing(Target::node).thenComparing(Target::dataDir));
        List<Target> targets = new ArrayList<>();
        for (Target each : near) {
            NavigableSet<String> nodes = requireNonNull(sharers.get(each.dataDir()));
            if (following(each.node(), nodes).anyMatch(prober::equals)) {
                targets.add(each);
            }
        }
        return withWitness(targets, near);
    }

    /** A node is judged by comparison with another. With few groups, a prober may lack one. */
    private static List<Target> withWitness(List<Target> targets, List<Target> near) {
        if (targets.stream().map(Target::node).distinct().count() != 1) {
            return targets;
        }
        String only = targets.get(0).node();
        return Stream.concat(
                        targets.stream(),
                        near.stream().filter(each -> !each.node().equals(only)).limit(1))
                .toList();
    }

    private static void note(List<Replica> replicas, Map<UUID, NavigableSet<String>> sharers) {
        for (Replica replica : replicas) {
            NavigableSet<String> nodes =
                    sharers.computeIfAbsent(replica.dataDir(), dir -> new TreeSet<>());
            replicas.forEach(other -> nodes.add(other.node()));
        }
    }

    private static Stream<String> following(String node, NavigableSet<String> nodes) {
        return Stream.concat(nodes.tailSet(node, false).stream(), nodes.headSet(node).stream())
                .limit(PER_DATA_DIR);
    }
}
