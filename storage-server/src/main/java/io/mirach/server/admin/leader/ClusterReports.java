package io.mirach.server.admin.leader;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.AttachmentView;
import io.mirach.admin.ExportView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.ParentView;
import io.mirach.admin.PgView;
import io.mirach.admin.ReservationsView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.Gateway;
import io.mirach.model.GroupRecovery;
import io.mirach.model.NbdUri;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.RecoveredHead;
import io.mirach.model.ReplicaSet;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.placement.Upkeep;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What the admin API shows, put together from the cluster map and what the meta leader hears of
 * nodes. Stateless; any thread.
 */
public final class ClusterReports {
    /** The role of a replica that its node does not report, or that does not answer its leader. */
    public static final String UNREACHABLE = "UNREACHABLE";

    // So many entries behind its leader, a replica is shown as lagging.
    public static final long LAGGING_ENTRIES = 1_000;
    // A leader plans every second, and one that is being elected does not.
    private static final long SCHEDULE_LATE_MS = 60_000;

    private final ClusterImage image;
    private final SlotMoves moves;
    private final NodeObservations seen;
    private final AttachmentTerms terms;
    private final Function<PlacementGroupId, Scrubs.Progress> scrubs;
    private final long nowMs;

    /**
     * @param scrubs how far they are
     * @param nowMs wall clock, milliseconds since 1970
     */
    public ClusterReports(
            ClusterImage image,
            SlotMoves moves,
            NodeObservations seen,
            AttachmentTerms terms,
            Function<PlacementGroupId, Scrubs.Progress> scrubs,
            long nowMs) {
        this.image = image;
        this.moves = moves;
        this.seen = seen;
        this.terms = terms;
        this.scrubs = scrubs;
        this.nowMs = nowMs;
    }

    public SlotMoves moves() {
        return moves;
    }

    /** See {@link io.mirach.server.cluster.observation.GatewayRuns#twins}. */
    public List<Gateway> twinsOf(String gateway) {
        return seen.gatewayRuns().twins(gateway);
    }

    public List<NodeSummary> nodes() {
        Map<String, Integer> replicas = image.replicasByNode();
        return sorted(image.nodes().values(), Comparator.comparing(StorageNode::name)).stream()
                .map(node -> node(node, replicas))
                .toList();
    }

    public NodeSummary node(StorageNode node) {
        return node(node, image.replicasByNode());
    }

    private NodeSummary node(StorageNode node, Map<String, Integer> replicas) {
        return summary(replicas, node, seen.isUp(node.name()), seen.lastSeenMs(node.name()), nowMs);
    }

    public static NodeSummary summary(
            Map<String, Integer> replicas,
            StorageNode node,
            boolean up,
            OptionalLong lastSeenMs,
            long nowMs) {
        return new NodeSummary(
                node.name(),
                node.nativeAddress(),
                node.httpAddress(),
                node.zone(),
                node.rack(),
                node.labels(),
                up ? NodeSummary.State.UP : NodeSummary.State.DOWN,
                lastSeenMs.orElse(-1),
                node.dataDirs().size(),
                node.duty().state(),
                Math.max(0, node.duty().maintenanceUntilMs() - nowMs),
                replicas.getOrDefault(node.name(), 0));
    }

    // ---- placement groups ----

    /** The meta group, as 0, then the placement groups. */
    public List<PgView> placementGroups() {
        List<PgView> views = new ArrayList<>();
        views.add(
                pg(
                        0,
                        image.metaGroupId(),
                        image.metaReplicas(),
                        PlacementGroup.State.ACTIVE,
                        PgView.Scrub.NONE,
                        Optional.empty()));
        for (PlacementGroup group :
                sorted(
                        image.placementGroups().values(),
                        Comparator.comparing(PlacementGroup::id))) {
            views.add(
                    pg(
                            group.id().value(),
                            group.raftGroupId(),
                            group.replicaSet(),
                            group.state(),
                            scrub(group),
                            group.recovery().map(this::recovery)));
        }
        return views;
    }

    private PgView.Scrub scrub(PlacementGroup group) {
        Scrubs.Progress progress = scrubs.apply(group.id());
        return new PgView.Scrub(
                group.scrub().scrubbedAtMs(),
                group.scrub().orderedAtMs() > 0,
                progress.percent(),
                progress.finding());
    }

    private PgView.Recovery recovery(GroupRecovery recovery) {
        List<String> leftOn =
                image.nodes().keySet().stream()
                        .filter(seen::isUp)
                        .filter(
                                node ->
                                        seen.of(node).stream()
                                                .flatMap(beat -> beat.replicas().stream())
                                                .map(report -> report.status().groupId())
                                                .anyMatch(recovery.replaced()::contains))
                        .sorted()
                        .toList();
        return new PgView.Recovery(
                recovery.orderedAtMs(),
                recovery.survivor().node(),
                recovery.appliedIndex(),
                recovery.newestIndex(),
                recovery.discards(),
                leftOn);
    }

    private static PgView.Condition condition(
            PlacementGroup.State state, boolean led, boolean whole) {
        return switch (state) {
            case CREATING -> PgView.Condition.CREATING;
            case RECOVERING -> PgView.Condition.RECOVERING;
            case ACTIVE ->
                    !led
                            ? PgView.Condition.UNSERVED
                            : whole ? PgView.Condition.HEALTHY : PgView.Condition.DEGRADED;
        };
    }

    private PgView pg(
            int id,
            UUID raftGroupId,
            ReplicaSet set,
            PlacementGroup.State state,
            PgView.Scrub scrub,
            Optional<PgView.Recovery> recovery) {
        // Asked first: the leader may be heard between the two.
        boolean isNew = state == PlacementGroup.State.ACTIVE && seen.awaitsFirstLeader(raftGroupId);
        Optional<ReplicaStatus> leader = seen.leader(raftGroupId);
        Optional<PlacementGroup> group =
                id == 0
                        ? Optional.empty()
                        : Optional.ofNullable(
                                image.placementGroups().get(new PlacementGroupId(id)));
        Proofs proofs = group.map(Proofs::of).orElse(Proofs.NONE);
        List<PgView.Member> members =
                set.holders().stream()
                        .map(
                                replica ->
                                        new MemberViews(seen)
                                                .of(
                                                        replica,
                                                        raftGroupId,
                                                        leader,
                                                        !set.replicas().contains(replica),
                                                        proofs))
                        .toList();
        boolean whole =
                members.stream()
                        .filter(m -> !m.incoming())
                        .allMatch(
                                m ->
                                        !m.role().equals(UNREACHABLE)
                                                && !m.role()
                                                        .equals(ReplicaStatus.Role.LISTENER.name())
                                                && m.lostBecause().isEmpty()
                                                && m.damage().intact()
                                                && m.unproven().isEmpty()
                                                && !m.needsBackfill()
                                                && !seen.stillReplicas()
                                                        .contains(m.dataDir(), raftGroupId)
                                                && m.lagEntries() <= LAGGING_ENTRIES);
        Optional<String> leaderNode =
                members.stream()
                        .filter(m -> m.role().equals(ReplicaStatus.Role.LEADER.name()))
                        .map(PgView.Member::node)
                        .findFirst();
        Optional<String> unheard =
                leader.isPresent()
                        ? Optional.empty()
                        : seen.unheardLeader(image, raftGroupId)
                                .flatMap(image::nodeOfDataDir)
                                .map(StorageNode::name);
        return new PgView(
                id,
                raftGroupId,
                isNew && leader.isEmpty()
                        ? PgView.Condition.CREATING
                        : condition(state, leader.isPresent() || unheard.isPresent(), whole),
                leader.flatMap(l -> leaderNode).or(() -> unheard),
                leader.map(ReplicaStatus::term).orElse(0L),
                leader.map(l -> l.applied().index()).orElse(0L),
                members,
                set.move()
                        .map(
                                move ->
                                        new PgView.Move(
                                                move.from().node(),
                                                move.to().node(),
                                                move.reason())),
                scrub,
                recovery,
                group.map(PlacementGroup::poolName),
                seen.disks().liveBytes(raftGroupId));
    }

    // ---- volumes, gateways ----

    /**
     * For how long a volume's schedule has waited for its next snapshot; empty if it keeps its
     * times, or never took one.
     */
    public Optional<Long> scheduleLateMs(Volume volume) {
        if (volume.lifecycle().schedule().isEmpty()) {
            return Optional.empty();
        }
        OptionalLong newest = Upkeep.lastTakenAtMs(volume);
        return volume.lifecycle()
                .schedule()
                .filter(schedule -> newest.isPresent())
                .map(
                        schedule ->
                                nowMs
                                        - newest.getAsLong()
                                        - schedule.rules().stream()
                                                .mapToLong(SnapshotSchedule.Rule::everyMs)
                                                .min()
                                                .orElseThrow())
                .filter(lateMs -> lateMs > SCHEDULE_LATE_MS);
    }

    /**
     * @param storedBytes as far as it is known
     */
    public List<VolumeView> volumes(Collection<Volume> volumes, Map<VolumeId, Long> storedBytes) {
        return sorted(volumes, Comparator.comparing(Volume::name)).stream()
                .map(volume -> volume(volume, storedBytes))
                .toList();
    }

    /** See {@link #volumes}. */
    public VolumeView volume(Volume volume, Map<VolumeId, Long> storedBytes) {
        Long stored = storedBytes.get(volume.id());
        return new VolumeView(
                volume.id().value(),
                volume.name(),
                volume.sizeBytes(),
                volume.extentBytes(),
                stored == null ? OptionalLong.empty() : OptionalLong.of(stored),
                volume.state(),
                volume.createdAtMs(),
                RecoveredHead.without(volume.options()),
                volume.slots().stream().distinct().sorted().map(PlacementGroupId::value).toList(),
                attachments(image.accessTo(volume.id())).toList(),
                image.accessTo(volume.id()).exports().stream().map(this::export).toList(),
                (int) volume.snapshots().stream().filter(Snapshot::visible).count(),
                volume.limits(),
                volume.lifecycle().size().pendingBytes(),
                volume.lifecycle().labels(),
                volume.lifecycle().schedule().map(schedule -> schedule.at(nowMs)),
                // A tenant does not see a parent in another project.
                volume.origin()
                        .filter(origin -> image.volumes().containsKey(origin.volume()))
                        .map(this::parent),
                hosts(volume.id()),
                image.poolOf(volume),
                Optional.of(volume.revision()),
                ReservationsView.of(image.accessTo(volume.id()).reservationState().current()));
    }

    /** By volume and host. */
    public List<HostOrderView> hosts() {
        return image.access().values().stream()
                .filter(access -> !access.hosts().isEmpty())
                .flatMap(access -> hosts(access.volume()).stream())
                .sorted(Comparator.comparing(HostOrderView::volume))
                .toList();
    }

    public List<HostOrderView> hosts(VolumeId volume) {
        return new HostReports(image, seen.gatewayRuns()).of(volume);
    }

    private ParentView parent(Origin origin) {
        Volume volume = requireNonNull(image.volumes().get(origin.volume()));
        return new ParentView(
                volume.name(),
                volume.snapshot(origin.source()).filter(Snapshot::visible).map(Snapshot::name),
                origin.flattens());
    }

    public List<AttachmentView> attachments() {
        return image.access().values().stream()
                .flatMap(this::attachments)
                .sorted(
                        Comparator.comparing(AttachmentView::volume)
                                .thenComparing(AttachmentView::epoch))
                .toList();
    }

    private Stream<AttachmentView> attachments(VolumeAccess access) {
        return access.attachments().stream().map(a -> attachment(access, a));
    }

    private AttachmentView attachment(VolumeAccess access, Attachment attachment) {
        String volume = requireNonNull(image.volumes().get(attachment.volume())).name();
        return new AttachmentView(
                volume,
                attachment.epoch().value(),
                attachment.mode(),
                attachment.gateway(),
                attachment.host(),
                attachment.state(),
                attachment.grantedAtMs(),
                Math.max(0, nowMs - attachment.grantedAtMs()),
                attachment.held() ? terms.leftMs(attachment.epoch()) : 0,
                attachment.revokedBecause(),
                access.migration()
                        .filter(m -> attachment.held())
                        .map(m -> new AttachmentView.MigrationView(m.from(), m.to(), 0)),
                attachment.nqn().isPresent()
                        ? List.of()
                        : nbdUris(
                                attachment.gateway(),
                                volume,
                                access.exportAt(attachment.gateway()).flatMap(Export::audience)),
                attachment.nqn());
    }

    public ExportView export(Export export) {
        String volume = requireNonNull(image.volumes().get(export.volume())).name();
        return new ExportView(
                volume,
                export.gateway(),
                export.mode(),
                nbdUris(export.gateway(), volume, export.audience()));
    }

    private List<String> nbdUris(String gateway, String volume, Optional<Audience> audience) {
        return Optional.ofNullable(image.gateways().get(gateway))
                .map(known -> NbdUri.ofExport(known.nbdUris(), volume, audience))
                .orElse(List.of());
    }

    public List<GatewayView> gateways() {
        return sorted(image.gateways().values(), Comparator.comparing(Gateway::name)).stream()
                .map(this::gateway)
                .toList();
    }

    private GatewayView gateway(Gateway gateway) {
        List<String> held =
                image.access().volumesOf(gateway.name()).stream()
                        .flatMap(id -> image.accessTo(id).held())
                        .filter(a -> a.gateway().equals(gateway.name()))
                        .map(a -> requireNonNull(image.volumes().get(a.volume())).name())
                        .distinct()
                        .sorted()
                        .toList();
        return new GatewayView(
                gateway.name(),
                gateway.host(),
                gateway.nbdUris(),
                seen.isGatewayUp(gateway.name()) ? GatewayView.State.UP : GatewayView.State.DOWN,
                seen.gatewayLastSeenMs(gateway.name()).orElse(-1),
                held,
                seen.endedExports(gateway.name()),
                seen.gatewayHttpAddress(gateway.name()),
                gateway.nvmeUris(),
                true);
    }

    public NodeObservations observations() {
        return seen;
    }

    /** How much there is of it, and how much is used. */
    public SpaceReport space() {
        return new SpaceReport(image, seen);
    }

    /** Those that have other addresses of late, as they were before. */
    public List<StorageNode> movedNodes() {
        return seen.movedNodes();
    }

    private static <T> List<T> sorted(Collection<T> values, Comparator<T> order) {
        return values.stream().sorted(order).toList();
    }
}
