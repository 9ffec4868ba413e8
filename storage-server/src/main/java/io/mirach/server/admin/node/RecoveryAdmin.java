package io.mirach.server.admin.node;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.ErrorView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.RecoveryView;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.GroupRecovery;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.Salvage;
import io.mirach.server.admin.health.LostWrites;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.recovery.Survivors;
import java.time.Clock;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a placement group that lost its majority for good go on from one replica, with possible
 * loss; for the meta leader. Blocks: called on the HTTP server's threads only. Thread-safe.
 */
public final class RecoveryAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryAdmin.class);

    private final MetaLeader leader;
    private final NodeObservations seen;
    private final Clock clock;
    private final Supplier<UUID> ids;

    public RecoveryAdmin(
            MetaLeader leader, NodeObservations seen, Clock clock, Supplier<UUID> ids) {
        this.leader = leader;
        this.seen = seen;
        this.clock = clock;
        this.ids = ids;
    }

    /**
     * @param empty whether the group is to begin anew with nothing
     */
    public RecoveryView look(int pg, Optional<String> from, boolean empty)
            throws InterruptedException {
        if (empty && from.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a group that is recreated empty uses no surviving replica")
                    .withRemedy("mirach pg recover pg" + pg + " --dry-run");
        }
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        RecoveryView view = view(image, leader.state().moves(), leader.requireGroup(pg), from);
        return empty ? emptied(image, leader.requireGroup(pg), view) : view;
    }

    /** The same, if nothing is left to go on from. */
    private RecoveryView emptied(ClusterImage image, PlacementGroup group, RecoveryView view) {
        Optional<Replica> place = FreshStart.place(image, group, seen, clock.millis());
        Optional<RecoveryView.Refusal> refusal;
        if (view.survivor().isPresent()) {
            refusal =
                    view.refusal()
                            .or(
                                    () ->
                                            refuse(
                                                    ErrorCode.CONFLICT,
                                                    group.id()
                                                            + " need not begin empty: the replica on"
                                                            + " node '"
                                                            + view.survivor().get()
                                                            + "' can be used",
                                                    "mirach pg recover "
                                                            + group.id()
                                                            + " --dry-run"));
        } else if (view.refusal()
                .filter(why -> !why.code().equals(ErrorCode.NOT_ENOUGH_NODES.name()))
                .isPresent()) {
            refusal = view.refusal();
        } else if (FreshStart.isUnderWay(group) && place.equals(survivorOf(group))) {
            refusal =
                    refuse(
                            ErrorCode.CONFLICT,
                            group.id() + " is already being recreated there",
                            "mirach pg ls --watch");
        } else {
            refusal =
                    place.isPresent()
                            ? Optional.empty()
                            : refuse(
                                    ErrorCode.NOT_ENOUGH_NODES,
                                    "no node is there that could take " + group.id(),
                                    "mirach node ls");
        }
        return new RecoveryView(
                view.pg(),
                view.underWay(),
                refusal,
                place.map(Replica::node),
                view.replicas(),
                view.newestIndex(),
                Math.max(0, view.newestIndex()),
                view.volumes());
    }

    private static Optional<Replica> survivorOf(PlacementGroup group) {
        return group.recovery().map(GroupRecovery::survivor);
    }

    /** Returns once the survivor has taken over, or after a while. */
    public RecoveryView recover(int pg, RecoverRequest request) throws InterruptedException {
        if (!request.acceptDataLoss()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "what only the lost replicas had is lost by this: say that you accept"
                                    + " it")
                    .withRemedy("mirach pg recover pg" + pg + " --accept-data-loss");
        }
        RecoveryView before = look(pg, request.from(), request.empty());
        if (before.refusal().isPresent()) {
            RecoveryView.Refusal refusal = before.refusal().get();
            throw new ErrorView(refusal.code(), refusal.detail(), refusal.remedy()).toException();
        }
        if (request.empty()) {
            Replica place =
                    FreshStart.place(
                                    leader.readyImage(),
                                    leader.requireGroup(pg),
                                    seen,
                                    clock.millis())
                            .orElseThrow();
            FreshStart.claims(leader.requireGroup(pg), place).forEach(leader::change);
            return recover(pg, before, place, FreshStart.APPLIED_NOTHING);
        }
        RemainingReplica survivor =
                left(leader.readyImage(), leader.requireGroup(pg)).stream()
                        .filter(l -> l.replica().node().equals(before.survivor().orElseThrow()))
                        .filter(RemainingReplica::isUsable)
                        .max(RemainingReplica.BEST_LAST)
                        .orElseThrow();
        return recover(
                pg,
                before,
                survivor.replica(),
                Math.max(FreshStart.APPLIED_NOTHING + 1, survivor.applied()));
    }

    private RecoveryView recover(int pg, RecoveryView before, Replica survivor, long applied) {
        PlacementGroup group = leader.requireGroup(pg);
        if (group.state() == PlacementGroup.State.CREATING) {
            // Some of its nodes will never create it. Only what was created can be recovered, in
            // all releases: they must make the same of the log.
            leader.change(new GroupCommand.ActivateGroup(group.id()));
        }
        UUID raftGroupId = ids.get();
        var order =
                new GroupCommand.RecoverGroup(
                        group.id(),
                        group.raftGroupId(),
                        group.replicaSet().version(),
                        survivor,
                        raftGroupId,
                        clock.millis(),
                        applied,
                        before.newestIndex());
        leader.change(
                leader.level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                        ? new DoubtCommand.RecoverAndMark(order)
                        : order);
        LOG.warn(
                "{} is recovered with possible loss at an administrator's request, as Raft group {}"
                        + " instead of {}: {}",
                group.id(),
                raftGroupId,
                group.raftGroupId(),
                before);
        ClusterImage image =
                leader.settled(
                        current ->
                                Optional.ofNullable(current.placementGroups().get(group.id()))
                                        .filter(g -> g.raftGroupId().equals(raftGroupId))
                                        .filter(g -> g.state() == PlacementGroup.State.RECOVERING)
                                        .isEmpty());
        boolean underWay =
                requireNonNull(image.placementGroups().get(group.id())).state()
                        == PlacementGroup.State.RECOVERING;
        return new RecoveryView(
                pg,
                underWay,
                Optional.empty(),
                before.survivor(),
                before.replicas(),
                before.newestIndex(),
                before.missingEntries(),
                before.volumes());
    }

    public void discard(int pg) {
        LostWrites lost = new LostWrites(leader.readyImage(), seen);
        // First, since the hold ends with the witnesses.
        if (leader.level().inForce() >= ClusterLevel.SAFE_DEFAULTS) {
            lost.placementGroups().stream()
                    .filter(group -> group.value() == pg)
                    .forEach(
                            group ->
                                    leader.change(
                                            new DoubtCommand.AcceptLostWrites(
                                                    group, clock.millis(), ids.get())));
        }
        if (lost.discard(pg, leader) && (pg == 0 || leader.requireGroup(pg).recovery().isEmpty())) {
            return;
        }
        PlacementGroup group = leader.requireGroup(pg);
        if (group.recovery().isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "pg" + pg + " was never recovered with loss")
                    .withRemedy("mirach pg ls");
        }
        leader.change(new GroupCommand.DiscardReplaced(group.id(), group.raftGroupId()));
        LOG.warn(
                "What {} was before its recovery is deleted at an administrator's request",
                group.id());
    }

    private List<RemainingReplica> left(ClusterImage image, PlacementGroup group) {
        return group.replicaSet().holders().stream()
                .map(replica -> left(image, group, replica))
                .toList();
    }

    /** Also those that the map does not know as members. */
    private List<RemainingReplica> left(ClusterImage image, PlacementGroup group, Set<UUID> dirs) {
        return dirs.stream()
                .flatMap(
                        dir ->
                                image
                                        .nodeOfDataDir(dir)
                                        .map(node -> new Replica(node.name(), dir))
                                        .stream())
                .map(replica -> left(image, group, replica))
                .toList();
    }

    private RemainingReplica left(ClusterImage image, PlacementGroup group, Replica replica) {
        UUID raftGroup = group.holdingRaftGroup();
        // A node that came back with other data dirs is not the one it was.
        boolean up =
                image.nodeOfDataDir(replica.dataDir()).isPresent() && seen.isUp(replica.node());
        Optional<NodeHeartbeat.ReplicaReport> report =
                seen.of(replica.node()).stream()
                        .flatMap(beat -> beat.replicas().stream())
                        .filter(r -> r.dataDir().equals(replica.dataDir()))
                        .filter(r -> r.status().groupId().equals(raftGroup))
                        .findFirst();
        boolean mixed =
                report.flatMap(NodeHeartbeat.ReplicaReport::salvage)
                        .map(Salvage::mixed)
                        .or(
                                () ->
                                        seen.backfill(replica, raftGroup)
                                                .flatMap(NodeHeartbeat.Backfill::mixed))
                        .orElse(false);
        boolean unproven = Proofs.of(group).unproven(replica.dataDir());
        return new RemainingReplica(replica, report, up, mixed, unproven);
    }

    RecoveryView view(
            ClusterImage image, SlotMoves moves, PlacementGroup group, Optional<String> from) {
        List<RemainingReplica> left = left(image, group);
        Optional<RemainingReplica> survivor =
                left.stream()
                        .filter(RemainingReplica::isUsable)
                        .filter(
                                l ->
                                        from.filter(node -> !node.equals(l.replica().node()))
                                                .isEmpty())
                        .max(RemainingReplica.BEST_LAST);
        long newest =
                left.stream()
                        .mapToLong(RemainingReplica::newest)
                        .max()
                        .orElse(RemainingReplica.UNKNOWN);
        return new RecoveryView(
                group.id().value(),
                group.state() == PlacementGroup.State.RECOVERING,
                refusal(image, group, left, survivor, from),
                survivor.map(l -> l.replica().node()),
                left.stream().map(this::replica).toList(),
                newest,
                survivor.map(l -> Math.max(0, newest - l.applied())).orElse(0L),
                volumes(image, moves, group.id()));
    }

    private static List<String> volumes(ClusterImage image, SlotMoves moves, PlacementGroupId id) {
        return image.volumes().values().stream()
                .filter(LostWrites.affectedBy(id, image, moves))
                .map(Volume::name)
                .sorted()
                .toList();
    }

    private RecoveryView.ReplicaLeft replica(RemainingReplica left) {
        Optional<NodeHeartbeat.ReplicaReport> report = left.report();
        String state;
        if (!left.up()) {
            OptionalLong seenMs = seen.lastSeenMs(left.replica().node());
            state =
                    seen.isUp(left.replica().node())
                            ? "its data dir is gone"
                            : "not heard for "
                                    + (seenMs.isPresent()
                                            ? seenMs.getAsLong() / 1000 + " s"
                                            : "at least " + seen.gatheringMs() / 1000 + " s");
        } else if (report.isEmpty()) {
            state = "its node does not have it";
        } else if (left.mixed() && report.get().damage().beyondRepair().isEmpty()) {
            state = "partly copied: blocks may be missing, or of different moments";
        } else {
            state =
                    report.get()
                            .lostBecause()
                            .map(why -> "lost: " + why)
                            .or(() -> report.get().damage().beyondRepair())
                            .orElseGet(
                                    () ->
                                            report.get()
                                                    .status()
                                                    .role()
                                                    .name()
                                                    .toLowerCase(Locale.ROOT));
        }
        if (left.isUsable() && left.salvage().isPresent()) {
            state += "; its store and the readable part of its log can be used";
        }
        if (left.unproven() && left.isUsable() && !left.mixed()) {
            state += ", unverified: not all of its blocks were compared";
        }
        return new RecoveryView.ReplicaLeft(
                left.replica().node(),
                left.replica().dataDir(),
                left.isUsable(),
                state,
                left.applied());
    }

    /** A failed disk creates no replica, though its node is up. */
    private boolean isServed(RemainingReplica left) {
        return left.up() && seen.serves(left.replica().node(), left.replica().dataDir());
    }

    private Optional<RecoveryView.Refusal> refusal(
            ClusterImage image,
            PlacementGroup group,
            List<RemainingReplica> left,
            Optional<RemainingReplica> survivor,
            Optional<String> from) {
        String name = "pg" + group.id().value();
        boolean creating = group.state() == PlacementGroup.State.CREATING;
        if (creating && left.stream().allMatch(this::isServed)) {
            return refuse(ErrorCode.CONFLICT, name + " is being created", "mirach pg ls");
        }
        if (creating || group.state() == PlacementGroup.State.ACTIVE) {
            // A voter that has left the map may know a newer configuration than the members.
            List<RemainingReplica> named = left(image, group, voters(group, left));
            Set<UUID> voters = voters(group, Stream.concat(left.stream(), named.stream()).toList());
            List<RemainingReplica> present =
                    left(image, group, voters).stream().filter(RemainingReplica::votes).toList();
            if (RemainingReplica.canElect(present, voters.size())) {
                return refuse(
                        ErrorCode.CONFLICT,
                        name
                                + " has a quorum: "
                                + present.size()
                                + " of "
                                + voters.size()
                                + " replicas that vote are there, so nothing needs to be lost",
                        "mirach pg ls; " + Survivors.IF_RESTORED);
            }
        }
        if (from.isPresent()
                && left.stream().noneMatch(l -> l.replica().node().equals(from.get()))) {
            return refuse(
                    ErrorCode.NO_SUCH_NODE,
                    "node '" + from.get() + "' has no replica of " + name,
                    "mirach pg recover " + name + " --dry-run");
        }
        if (survivor.isEmpty()) {
            return refuse(
                    ErrorCode.NOT_ENOUGH_NODES,
                    (from.isPresent()
                                    ? "the replica of " + name + " on node '" + from.get() + "'"
                                    : "no replica of " + name)
                            + (from.isPresent() ? " cannot be used" : " can be used")
                            + ": "
                            + String.join(
                                    "; ",
                                    left.stream()
                                            .map(this::replica)
                                            .map(r -> r.node() + ": " + r.state())
                                            .toList()),
                    from.isPresent()
                            ? "see which replica can be used: mirach pg recover "
                                    + name
                                    + " --dry-run"
                            : "bring a node with a replica back, or restore its disk; if all are gone for"
                                    + " good: mirach pg recover "
                                    + name
                                    + " --empty --dry-run");
        }
        Optional<GroupRecovery> underWay =
                group.recovery().filter(r -> group.state() == PlacementGroup.State.RECOVERING);
        if (underWay.filter(r -> r.survivor().equals(survivor.get().replica())).isPresent()) {
            return refuse(
                    ErrorCode.CONFLICT,
                    name + " is being recovered from that replica already",
                    "mirach pg ls --watch");
        }
        return Optional.empty();
    }

    private static Optional<RecoveryView.Refusal> refuse(
            ErrorCode code, String detail, String remedy) {
        return Optional.of(new RecoveryView.Refusal(code.name(), detail, remedy));
    }

    /** As the newest configuration among those that can still vote says; else those of the map. */
    private static Set<UUID> voters(PlacementGroup group, List<RemainingReplica> left) {
        return left.stream()
                .filter(RemainingReplica::votes)
                .flatMap(l -> l.report().stream())
                .map(NodeHeartbeat.ReplicaReport::status)
                .filter(status -> !status.members().voters().isEmpty())
                .max(Comparator.comparingLong(ReplicaStatus::configurationIndex))
                .map(status -> status.members().voters())
                .orElseGet(
                        () -> {
                            Set<UUID> dirs = new HashSet<>();
                            group.replicaSet().replicas().forEach(r -> dirs.add(r.dataDir()));
                            return dirs;
                        });
    }
}
