package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the meta group has to survive: every failure that a pool survives. Pure.
 *
 * @param required the failure domains of the pools
 * @param needsFive whether a pool survives the loss of two nodes
 */
public record MetaRules(Set<Pool.Domain> required, boolean needsFive) {
    static final int SMALL = 3;
    static final int LARGE = 5;

    /** Of a new cluster. */
    static final MetaRules FIRST = new MetaRules(Set.of(Pool.Domain.NODE), false);

    static MetaRules of(ClusterImage image) {
        Collection<Pool> pools = Layout.of(image).pools().values();
        return new MetaRules(
                pools.stream().map(Pool::domain).collect(Collectors.toSet()),
                pools.stream().anyMatch(pool -> pool.replicas() == LARGE));
    }

    /** One clause for each failure that a pool is set to survive, and the meta group would not. */
    public static List<String> unmet(ClusterImage image) {
        int size = image.metaReplicas().replicas().size();
        List<StorageNode> members =
                image.metaReplicas().replicas().stream()
                        .flatMap(member -> Stream.ofNullable(image.nodes().get(member.node())))
                        .toList();
        List<String> unmet = new ArrayList<>();
        for (Pool pool : new TreeMap<>(Layout.of(image).pools()).values()) {
            String promise = "pool " + pool.name() + " is set to survive the loss of ";
            if (pool.replicas() == LARGE && size < LARGE) {
                unmet.add(promise + "two nodes");
            }
            if (pool.domain() != Pool.Domain.NODE && !survives(members, size, pool.domain())) {
                unmet.add(promise + "a " + pool.domain().name().toLowerCase(Locale.ROOT));
            }
        }
        return unmet;
    }

    /**
     * Whether a group keeps its quorum without any one domain. A node that names none may be in the
     * one that is lost.
     *
     * @param alive those of its {@code size} members that count
     */
    static boolean survives(List<StorageNode> alive, int size, Pool.Domain domain) {
        List<StorageNode> named =
                alive.stream().filter(node -> FailureDomains.names(domain, node)).toList();
        return !named.isEmpty()
                && named.stream()
                        .allMatch(
                                lost ->
                                        2
                                                        * named.stream()
                                                                .filter(
                                                                        node ->
                                                                                !FailureDomains
                                                                                        .share(
                                                                                                domain,
                                                                                                lost,
                                                                                                node))
                                                                .count()
                                                > size);
    }

    /**
     * Five members, unless three survive a failure that five would not, as with zones of three, one
     * and one nodes.
     *
     * @param staying the nodes that are not being drained
     * @param away names of those that cannot be counted on
     */
    int size(Collection<StorageNode> staying, Set<String> away) {
        if (needsFive) {
            return LARGE;
        }
        if (staying.size() < LARGE) {
            return SMALL;
        }
        List<StorageNode> usable =
                staying.stream().filter(node -> !away.contains(node.name())).toList();
        List<StorageNode> three = completed(List.of(), usable, SMALL);
        List<StorageNode> five = completed(List.of(), usable, LARGE);
        return Stream.of(Pool.Domain.values())
                        .filter(
                                domain ->
                                        required.contains(domain)
                                                || usable.stream()
                                                        .allMatch(
                                                                node ->
                                                                        FailureDomains.names(
                                                                                domain, node)))
                        .anyMatch(
                                domain ->
                                        survives(three, SMALL, domain)
                                                && !survives(five, LARGE, domain))
                ? SMALL
                : LARGE;
    }

    /** Up to so many, by those that share least with the others. */
    List<StorageNode> completed(List<StorageNode> first, Collection<StorageNode> among, int count) {
        List<StorageNode> chosen = new ArrayList<>(first);
        for (int i = first.size(); i < count; i++) {
            among.stream()
                    .filter(node -> !chosen.contains(node))
                    .min(
                            Comparator.<StorageNode>comparingInt(
                                            node ->
                                                    FailureDomains.metaCost(
                                                            required, count, node, chosen))
                                    .thenComparing(StorageNode::name))
                    .ifPresent(chosen::add);
        }
        return chosen;
    }
}
