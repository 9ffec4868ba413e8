package io.mirach.server.reconcile;

import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.GroupRecovery;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.ReplicaOrder;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Certification;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.LeaderView;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Takes steps for Raft groups, by orders to nodes. Thread-safe; never blocks. */
public final class GroupSteps implements GroupStep.Taker<CompletableFuture<Void>> {
    private static final Duration NODE_ORDER_TIMEOUT = Duration.ofSeconds(30);
    // A hand-over that fails so says nothing of the successor.
    private static final Set<ErrorCode> LEADERS_FAULT =
            Set.of(ErrorCode.NOT_LEADER, ErrorCode.UNREACHABLE, ErrorCode.SHUTTING_DOWN);

    /** A learner that was created outside that configuration, and has not joined yet. */
    private record Joining(UUID dataDir, ReplicaOrder.MembersChanged without) {}

    private final Supplier<ClusterImage> image;
    private final MetaGroup meta;
    private final NodeConnections connections;
    private final NodeObservations observations;
    private final Certification certification;
    // By Raft group.
    private final Map<UUID, Joining> joining = new ConcurrentHashMap<>();

    public GroupSteps(
            Supplier<ClusterImage> image,
            MetaGroup meta,
            NodeConnections connections,
            NodeObservations observations,
            Certification certification) {
        this.image = image;
        this.meta = meta;
        this.connections = connections;
        this.observations = observations;
        this.certification = certification;
    }

    @Override
    public CompletableFuture<Void> preferLeader(GroupStep.PreferLeader step) {
        return log(new GroupCommand.PreferLeader(step.group(), step.dataDir()));
    }

    @Override
    public CompletableFuture<Void> admitNode(GroupStep.AdmitNode step) {
        return log(new NodeCommand.NodeJoined(step.node().name(), step.node().dataDirs()));
    }

    @Override
    public CompletableFuture<Void> moveReplica(GroupStep.MoveReplica step) {
        return log(
                new GroupCommand.MoveReplica(
                        step.group().placementGroup(), step.version(), step.move()));
    }

    @Override
    public CompletableFuture<Void> finishMove(GroupStep.FinishMove step) {
        return log(new GroupCommand.EndMove(step.group().placementGroup(), step.version(), true));
    }

    @Override
    public CompletableFuture<Void> resizeMetaGroup(GroupStep.ResizeMetaGroup step) {
        return log(new LayoutCommand.ResizeMetaGroup(step.version(), step.replicas()));
    }

    @Override
    public CompletableFuture<Void> addGroups(GroupStep.AddGroups step) {
        List<NodeCommand.NewGroup> groups =
                step.groups().stream()
                        .map(
                                choice ->
                                        new NodeCommand.NewGroup(
                                                Scheduler.randomId(),
                                                choice.replicas(),
                                                choice.preferredLeader()))
                        .toList();
        return log(new LayoutCommand.AddGroups(step.pool(), step.existing(), groups));
    }

    @Override
    public CompletableFuture<Void> createGroup(GroupStep.CreateGroup step) {
        PlacementGroup group = step.group();
        List<ReplicaOrder.Member> members = new ArrayList<>();
        for (Replica replica : group.replicaSet().replicas()) {
            members.add(member(replica.dataDir()));
        }
        List<CompletableFuture<Void>> created = new ArrayList<>();
        for (Replica replica : group.replicaSet().replicas()) {
            created.add(
                    orderNode(
                            replica.dataDir(),
                            Opcode.CREATE_REPLICA,
                            new ReplicaOrder.Create(
                                    replica.dataDir(),
                                    group.id(),
                                    group.raftGroupId(),
                                    members,
                                    Optional.of(group.preferredLeader()))));
        }
        return all(created)
                .thenRun(() -> observations.created(group.raftGroupId()))
                .thenCompose(done -> log(new GroupCommand.ActivateGroup(group.id())));
    }

    @Override
    public CompletableFuture<Void> recoverGroup(GroupStep.RecoverGroup step) {
        PlacementGroup group = step.group();
        GroupRecovery recovery = group.recovery().orElseThrow();
        UUID survivor = recovery.survivor().dataDir();
        CompletableFuture<Void> takenOver =
                recovery.beginsEmpty()
                        ? orderNode(
                                survivor,
                                Opcode.CREATE_REPLICA,
                                new ReplicaOrder.Create(
                                        survivor,
                                        group.id(),
                                        group.raftGroupId(),
                                        List.of(member(survivor)),
                                        Optional.empty()))
                        : orderNode(
                                survivor,
                                Opcode.SUCCEED_REPLICA,
                                new ReplicaOrder.Succeed(
                                        group.id(),
                                        recovery.source(),
                                        group.raftGroupId(),
                                        member(survivor)));
        return takenOver.thenCompose(
                done -> log(new GroupCommand.GroupRecovered(group.id(), group.raftGroupId())));
    }

    @Override
    public CompletableFuture<Void> moveLeader(GroupStep.MoveLeader move) {
        UUID group = move.group().raftGroupId();
        observations.moved(group);
        return orderNode(
                        move.from(),
                        Opcode.TRANSFER_LEADERSHIP,
                        new ReplicaOrder.Transfer(move.from(), group, move.to()))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null
                                    && !LEADERS_FAULT.contains(
                                            FutureFailure.named(failure).code())) {
                                observations
                                        .ranks()
                                        .failedToLead(move.to(), move.group().placementGroup());
                            }
                        });
    }

    @Override
    public CompletableFuture<Void> rebuildReplica(GroupStep.RebuildReplica step) {
        UUID group = step.group().raftGroupId();
        UUID leader = step.leader();
        Set<UUID> expected = step.members().voters();
        Set<UUID> others = without(expected, step.dataDir());
        List<ReplicaOrder.Member> voters = members(others);
        List<ReplicaOrder.Member> learners =
                members(without(step.members().learners(), step.dataDir()));
        List<ReplicaOrder.Member> withSelf = new ArrayList<>(learners);
        withSelf.add(member(step.dataDir()));
        return change(leader, group, expected, voters, learners)
                .thenCompose(
                        changed ->
                                isStillJoining(step, changed)
                                        ? CompletableFuture.completedFuture(null)
                                        : createLearner(step, voters, changed))
                .thenCompose(created -> change(leader, group, ids(voters), voters, withSelf))
                .thenAccept(joined -> joining.remove(group));
    }

    /**
     * Whether an earlier attempt has created this learner and voided its proofs. A learner joins
     * only when it has caught up, so the step is retried for as long as its copy runs or is stuck.
     * Each retry would otherwise change the map.
     */
    private boolean isStillJoining(
            GroupStep.RebuildReplica step, ReplicaOrder.MembersChanged without) {
        UUID group = step.group().raftGroupId();
        UUID dir = step.dataDir();
        ClusterImage current = image.get();
        return new Joining(dir, without).equals(joining.get(group))
                && !step.members().lost().contains(dir)
                && !step.members().spoiled().contains(dir)
                && observations.replica(replica(current, dir), group).isPresent()
                && step.group()
                        .placementGroup()
                        .map(current.placementGroups()::get)
                        .filter(pg -> Proofs.of(pg).all().contains(Proof.ofNewReplica(dir)))
                        .isPresent();
    }

    private CompletableFuture<Void> createLearner(
            GroupStep.RebuildReplica step,
            List<ReplicaOrder.Member> voters,
            ReplicaOrder.MembersChanged without) {
        UUID group = step.group().raftGroupId();
        UUID dir = step.dataDir();
        ReplicaOrder.CreateLearner order =
                new ReplicaOrder.CreateLearner(
                        dir, step.group().placementGroup(), group, voters, member(dir), without);
        joining.remove(group);
        return discardSpoiled(step, without)
                .thenCompose(discarded -> orderNode(dir, Opcode.CREATE_LEARNER, order))
                .thenCompose(created -> voidProofs(step))
                .thenRun(
                        () -> {
                            observations.madeAnew(group, dir);
                            joining.put(group, new Joining(dir, without));
                        });
    }

    /** Between the two lives of a replica, when neither gets entries: no comparison spans both. */
    private CompletableFuture<Void> voidProofs(GroupStep.RebuildReplica step) {
        return step.group()
                .placementGroup()
                .map(id -> certification.rebuilt(id, step.group().raftGroupId(), step.dataDir()))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    /** What cannot be trusted must not be what the new replica begins with. */
    private CompletableFuture<Void> discardSpoiled(
            GroupStep.RebuildReplica step, ReplicaOrder.MembersChanged without) {
        if (!step.members().spoiled().contains(step.dataDir())) {
            return CompletableFuture.completedFuture(null);
        }
        return remove(step.group(), step.dataDir(), without.index());
    }

    @Override
    public CompletableFuture<Void> promoteReplica(GroupStep.PromoteReplica step) {
        return certified(step).thenCompose(proven -> giveVote(step));
    }

    /** The meta group's state is small, and always what its log says. */
    private CompletableFuture<Void> certified(GroupStep.PromoteReplica step) {
        ClusterImage current = image.get();
        return step.group()
                .placementGroup()
                .map(current.placementGroups()::get)
                .map(
                        group ->
                                certification.certify(
                                        group,
                                        replica(current, step.leader()),
                                        replica(current, step.dataDir()),
                                        step.early()))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private static Replica replica(ClusterImage image, UUID dataDir) {
        return new Replica(requireNode(image, dataDir).name(), dataDir);
    }

    private CompletableFuture<Void> giveVote(GroupStep.PromoteReplica step) {
        Set<UUID> voters = new TreeSet<>(step.members().voters());
        voters.add(step.dataDir());
        step.insteadOf().ifPresent(voters::remove);
        return change(
                        step.leader(),
                        step.group().raftGroupId(),
                        step.members().voters(),
                        members(voters),
                        members(without(step.members().learners(), step.dataDir())))
                .thenAccept(done -> {});
    }

    @Override
    public CompletableFuture<Void> dismissReplica(GroupStep.DismissReplica step) {
        LeaderView.Members members = step.members();
        return change(
                        step.leader(),
                        step.group().raftGroupId(),
                        members.voters(),
                        members(without(members.voters(), step.dataDir())),
                        members(without(members.learners(), step.dataDir())))
                .thenAccept(done -> {});
    }

    @Override
    public CompletableFuture<Void> cancelMove(GroupStep.CancelMove step) {
        // If it has its vote by now this is refused, and the move goes on to its end.
        return change(
                        step.leader(),
                        step.group().raftGroupId(),
                        step.members().voters(),
                        members(step.members().voters()),
                        members(without(step.members().learners(), step.dataDir())))
                .thenCompose(
                        changed ->
                                log(
                                        new GroupCommand.EndMove(
                                                step.group().placementGroup(),
                                                step.version(),
                                                false)));
    }

    @Override
    public CompletableFuture<Void> removeReplica(GroupStep.RemoveReplica step) {
        return remove(step.group(), step.dataDir(), step.configuration());
    }

    private CompletableFuture<Void> remove(
            GroupStep.Group group, UUID dataDir, long configuration) {
        return orderNode(
                dataDir,
                Opcode.REMOVE_REPLICA,
                new ReplicaOrder.Remove(
                        dataDir, group.placementGroup(), group.raftGroupId(), configuration));
    }

    private CompletableFuture<ReplicaOrder.MembersChanged> change(
            UUID leader,
            UUID group,
            Set<UUID> expectedVoters,
            List<ReplicaOrder.Member> voters,
            List<ReplicaOrder.Member> learners) {
        return askNode(
                        leader,
                        Opcode.CHANGE_MEMBERS,
                        new ReplicaOrder.ChangeMembers(
                                leader, group, expectedVoters, voters, learners))
                .thenApply(
                        body -> {
                            ReplicaOrder.MembersChanged changed =
                                    JsonBody.decode(body, ReplicaOrder.MembersChanged.class);
                            observations.configured(group, changed.index());
                            return changed;
                        });
    }

    private static Set<UUID> without(Set<UUID> dataDirs, UUID one) {
        Set<UUID> others = new TreeSet<>(dataDirs);
        others.remove(one);
        return others;
    }

    private static Set<UUID> ids(List<ReplicaOrder.Member> members) {
        return members.stream().map(ReplicaOrder.Member::dataDir).collect(Collectors.toSet());
    }

    /** Data dirs that no node has any more are left out, so they go with the first change. */
    private List<ReplicaOrder.Member> members(Set<UUID> dataDirs) {
        ClusterImage current = image.get();
        return dataDirs.stream()
                .filter(dir -> current.nodeOfDataDir(dir).isPresent())
                .map(this::member)
                .toList();
    }

    private ReplicaOrder.Member member(UUID dataDir) {
        return new ReplicaOrder.Member(dataDir, raftAddress(dataDir));
    }

    private CompletableFuture<Void> log(MetaCommand command) {
        return meta.propose(command).thenApply(MetaReply::orThrow).thenApply(reply -> null);
    }

    private CompletableFuture<Void> orderNode(UUID dataDir, Opcode opcode, Object order) {
        return askNode(dataDir, opcode, order).thenAccept(ByteBuf::release);
    }

    private CompletableFuture<ByteBuf> askNode(UUID dataDir, Opcode opcode, Object order) {
        return connections.request(
                requireNode(image.get(), dataDir).nativeAddress(),
                opcode,
                JsonBody.encode(order, ByteBufAllocator.DEFAULT),
                NODE_ORDER_TIMEOUT);
    }

    private String raftAddress(UUID dataDir) {
        return requireNode(image.get(), dataDir)
                .dataDir(dataDir)
                .map(DataDir::raftAddress)
                .orElseThrow();
    }

    private static StorageNode requireNode(ClusterImage image, UUID dataDir) {
        return image.nodeOfDataDir(dataDir)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_NODE,
                                        "no node holds data dir " + dataDir));
    }

    private static CompletableFuture<Void> all(List<CompletableFuture<Void>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new));
    }
}
