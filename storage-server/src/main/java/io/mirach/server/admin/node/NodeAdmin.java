package io.mirach.server.admin.node;

import io.mirach.admin.AddNodeRequest;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AdviceView;
import io.mirach.admin.DataDirView;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeDutyRequest;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.KnownNode;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.GroupRecovery;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.health.Advice;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.placement.Survival;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What administrators do with nodes; for the meta leader. Blocks: called on the HTTP server's
 * threads only. Thread-safe.
 */
public final class NodeAdmin {
    private static final long MAX_MAINTENANCE_MS = 7L * 24 * 3_600_000;

    private final MetaLeader leader;
    private final StatusAdmin statusAdmin;
    private final Outlook outlook;
    private final Clock clock;

    public NodeAdmin(MetaLeader leader, StatusAdmin statusAdmin, Outlook outlook, Clock clock) {
        this.leader = leader;
        this.statusAdmin = statusAdmin;
        this.outlook = outlook;
        this.clock = clock;
    }

    // ---- membership ----

    /**
     * First the map names the node with its new data dirs, then the node is told who it is; it
     * counts once it is heard under that name. Repeated after an interruption it goes on.
     */
    public NodeSummary add(AddNodeRequest request) {
        ClusterImage image = leader.readyImage();
        AdminClient client = leader.clientOf(request.httpAddress());
        NodeView view = look(client);
        StorageNode known = image.nodes().get(view.name());
        boolean joins = known != null && known.duty().state() == NodeDuty.State.JOINING;
        requireAddable(request, image, view, known);
        requireRelease(view);
        if (leader.state().security().isEmpty()) {
            Exposure.requireNoneAdded(image, view);
        }
        if (requiresEncryption()) {
            DiskEncryptionCalls.requireEncrypted(client, view);
        }
        // One that has kept a data dir serves with it, and is the very node that is alive.
        boolean itself =
                known != null
                        && view.clusterId().isPresent()
                        && known.httpAddress().equals(view.httpAddress());
        if (known != null && !joins && !itself && outlook.sight(image).up().contains(view.name())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "node '"
                                    + view.name()
                                    + "' is alive at "
                                    + known.httpAddress()
                                    + ", with its data dirs")
                    .withRemedy("give the new node another name");
        }
        StorageNode node =
                known != null && joins && (view.initialised() || isOffered(known, view))
                        ? known
                        : view.asNode(Scheduler::randomId);
        if (!node.equals(known)) {
            leader.change(
                    new NodeCommand.AddNode(node, known == null ? List.of() : known.dataDirs()));
        }
        leader.stopIfDryRun();
        client.initNode(
                new NodeInitRequest(
                        image.clusterId(),
                        image.metaGroupId(),
                        node.dataDirs().stream().map(DataDir::id).toList(),
                        NodeAddresses.metaMembers(image),
                        // As of now that the map has the node: a later raise waits for it.
                        leader.level().required()));
        ClusterImage joined =
                leader.settled(
                        current ->
                                Optional.ofNullable(current.nodes().get(view.name()))
                                        .filter(n -> n.duty().state() == NodeDuty.State.JOINING)
                                        .isEmpty());
        return leader.reports(joined).node(require(joined, view.name()));
    }

    boolean requiresEncryption() {
        return leader.state().security().flatMap(Security::recoveryKey).isPresent();
    }

    private NodeView look(AdminClient node) {
        try {
            return node.node();
        } catch (MirachException e) {
            if (e.code() == ErrorCode.UNAUTHENTICATED && leader.state().security().isEmpty()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "that node has a state-dir, and this cluster is open",
                                e)
                        .withRemedy(
                                "start it without one; add it when the cluster is to be secured");
            }
            throw leader.state().security().isEmpty()
                    ? e
                    : e.withRemedy("if it runs, it has to join by a code: mirach node invite NAME");
        }
    }

    /**
     * A node that has just used its code. It may be a member already, and have lost only its key.
     */
    public FoundingView enter(String name, EnterRequest request) throws InterruptedException {
        ClusterImage image = leader.readyImage();
        NodeView view = ConnectBack.to(name, leader.clientOf(request.httpAddress()));
        Optional<StorageNode> known = Optional.ofNullable(image.nodes().get(name));
        if (known.isPresent() && !view.initialised()) {
            // A used token can be repeated, and is then not checked again.
            leader.awaitObserved();
            KnownNode.requireNeeded(
                    name,
                    neededDisks(known.get()),
                    view.dataDirs().stream().flatMap(dir -> dir.id().stream()).toList());
        }
        if (!view.initialised()
                || known.filter(node -> node.duty().state() != NodeDuty.State.JOINING).isEmpty()) {
            add(new AddNodeRequest(request.httpAddress(), known.isPresent()));
        }
        return new FoundingView(image.clusterId(), 0, List.of());
    }

    /** Whether {@link #neededDisks} would answer without waiting for heartbeats. */
    public boolean knowsNeededDisks(String node) {
        return statusAdmin.isSettled(node);
    }

    /** Those of a node's data dirs without which a group has no quorum now. */
    public List<UUID> neededDisks(StorageNode node) throws InterruptedException {
        List<Survival.Group> groups = statusAdmin.survival(node.name());
        ClusterImage image = leader.readyImage();
        return groups.stream()
                .filter(group -> !group.survives())
                .map(
                        group ->
                                group.placementGroup()
                                        .map(image.placementGroups()::get)
                                        .map(PlacementGroup::replicaSet)
                                        .orElse(image.metaReplicas()))
                .flatMap(set -> set.replicas().stream())
                .map(Replica::dataDir)
                .filter(id -> node.dataDirs().stream().anyMatch(dir -> dir.id().equals(id)))
                .distinct()
                .toList();
    }

    private void requireRelease(NodeView view) {
        int required = leader.level().required();
        if (view.level().orElse(0) < required) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "node '"
                                    + view.name()
                                    + "' runs a release of level "
                                    + view.level().orElse(0)
                                    + ", and the cluster needs level "
                                    + required)
                    .withRemedy("install the release that the other nodes run, and repeat this");
        }
    }

    private static void requireAddable(
            AddNodeRequest request,
            ClusterImage image,
            NodeView view,
            @Nullable StorageNode known) {
        if (view.initialised()) {
            boolean ours = view.clusterId().equals(Optional.of(image.clusterId()));
            boolean asGiven =
                    ours
                            && known != null
                            && known.dataDirs().stream()
                                    .map(DataDir::id)
                                    .toList()
                                    .equals(
                                            view.dataDirs().stream()
                                                    .flatMap(dir -> dir.id().stream())
                                                    .toList());
            if (known != null && asGiven && known.duty().state() == NodeDuty.State.JOINING) {
                return;
            }
            throw new MirachException(
                            ErrorCode.ALREADY_INITIALISED,
                            "node '"
                                    + view.name()
                                    + "' belongs to "
                                    + (ours
                                            ? "this cluster"
                                                    + (known == null
                                                            ? ", which has removed it"
                                                            : " already")
                                            : "cluster "
                                                    + view.clusterId()
                                                            .map(UUID::toString)
                                                            .orElse("?")))
                    .withRemedy(
                            asGiven
                                    ? "mirach node ls"
                                    : "give it empty data dirs, and repeat this");
        }
        requireOurs(image, view, known);
        if (known == null) {
            if (request.replace()) {
                throw new MirachException(
                                ErrorCode.NO_SUCH_NODE,
                                "no node is named '" + view.name() + "', so none is replaced")
                        .withRemedy("mirach node add " + request.httpAddress());
            }
            return;
        }
        if (known.duty().state() != NodeDuty.State.JOINING && !request.replace()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "there is a node '"
                                    + view.name()
                                    + "' with data dirs of its own; of this one's some or all are"
                                    + " empty")
                    .withRemedy(
                            "if they were lost: mirach node add "
                                    + request.httpAddress()
                                    + " --replace; else give this node another name");
        }
    }

    /** What a node that lost some of its data dirs has kept must be what the cluster knows. */
    private static void requireOurs(
            ClusterImage image, NodeView view, @Nullable StorageNode known) {
        for (int i = 0; i < view.dataDirs().size(); i++) {
            DataDirView kept = view.dataDirs().get(i);
            if (kept.id().isEmpty()) {
                continue;
            }
            boolean ours = view.clusterId().equals(Optional.of(image.clusterId()));
            boolean inPlace =
                    ours
                            && known != null
                            && i < known.dataDirs().size()
                            && known.dataDirs()
                                    .get(i)
                                    .equals(new DataDir(kept.id().get(), kept.raftAddress()));
            if (!inPlace) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "data dir "
                                        + kept.path()
                                        + " of node '"
                                        + view.name()
                                        + "' belongs to cluster "
                                        + view.clusterId().map(UUID::toString).orElse("?")
                                        + (ours ? ", which does not know it so" : ""))
                        .withRemedy(
                                "give the node its data dirs and raft-address as they were, in that"
                                        + " order, or only empty ones");
            }
        }
    }

    /** Whether a node still is as it was when it was first added. */
    private static boolean isOffered(StorageNode known, NodeView view) {
        return known.httpAddress().equals(view.httpAddress())
                && known.nativeAddress().equals(view.nativeAddress())
                && known.dataDirs().stream()
                        .map(DataDir::raftAddress)
                        .toList()
                        .equals(view.dataDirs().stream().map(DataDirView::raftAddress).toList());
    }

    public NodeSummary setDuty(String name, NodeDutyRequest request) {
        ClusterImage image = leader.readyImage();
        NodeDuty before = require(image, name).duty();
        if (before.state() == NodeDuty.State.JOINING) {
            throw new MirachException(ErrorCode.NOT_READY, "node '" + name + "' has not joined yet")
                    .withRemedy("mirach node ls");
        }
        if (request.maintenanceMs().orElse(0) > MAX_MAINTENANCE_MS) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "a maintenance takes at most 7 days")
                    .withRemedy("mirach node drain " + name);
        }
        NodeDuty after = request.state().map(before::with).orElse(before);
        if (request.maintenanceMs().isPresent()) {
            long ms = request.maintenanceMs().getAsLong();
            after = after.inMaintenanceUntil(ms == 0 ? 0 : clock.millis() + ms);
        }
        leader.change(new NodeCommand.SetDuty(name, before, after));
        ClusterImage changed = leader.readyImage();
        return leader.reports(changed).node(require(changed, name));
    }

    public void remove(String name) throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        Set<UUID> dirs =
                require(image, name).dataDirs().stream()
                        .map(DataDir::id)
                        .collect(Collectors.toSet());
        requireNoneReplaced(image, name, dirs);
        long kept =
                outlook.sight(image).held().stream()
                        .filter(held -> dirs.contains(held.dataDir()))
                        .count();
        if (kept > 0 && image.replicasOn(name) == 0) {
            throw new MirachException(
                            ErrorCode.NOT_READY,
                            "node '" + name + "' still deletes " + kept + " replicas")
                    .withRemedy("mirach node remove " + name + ", in a moment");
        }
        leader.change(new NodeCommand.RemoveNode(name));
    }

    /** What a group was before it was recovered with loss is nobody else's to delete. */
    void requireNoneReplaced(ClusterImage image, String name, Set<UUID> dirs) {
        for (PlacementGroup group : image.placementGroups().values()) {
            List<UUID> replaced =
                    group.recovery()
                            .filter(recovery -> !recovery.discards())
                            .map(GroupRecovery::replaced)
                            .orElse(List.of());
            boolean keeps =
                    outlook.sight(image).held().stream()
                            .filter(held -> dirs.contains(held.dataDir()))
                            .anyMatch(held -> replaced.contains(held.raftGroupId()));
            if (keeps) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "node '"
                                        + name
                                        + "' keeps what "
                                        + group.id()
                                        + " was before it was recovered with possible loss")
                        .withRemedy("mirach pg recover " + group.id() + " --discard-old");
            }
        }
    }

    static StorageNode require(ClusterImage image, String name) {
        return Optional.ofNullable(image.nodes().get(name))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_NODE,
                                                "no node is named '" + name + "'")
                                        .withRemedy("mirach node ls"));
    }

    // ---- what is safe ----

    public LossView loss(String name) throws InterruptedException {
        leader.awaitObserved();
        ClusterImage image = leader.readyImage();
        require(image, name);
        List<Survival.Group> groups = statusAdmin.survival(name);
        List<LossView.Group> views =
                groups.stream()
                        .map(
                                g ->
                                        new LossView.Group(
                                                g.placementGroup()
                                                        .map(PlacementGroupId::value)
                                                        .orElse(0),
                                                g.left(),
                                                g.needed()))
                        .toList();
        return new LossView(
                name,
                views.stream().allMatch(LossView.Group::survives),
                (int) groups.stream().filter(Survival.Group::ledByIt).count(),
                views);
    }

    public AdviceView advice() throws InterruptedException {
        return Advice.of(statusAdmin.status(), leader.readyImage(), outlook);
    }
}
