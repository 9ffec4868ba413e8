package io.mirach.server.placement;

import static io.mirach.server.placement.MetaRules.LARGE;
import static io.mirach.server.placement.MetaRules.SMALL;

import io.mirach.model.NodeDuty;
import io.mirach.model.Pool;
import io.mirach.model.Replica;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Gives the meta group three members or five, as {@link MetaRules} says. Pure. */
final class MetaPlan {
    private MetaPlan() {}

    static Optional<Step> next(Load load) {
        Load.Weighed meta = load.groups.get(0);
        ReplicaSet set = meta.seen.replicaSet();
        if (set.move().isPresent() || meta.seen.known().isEmpty()) {
            return Optional.empty();
        }
        List<StorageNode> staying = staying(load);
        int wanted = load.metaRules.size(staying, load.sight.away());
        if (set.replicas().size() == wanted) {
            return Optional.empty();
        }
        return Optional.of(wanted == LARGE ? grown(load, meta) : shrunk(load, meta))
                .filter(members -> members.size() == wanted)
                .filter(
                        members ->
                                staying.size() < LARGE || !weakens(load, set.replicas(), members))
                .map(
                        members ->
                                new GroupStep.ResizeMetaGroup(
                                        meta.seen.group(), set.version(), members));
    }

    /** Whether it is about to drop members, which then need no other place. */
    static boolean shrinks(Load load) {
        List<StorageNode> staying = staying(load);
        return staying.size() >= SMALL
                && load.metaRules.size(staying, load.sight.away())
                        < load.image.metaReplicas().replicas().size();
    }

    private static List<StorageNode> staying(Load load) {
        return load.image.nodes().values().stream()
                .filter(node -> node.duty().state() != NodeDuty.State.DRAINING)
                .toList();
    }

    /**
     * Whether a domain would get the quorum. A pool of five replicas outweighs the domains that no
     * pool requires.
     */
    private static boolean weakens(Load load, List<Replica> before, List<Replica> after) {
        MetaRules rules = load.metaRules;
        return Stream.of(Pool.Domain.values())
                .filter(domain -> !rules.needsFive() || rules.required().contains(domain))
                .anyMatch(
                        domain -> survives(load, before, domain) && !survives(load, after, domain));
    }

    private static List<Replica> grown(Load load, Load.Weighed meta) {
        if (!meta.seen.isWhole()) {
            return List.of();
        }
        Map<StorageNode, Replica> places = new HashMap<>();
        load.dirsFor(meta).stream()
                .filter(dir -> load.hasSpace(dir, meta, false))
                .forEach(dir -> places.putIfAbsent(dir.host.node, dir.place));
        meta.replicas.forEach(member -> places.put(load.image.nodes().get(member.node()), member));
        List<StorageNode> before =
                meta.replicas.stream()
                        .map(member -> load.image.nodes().get(member.node()))
                        .toList();
        return load.metaRules.completed(before, places.keySet(), LARGE).stream()
                .map(places::get)
                .toList();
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
                .flatMap(
                        leader ->
                                load
                                        .metaRules
                                        .completed(List.of(leader), sound.keySet(), SMALL)
                                        .stream())
                .map(sound::get)
                .toList();
    }

    private static boolean survives(Load load, List<Replica> members, Pool.Domain domain) {
        List<StorageNode> alive =
                members.stream()
                        .filter(member -> !load.sight.away().contains(member.node()))
                        .flatMap(member -> load.image.nodeOfDataDir(member.dataDir()).stream())
                        .toList();
        return MetaRules.survives(alive, members.size(), domain);
    }
}
