package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What would be left of the groups if a node were lost now. Pure. */
public final class Survival {
    // A leader may send its first heartbeat before all followers have answered.
    private static final long NEW_LEADER_MS = 2_000;

    private Survival() {}

    /**
     * A group of which a node has a vote, or may have.
     *
     * @param placementGroup empty for the meta group
     * @param left voters on other nodes that are up and current; 0 if the members are not known
     * @param needed so many of them are a majority
     */
    public record Group(
            Optional<PlacementGroupId> placementGroup, int left, int needed, boolean ledByIt) {
        public boolean survives() {
            return left >= needed;
        }
    }

    /** The meta group first. */
    public static List<Group> without(ClusterImage image, ClusterSight sight, String node) {
        List<Group> groups = new ArrayList<>();
        for (GroupInSight group : GroupInSight.created(image, sight)) {
            Optional<LeaderView> view = group.known();
            if (view.isEmpty()) {
                boolean involved =
                        group.replicaSet().holders().stream()
                                .anyMatch(holder -> holder.node().equals(node));
                if (involved) {
                    groups.add(
                            new Group(
                                    group.group().placementGroup(),
                                    0,
                                    group.replicaSet().replicas().size() / 2 + 1,
                                    false));
                }
            } else if (votes(image, view.get(), node)) {
                groups.add(left(group, view.get(), dir -> isOn(image, dir, node)));
            }
        }
        return groups;
    }

    /**
     * The failure domains without which a group would not be served.
     *
     * @param domainOf such as a node's name or its zone
     */
    public static Set<String> needed(
            ClusterImage image, ClusterSight sight, Function<StorageNode, String> domainOf) {
        Set<String> needed = new HashSet<>();
        Function<UUID, Optional<String>> domain = dir -> image.nodeOfDataDir(dir).map(domainOf);
        for (GroupInSight group : GroupInSight.created(image, sight)) {
            if (group.known().isEmpty()) {
                group.replicaSet().holders().stream()
                        .flatMap(holder -> Stream.ofNullable(image.nodes().get(holder.node())))
                        .map(domainOf)
                        .forEach(needed::add);
                continue;
            }
            LeaderView view = group.known().get();
            for (UUID voter : view.members().voters()) {
                Optional<String> lost = domain.apply(voter);
                if (!left(group, view, dir -> domain.apply(dir).equals(lost)).survives()) {
                    lost.ifPresent(needed::add);
                }
            }
        }
        return needed;
    }

    /**
     * Whether the node seems needed only by groups that are changing their members or their leader.
     * The next heartbeats tell who is current in them.
     *
     * @param ledLately of a Raft group
     */
    public static boolean awaitsNews(
            ClusterImage image, ClusterSight sight, String node, Predicate<UUID> ledLately) {
        Set<Optional<PlacementGroupId>> needy =
                without(image, sight, node).stream()
                        .filter(group -> !group.survives())
                        .map(Group::placementGroup)
                        .collect(Collectors.toSet());
        return !needy.isEmpty()
                && GroupInSight.created(image, sight).stream()
                        .filter(group -> needy.contains(group.group().placementGroup()))
                        .allMatch(
                                group ->
                                        group.known()
                                                .map(view -> view.stableMs() < NEW_LEADER_MS)
                                                .orElseGet(
                                                        () ->
                                                                ledLately.test(
                                                                        group.group()
                                                                                .raftGroupId())));
    }

    private static boolean votes(ClusterImage image, LeaderView view, String node) {
        return view.members().voters().stream().anyMatch(dir -> isOn(image, dir, node));
    }

    private static Group left(GroupInSight group, LeaderView view, Predicate<UUID> lost) {
        Set<UUID> voters = view.members().voters();
        long left =
                voters.stream()
                        .filter(lost.negate())
                        .filter(view.members()::isSound)
                        .filter(view::isCurrent)
                        .count();
        return new Group(
                group.group().placementGroup(),
                (int) left,
                voters.size() / 2 + 1,
                lost.test(view.leader()));
    }

    private static boolean isOn(ClusterImage image, UUID dataDir, String node) {
        return image.nodeOfDataDir(dataDir).map(StorageNode::name).filter(node::equals).isPresent();
    }
}
