package io.mirach.admin;

import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Speaks the admin API. Blocks the caller; thread-safe. Any node answers, so the endpoints are
 * tried in turn: a read goes on to the next after any failure to answer, a change only when it is
 * certain that it was not received. An endpoint that failed to answer is tried last from then on.
 * Every failure is a {@link MirachException}: the node's own code, detail and remedy; UNREACHABLE
 * when no endpoint could be asked; UNKNOWN_OUTCOME when a change was sent and no answer came.
 */
public final class AdminClient {
    /** How long a node may take to accept a connection. */
    public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** How long a read may take. */
    public static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

    /** How long a change may take: it waits for placement groups. */
    public static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(90);

    private final AdminCalls calls;

    public AdminClient(List<HttpEndpoint> endpoints) {
        this(endpoints, Credentials.NONE);
    }

    public AdminClient(List<HttpEndpoint> endpoints, Credentials credentials) {
        this(endpoints, credentials, READ_TIMEOUT, CHANGE_TIMEOUT);
    }

    public AdminClient(List<HttpEndpoint> endpoints, Duration readTimeout, Duration changeTimeout) {
        this(endpoints, Credentials.NONE, readTimeout, changeTimeout);
    }

    public AdminClient(
            List<HttpEndpoint> endpoints,
            Credentials credentials,
            Duration readTimeout,
            Duration changeTimeout) {
        this(new AdminCalls(new NodePorts(endpoints, credentials), readTimeout, changeTimeout));
    }

    private AdminClient(AdminCalls calls) {
        this.calls = calls;
    }

    /** Of a node's admin socket. */
    public static AdminClient ofSocket(Path socket) {
        return new AdminClient(
                new AdminCalls(new AdminSocket(socket), READ_TIMEOUT, CHANGE_TIMEOUT));
    }

    /**
     * A client for one task of several calls. Once it has returned a volume or snapshot, that name
     * means this very one: also after a rename, and never a successor. It sends a change only to an
     * endpoint that has just answered, or to the last one.
     */
    public AdminClient forOneTask() {
        return new AdminClient(calls.forOneTask());
    }

    /** For the clients of other parts of the API. */
    public AdminCalls calls() {
        return calls;
    }

    /** Fails with UNAUTHENTICATED for an admin socket, which proves nothing to other ports. */
    public Credentials credentials() {
        return calls.doors().ports().credentials();
    }

    /** Of one node, with the same {@link #credentials}. */
    public AdminClient at(HttpEndpoint node) {
        return new AdminClient(List.of(node), credentials());
    }

    /** Fails as {@link #credentials} does. */
    public List<HttpEndpoint> endpoints() {
        return calls.doors().ports().endpoints();
    }

    /** The {@link #endpoints}, with those that failed to answer at the end. */
    public List<HttpEndpoint> endpointsByPreference() {
        return calls.doors().ports().endpointsByPreference();
    }

    public NodeView node() {
        return calls.one(AdminCall.get(Routes.NODE), NodeView.class);
    }

    public NodeView initNode(NodeInitRequest request) {
        return calls.one(AdminCall.post(Routes.NODE_INIT, request), NodeView.class);
    }

    public ClusterView initCluster(InitRequest request) {
        return calls.one(ClusterCalls.initCluster(request), ClusterView.class);
    }

    public ClusterView cluster() {
        return calls.one(AdminCall.get(Routes.CLUSTER), ClusterView.class);
    }

    /** Begins to raise the cluster's level; {@link StatusView#upgrade} says how far that is. */
    public UpgradeView upgrade() {
        return calls.one(ClusterCalls.upgrade(List.of()), UpgradeView.class);
    }

    public StatusView status() {
        return calls.one(AdminCall.get(Routes.STATUS), StatusView.class);
    }

    /** What takes the space. */
    public SpaceView space() {
        return calls.pages(Routes.SPACE, "", SpaceView.class)
                .reduce(SpaceView::followedBy)
                .orElseThrow();
    }

    /** The same with the volumes of one name, and perhaps others. */
    public SpaceView space(String volume) {
        Iterator<SpaceView> pages =
                calls.pages(Routes.SPACE, volume + ":0", SpaceView.class).iterator();
        SpaceView found = pages.next();
        while (found.volumes().stream().allMatch(each -> each.name().equals(volume))
                && pages.hasNext()) {
            found = found.followedBy(pages.next());
        }
        return found;
    }

    public DfView df() {
        return calls.one(AdminCall.get(Routes.DF), DfView.class);
    }

    public List<NodeSummary> nodes() {
        return calls.list(AdminCall.get(Routes.NODES), NodeSummary.class);
    }

    public NodeSummary addNode(AddNodeRequest request) {
        return calls.one(ClusterCalls.addNode(request), NodeSummary.class);
    }

    public NodeSummary setDuty(String node, NodeDutyRequest request) {
        return calls.one(ClusterCalls.setDuty(node, request), NodeSummary.class);
    }

    public void removeNode(String node) {
        calls.call(ClusterCalls.removeNode(node));
    }

    public LossView loss(String node) {
        return calls.one(AdminCall.get(Routes.ofNode(Routes.NODE_LOSS, node)), LossView.class);
    }

    public AdviceView advice() {
        return calls.one(AdminCall.get(Routes.ADVICE), AdviceView.class);
    }

    public List<PgView> placementGroups() {
        return calls.list(AdminCall.get(Routes.PGS), PgView.class);
    }

    /**
     * Has the replicas of a placement group compared; {@link #verification} says what came of it.
     */
    public VerificationOrder verify(int pg) {
        return calls.one(AdminCall.post(Routes.verify(pg)), VerificationOrder.class);
    }

    public VerificationView verification(VerificationOrder order) {
        return calls.one(AdminCall.get(Routes.verification(order)), VerificationView.class);
    }

    /** What recovering a placement group would mean, from a node's replica or the furthest. */
    public RecoveryView recovery(int pg, Optional<String> from) {
        return calls.one(AdminCall.get(Routes.recovery(pg, from)), RecoveryView.class);
    }

    /** What it would mean to have a group that lost every replica begin anew, empty. */
    public RecoveryView emptyRecovery(int pg) {
        return calls.one(AdminCall.get(Routes.emptyRecovery(pg)), RecoveryView.class);
    }

    /** Recovers a placement group with possible loss; {@link PgView#recovery} says what came. */
    public RecoveryView recover(int pg, RecoverRequest request) {
        return calls.one(ClusterCalls.recover(pg, request), RecoveryView.class);
    }

    /** Has what is left of a placement group as it was before its recovery deleted. */
    public void discardReplaced(int pg) {
        calls.call(ClusterCalls.discardReplaced(pg));
    }

    /** What recovering the meta group would mean; fails as that would. At an admin socket. */
    public ClusterRecoveryView clusterRecovery() {
        return calls.one(AdminCall.get(Routes.CLUSTER_RECOVERY), ClusterRecoveryView.class);
    }

    /** Recovers the meta group with possible loss. At an admin socket; its node starts again. */
    public ClusterRecoveryView recoverCluster(ClusterRecoverRequest request) {
        return calls.one(ClusterCalls.recoverCluster(request), ClusterRecoveryView.class);
    }

    /** Ends the report of that recovery, and deletes the replicas that the map does not name. */
    public void endClusterRecovery() {
        calls.call(ClusterCalls.endClusterRecovery());
    }

    /** Orders scrubs; {@link PgView#scrub} says what came of them. */
    public void scrub(ScrubRequest request) {
        calls.call(ClusterCalls.scrub(request));
    }

    public List<VolumeView> volumes() {
        return calls.all(Routes.VOLUMES, VolumeView.class);
    }

    /** The same page by page; each is fetched when the stream comes to it. */
    public Stream<List<VolumeView>> volumePages() {
        return calls.pages(Routes.VOLUMES, VolumeView.class);
    }

    public VolumeView volume(String name) {
        return calls.one(AdminCall.get(Routes.path(Routes.VOLUME, name)), VolumeView.class);
    }

    public VolumeView createVolume(CreateVolumeRequest request) {
        return calls.one(VolumeAdminCalls.create(request), VolumeView.class);
    }

    public VolumeView changeVolume(String name, VolumeSettings settings) {
        return calls.one(VolumeAdminCalls.change(name, settings), VolumeView.class);
    }

    /** Returns once it has its new size, or after a while. */
    public VolumeView resizeVolume(String name, ResizeRequest request) {
        return calls.one(VolumeAdminCalls.resize(name, request), VolumeView.class);
    }

    /** Deletes it for good. */
    public void deleteVolume(String name) {
        deleteVolume(name, false);
    }

    /**
     * Deletes it for good.
     *
     * @param withSnapshots also if it has some, which go with it
     */
    public void deleteVolume(String name, boolean withSnapshots) {
        calls.call(VolumeAdminCalls.delete(name, true, withSnapshots, false));
    }

    /**
     * Moves it to the trash, for as long as the cluster keeps things there.
     *
     * @param withSnapshots also if it has some, which go with it
     */
    public void trashVolume(String name, boolean withSnapshots) {
        calls.call(VolumeAdminCalls.delete(name, false, withSnapshots, false));
    }

    /** Has snapshots taken by themselves, or no longer. */
    public VolumeView schedule(String volume, ScheduleRequest request) {
        return calls.one(VolumeAdminCalls.schedule(volume, request), VolumeView.class);
    }

    public List<ProjectView> projects() {
        return calls.list(AdminCall.get(Routes.PROJECTS), ProjectView.class);
    }

    /** Makes it, if there is none of that name. */
    public ProjectView setProject(String name, Project.QuotaChange change) {
        return calls.one(VolumeAdminCalls.setProject(name, change), ProjectView.class);
    }

    public void removeProject(String name) {
        calls.call(VolumeAdminCalls.removeProject(name));
    }

    public List<TrashedView> trash() {
        return calls.all(Routes.TRASH, TrashedView.class);
    }

    public VolumeView restoreVolume(String name, RestoreRequest request) {
        return calls.one(VolumeAdminCalls.restore(name, request), VolumeView.class);
    }

    /**
     * Deletes what is in the trash for good.
     *
     * @param id may be left out if only one had that name
     */
    public void purgeVolume(String name, Optional<Long> id) {
        calls.call(VolumeAdminCalls.purge(name, id));
    }

    /** Deletes all that is in the trash for good. */
    public void emptyTrash() {
        calls.call(VolumeAdminCalls.emptyTrash());
    }

    /** Of all volumes. */
    public List<SnapshotView> snapshots() {
        return calls.all(Routes.SNAPSHOTS, SnapshotView.class);
    }

    public List<SnapshotView> snapshots(String volume) {
        return calls.list(
                AdminCall.get(Routes.path(Routes.VOLUME_SNAPSHOTS, volume)), SnapshotView.class);
    }

    /** Of all volumes, as {@link #volumePages}. */
    public Stream<List<SnapshotView>> snapshotPages() {
        return calls.pages(Routes.SNAPSHOTS, SnapshotView.class);
    }

    public SnapshotView snapshot(SnapshotName name) {
        return calls.one(AdminCall.get(Routes.of(name)), SnapshotView.class);
    }

    /** All changes since a snapshot, up to another one of its volume or now. */
    public ChangesView changes(SnapshotName from, Optional<String> to) {
        List<ChangesView.Range> ranges = new ArrayList<>();
        long offsetBytes = 0;
        while (true) {
            ChangesView page =
                    calls.one(
                            AdminCall.get(Routes.changes(from, to, offsetBytes)),
                            ChangesView.class);
            for (ChangesView.Range range : page.ranges()) {
                int last = ranges.size() - 1;
                if (last >= 0 && ranges.get(last).endBytes() == range.offsetBytes()) {
                    long start = ranges.get(last).offsetBytes();
                    ranges.set(last, new ChangesView.Range(start, range.endBytes() - start));
                } else {
                    ranges.add(range);
                }
            }
            // The head may have been resized meanwhile.
            if (page.endBytes() >= page.sizeBytes() || page.endBytes() <= offsetBytes) {
                return new ChangesView(
                        page.volume(),
                        page.from(),
                        page.to(),
                        page.sizeBytes(),
                        page.endBytes(),
                        ranges.stream().mapToLong(ChangesView.Range::lengthBytes).sum(),
                        ranges);
            }
            offsetBytes = page.endBytes();
        }
    }

    /**
     * Fails with CHECKSUM_MISMATCH if another digest was recorded before; but see {@link
     * SnapshotView#digestConfirmed}.
     */
    public SnapshotView recordDigest(SnapshotName name, String digest) {
        return calls.one(digestCall(name, digest), SnapshotView.class);
    }

    /**
     * The same, but fails with CONFLICT if the cluster has other Raft groups by now, as after a
     * recovery.
     *
     * @param raftGroups the fingerprint of a map from after the last read
     */
    public SnapshotView recordDigest(SnapshotName name, String digest, String raftGroups) {
        return calls.one(
                digestCall(name, digest).with("raft-groups", raftGroups), SnapshotView.class);
    }

    private static AdminCall digestCall(SnapshotName name, String digest) {
        return AdminCall.repeatablePost(Routes.digest(name), new RecordDigestRequest(digest));
    }

    /** Returns once it can be read, or after a while. */
    public SnapshotView createSnapshot(String volume, CreateSnapshotRequest request) {
        return calls.one(VolumeAdminCalls.createSnapshot(volume, request), SnapshotView.class);
    }

    /** Of several volumes at one instant, all or none. Returns as {@link #createSnapshot} does. */
    public List<SnapshotView> createSnapshots(CreateSnapshotSetRequest request) {
        return calls.list(VolumeAdminCalls.createSnapshots(request), SnapshotView.class);
    }

    public void deleteSnapshot(SnapshotName name) {
        calls.call(VolumeAdminCalls.deleteSnapshot(name, false));
    }

    /** Also if it has clones: its blocks stay while they need them. */
    public void deleteSnapshotDeferred(SnapshotName name) {
        calls.call(VolumeAdminCalls.deleteSnapshot(name, true));
    }

    /** Also if it has clones: it stays in the trash while they need it. */
    public void deleteVolumeDeferred(String name, boolean now, boolean withSnapshots) {
        calls.call(VolumeAdminCalls.delete(name, now, withSnapshots, true));
    }

    public EncryptionView encryption(String volume) {
        return calls.one(
                AdminCall.get(Routes.path(Routes.VOLUME_ENCRYPTION, volume)), EncryptionView.class);
    }

    public VolumeView renameVolume(String name, RenameRequest request) {
        return calls.one(VolumeAdminCalls.rename(name, request), VolumeView.class);
    }

    public SnapshotView protectSnapshot(SnapshotName name, ProtectSnapshotRequest request) {
        return calls.one(VolumeAdminCalls.protectSnapshot(name, request), SnapshotView.class);
    }

    /** Makes the volume what it was at the snapshot. */
    public VolumeView rollBack(SnapshotName name, RollbackRequest request) {
        return calls.one(
                VolumeAdminCalls.rollBack(name, request).asOf(volume(name.volume())),
                VolumeView.class);
    }

    /** Returns the clone, once it can be used, or after a while. */
    public VolumeView cloneVolume(String parent, CloneRequest request) {
        return calls.one(VolumeAdminCalls.cloneVolume(parent, request), VolumeView.class);
    }

    /**
     * Orders a clone to copy what it reads from its parent; {@link VolumeView#parent} says when.
     */
    public VolumeView flattenVolume(String name) {
        return calls.one(VolumeAdminCalls.flatten(name), VolumeView.class);
    }

    public ExportView export(String volume, ExportRequest request) {
        return calls.one(VolumeAdminCalls.export(volume, request), ExportView.class);
    }

    /** Withdraws the only order to offer a volume. */
    public void removeExport(String volume) {
        removeExport(volume, Optional.empty());
    }

    /** Withdraws one gateway's order; empty: the only one. */
    public void removeExport(String volume, Optional<String> gateway) {
        calls.call(VolumeAdminCalls.removeExport(volume, gateway));
    }

    public void detach(String volume, DetachRequest request) {
        calls.call(VolumeAdminCalls.detach(volume, request));
    }

    public List<AttachmentView> attachments() {
        return calls.list(AdminCall.get(Routes.ATTACHMENTS), AttachmentView.class);
    }

    public List<GatewayView> gateways() {
        return calls.list(AdminCall.get(Routes.GATEWAYS), GatewayView.class);
    }

    /**
     * @param force also if it is up or holds volumes, which are taken from it
     */
    public void removeGateway(String name, boolean force) {
        calls.call(ClusterCalls.removeGateway(name, force));
    }
}
