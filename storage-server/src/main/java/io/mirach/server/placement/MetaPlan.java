package io.mirach.server.placement;

import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives the meta group five members while there are five nodes, and three when there are fewer.
 * Pure.
 */
final class MetaPlan {
    static final int SMALL = 3;
    static final int LARGE = 5;

    private MetaPlan() {}

    static Optional<Step> next(Load load) {
        Load.Weighed meta = load.groups.get(0);
        ReplicaSet set = meta.seen.replicaSet();
        if (set.move().isPresent() || meta.seen.known().isEmpty()) {
            return Optional.empty();
        }
        long staying =
                load.image.nodes().values().stream()
                        .filter(node -> node.duty().state() != NodeDuty.State.DRAINING)
                        .count();
        int wanted = staying >= LARGE ? LARGE : SMALL;
        if (set.replicas().size() == wanted) {
            return Optional.empty();
        }
        return Optional.of(wanted == LARGE ? grown(load, meta) : shrunk(load, meta))
                .filter(members -> members.size() == wanted)
                .map(
                        members ->
                                new GroupStep.ResizeMetaGroup(
                                        meta.seen.group(), set.version(), members));
    }

    /** Not if a zone or rack would get the majority that has none now. */
    private static List<Replica> grown(Load load, Load.Weighed meta) {
        if (!meta.seen.isWhole()) {
            return List.of();
        }
        Map<StorageNode, Replica> places = new HashMap<>();
        load.dirsFor(meta).stream()
                .filter(dir -> dir.hasSpace(meta))
                .forEach(dir -> places.putIfAbsent(dir.host.node, dir.place));
        meta.replicas.forEach(member -> places.put(load.image.nodes().get(member.node()), member));
        List<StorageNode> before =
                meta.replicas.stream()
                        .map(member -> load.image.nodes().get(member.node()))
                        .toList();
        List<StorageNode> after = completed(before, places.keySet(), LARGE);
        return Stream.of(Pool.Domain.values())
                        .anyMatch(domain -> survives(before, domain) && !survives(after, domain))
                ? List.of()
                : after.stream().map(places::get).toList();
    }

    /** The leader stays: others look for it among the members. */
    private static List<Replica> shrunk(Load load, Load.Weighed meta) {
        LeaderView view = meta.seen.known().orElseThrow();
        Map<StorageNode, Replica> sound = new HashMap<>();
        for (Replica member : meta.replicas) {
            if (view.members().voters().contains(member.dataDir())
                    && view.isUseful(member.dataDir())) {
                load.dir(member).ifPresent(dir -> sound.put(dir.host.node, member));
            }
        }
        return load.image.nodeOfDataDir(view.leader()).filter(sound::containsKey).stream()
                .flatMap(leader -> completed(List.of(leader), sound.keySet(), SMALL).stream())
                .map(sound::get)
                .toList();
    }

    private static boolean survives(List<StorageNode> members, Pool.Domain domain) {
        return members.stream()
                .allMatch(
                        lost ->
                                2
                                                * members.stream()
                                                        .filter(
                                                                member ->
                                                                        FailureDomains.share(
                                                                                domain, lost,
                                                                                member))
                                                        .count()
                                        < members.size());
    }

    /** Up to so many, by those that share least with the others. */
    static List<StorageNode> completed(
            List<StorageNode> first, Collection<StorageNode> among, int count) {
        List<StorageNode> chosen = new ArrayList<>(first);
        for (int i = first.size(); i < count; i++) {
            among.stream()
                    .filter(node -> !chosen.contains(node))
                    .min(
                            Comparator.<StorageNode>comparingInt(
                                            node ->
                                                    FailureDomains.cost(
                                                            GroupInSight.META_RULES, node, chosen))
                                    .thenComparing(StorageNode::name))
                    .ifPresent(chosen::add);
        }
        return chosen;
    }
}
