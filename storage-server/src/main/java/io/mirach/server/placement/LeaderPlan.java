package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.server.probation.Rank;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Who should lead: the preferred leader, unless its node is to be left alone, another replica has a
 * better rank, or it is unproven. One change at a time: each stops its group for a moment. Pure.
 */
final class LeaderPlan {
    // A leader on a node that is to be left alone need not rest first; but a hand-over takes a
    // moment.
    private static final long ATTEMPT_MS = 1_000;

    private final ClusterImage image;
    private final ClusterSight sight;
    private final List<GroupInSight> groups;
    // Busy with catching up in some group, however current they are in others.
    private final Set<UUID> behind = new HashSet<>();

    private LeaderPlan(ClusterImage image, ClusterSight sight, List<GroupInSight> groups) {
        this.image = image;
        this.sight = sight;
        this.groups = groups;
        for (GroupInSight group : groups) {
            group.leader()
                    .ifPresent(
                            view ->
                                    view.members().up().stream()
                                            .filter(
                                                    dir ->
                                                            view.members().include(dir)
                                                                    && !view.isCurrent(dir))
                                            .forEach(behind::add));
        }
    }

    static Optional<Step> next(ClusterImage image, ClusterSight sight, List<GroupInSight> groups) {
        LeaderPlan plan = new LeaderPlan(image, sight, groups);
        return groups.stream()
                .flatMap(group -> group.known().flatMap(view -> plan.move(group, view)).stream())
                .findFirst();
    }

    private Optional<Step> move(GroupInSight group, LeaderView view) {
        // What the meta leader holds against its own dir is lost if it moves before that dir has
        // heard of it. The dir then hands over all its groups by itself.
        boolean leaderStays =
                group.group().placementGroup().isEmpty()
                        ? isAble(group, view, view.leader())
                        : mayLead(group, view, view.leader());
        if (leaderStays && rank(group, view.leader()) != Rank.SOUND) {
            return Optional.empty();
        }
        Optional<UUID> preferred =
                preferredLeader(group)
                        .filter(dir -> mayLead(group, view, dir) && isRested(view, dir))
                        .or(() -> inLeadingZone(group, view));
        boolean due =
                leaderStays
                        ? view.stableMs() >= PlacementDriver.LEADER_REST_MS
                        : view.stableMs() >= ATTEMPT_MS;
        if (!due) {
            return Optional.empty();
        }
        Optional<UUID> to =
                leaderStays
                        ? preferred
                        : preferred.or(
                                () ->
                                        group.replicaSet().replicas().stream()
                                                .map(Replica::dataDir)
                                                .filter(dir -> mayLead(group, view, dir))
                                                .min(
                                                        Comparator.<UUID, Boolean>comparing(
                                                                        behind::contains)
                                                                .thenComparingInt(this::leadsNow)));
        // A slow leader is better than one that may hold a wrong block, or that serves nothing.
        boolean serves = isListed(group, view.leader());
        if (to.isEmpty() && (!serves || group.proofs().unproven(view.leader()))) {
            to =
                    view.members().voters().stream()
                            .filter(dir -> isListed(group, dir) && view.isUseful(dir))
                            .filter(dir -> !serves || !group.proofs().unproven(dir))
                            .min(Comparator.comparing(group.proofs()::unproven));
        }
        return to.filter(dir -> !dir.equals(view.leader()))
                .map(dir -> new GroupStep.MoveLeader(group.group(), view.leader(), dir));
    }

    /** A dir that is behind keeps what it leads, and gets more only for lack of another. */
    private boolean isRested(LeaderView view, UUID dir) {
        return dir.equals(view.leader()) || !behind.contains(dir);
    }

    /** The leader itself, if it will do. */
    private Optional<UUID> inLeadingZone(GroupInSight group, LeaderView view) {
        return group.pool()
                .leadingZone()
                .flatMap(
                        zone ->
                                group.replicaSet().replicas().stream()
                                        .filter(
                                                replica ->
                                                        image.nodes()
                                                                .get(replica.node())
                                                                .zone()
                                                                .equals(zone))
                                        .map(Replica::dataDir)
                                        .filter(
                                                dir ->
                                                        mayLead(group, view, dir)
                                                                && isRested(view, dir))
                                        .min(
                                                Comparator.comparing(
                                                        dir -> !dir.equals(view.leader()))));
    }

    private Optional<UUID> preferredLeader(GroupInSight group) {
        return group.group()
                .placementGroup()
                .map(image.placementGroups()::get)
                .map(PlacementGroup::preferredLeader);
    }

    /** Whether it is able, and no other able replica has a better rank. */
    private boolean mayLead(GroupInSight group, LeaderView view, UUID dir) {
        Rank rank = rank(group, dir);
        return isAble(group, view, dir)
                && (rank == Rank.SOUND
                        || view.members().voters().stream()
                                .filter(other -> rank(group, other).isBetterThan(rank))
                                .noneMatch(other -> isAble(group, view, other)));
    }

    private Rank rank(GroupInSight group, UUID dir) {
        return sight.ranks().of(dir, group.group().placementGroup());
    }

    private boolean isAble(GroupInSight group, LeaderView view, UUID dir) {
        boolean leaves =
                group.replicaSet().move().filter(m -> m.from().dataDir().equals(dir)).isPresent();
        return !leaves
                && isListed(group, dir)
                && !group.proofs().unproven(dir)
                && view.members().voters().contains(dir)
                && view.isCurrent(dir)
                && image.nodeOfDataDir(dir).filter(this::takesLeaders).isPresent();
    }

    /** A former replica votes until it is dismissed, and may be elected. No request reaches it. */
    private static boolean isListed(GroupInSight group, UUID dir) {
        return group.replicaSet().holders().stream().anyMatch(each -> each.dataDir().equals(dir));
    }

    private boolean takesLeaders(StorageNode node) {
        return node.duty().state() == NodeDuty.State.IN_SERVICE
                && !node.duty().inMaintenance(sight.nowMs());
    }

    private int leadsNow(UUID dir) {
        return (int)
                groups.stream()
                        .filter(g -> g.leader().filter(v -> v.leader().equals(dir)).isPresent())
                        .count();
    }
}
