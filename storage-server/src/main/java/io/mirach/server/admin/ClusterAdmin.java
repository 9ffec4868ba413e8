package io.mirach.server.admin;

import io.mirach.admin.ClusterView;
import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.access.AuditAdmin;
import io.mirach.server.admin.access.ClosingAdmin;
import io.mirach.server.admin.access.GrantAdmin;
import io.mirach.server.admin.access.ProjectAdmin;
import io.mirach.server.admin.alert.AlertAdmin;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.ChainAdmin;
import io.mirach.server.admin.backup.FollowerAdmin;
import io.mirach.server.admin.backup.KeyAdmin;
import io.mirach.server.admin.gateway.AccessAdmin;
import io.mirach.server.admin.gateway.GatewayAdmin;
import io.mirach.server.admin.gateway.HostAdmin;
import io.mirach.server.admin.health.BackupHealth;
import io.mirach.server.admin.health.EventRecorder;
import io.mirach.server.admin.health.LostWrites;
import io.mirach.server.admin.health.RecoveredCluster;
import io.mirach.server.admin.health.SecurityReport;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.key.MasterKeyAdmin;
import io.mirach.server.admin.leader.DryRun;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.admin.node.DiskAdmin;
import io.mirach.server.admin.node.NodeAdmin;
import io.mirach.server.admin.node.RecoveryAdmin;
import io.mirach.server.admin.node.ScrubAdmin;
import io.mirach.server.admin.pool.MoveAdmin;
import io.mirach.server.admin.pool.PoolAdmin;
import io.mirach.server.admin.sso.ProviderLink;
import io.mirach.server.admin.sso.SsoAdmin;
import io.mirach.server.admin.volume.CloneAdmin;
import io.mirach.server.admin.volume.Creations;
import io.mirach.server.admin.volume.DoubtAdmin;
import io.mirach.server.admin.volume.EncryptionAdmin;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.volume.NewSlots;
import io.mirach.server.admin.volume.SnapshotAdmin;
import io.mirach.server.admin.volume.TrashAdmin;
import io.mirach.server.admin.volume.VolumeAdmin;
import io.mirach.server.admin.watch.RecentCounts;
import io.mirach.server.admin.watch.WatchAdmin;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.history.Recorder;
import io.mirach.server.keys.KeyService;
import io.mirach.server.maintenance.Comparisons;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.telemetry.BackupAges;
import io.mirach.server.time.ClusterClock;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The parts of the admin API of a node that belongs to a cluster, for one caller. Everything but
 * {@link #cluster} is for the meta leader. Wiring only. Thread-safe.
 */
public final class ClusterAdmin {
    /**
     * What they work with.
     *
     * @param lastAnswer what the meta leader last said to this node
     * @param feedsSyslog whether this node sends the audit log on while it leads
     */
    public record Parts(
            ClusterMap map,
            MetaGroup meta,
            NodeObservations observations,
            AttachmentTerms terms,
            ClusterService service,
            StoredBytesSurvey survey,
            Recorder recorder,
            BlockQueries blockQueries,
            Comparisons comparisons,
            Scrubs scrubs,
            Outlook outlook,
            Supplier<Optional<HeartbeatReply>> lastAnswer,
            NodeConnections connections,
            boolean feedsSyslog,
            ClusterClock clock,
            KeyService keyService) {}

    private final Parts parts;
    private final MetaLeader leader;
    private final Map<String, CompletableFuture<Void>> creationsUnderWay;
    private final RecentCounts counts;
    private final Dispatch dispatch;
    private final NewSlots slots;

    public ClusterAdmin(Parts parts) {
        this(
                parts,
                new MetaLeader(
                        parts.map(),
                        parts.meta(),
                        parts.observations(),
                        parts.terms(),
                        parts.scrubs(),
                        parts.clock(),
                        parts.connections()),
                new ConcurrentHashMap<>(),
                new RecentCounts(() -> TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime())),
                new Dispatch(
                        parts.meta(),
                        parts.map(),
                        parts.clock(),
                        image -> new LostWrites(image, parts.observations()).placementGroups()),
                new NewSlots(parts.meta()::state, parts.observations()));
    }

    private ClusterAdmin(
            Parts parts,
            MetaLeader leader,
            Map<String, CompletableFuture<Void>> creationsUnderWay,
            RecentCounts counts,
            Dispatch dispatch,
            NewSlots slots) {
        this.parts = parts;
        this.leader = leader;
        this.creationsUnderWay = creationsUnderWay;
        this.counts = counts;
        this.dispatch = dispatch;
        this.slots = slots;
    }

    /** See {@link MetaLeader#as}. */
    ClusterAdmin as(Caller caller, String action) {
        return new ClusterAdmin(
                parts, leader.as(caller, action), creationsUnderWay, counts, dispatch, slots);
    }

    /** See {@link MetaLeader#in}. */
    ClusterAdmin in(DryRun run) {
        return new ClusterAdmin(
                parts,
                leader.in(run),
                new ConcurrentHashMap<>(),
                counts,
                dispatch,
                new NewSlots(parts.meta()::state, parts.observations()));
    }

    /** See {@link MetaLeader#requireRevision}. */
    void requireRevision(NamedVolume volume, String revision) {
        leader.requireRevision(volume.in(leader.readyImage()).id(), revision);
    }

    /** The cluster as this node knows it. */
    public ClusterView cluster() {
        return statusAdmin().cluster();
    }

    /** Empty unless this node leads the meta group. */
    public Optional<StatusView> health() {
        return statusAdmin().statusIfKnown();
    }

    /** As {@link #health}. */
    public Optional<DfView> df() {
        return statusAdmin().dfIfKnown();
    }

    /** As {@link #health}. */
    public Optional<BackupAges> backupAges() {
        return statusAdmin().backupsIfKnown().map(BackupHealth::ages);
    }

    public EventRecorder eventRecorder(String node, Supplier<OptionalLong> unansweredMs) {
        return new EventRecorder(node, parts.meta(), statusAdmin(), parts.clock(), unansweredMs);
    }

    /** See {@link MetaLeader#outcomeOf}. */
    MirachException outcomeOf(MirachException failure) {
        return leader.outcomeOf(failure);
    }

    boolean leads() {
        return leader.isThisNode();
    }

    StatusAdmin statusAdmin() {
        return new StatusAdmin(
                leader,
                parts.observations(),
                parts.service().upgrade(),
                securityReport(),
                parts.survey(),
                parts.lastAnswer(),
                parts.clock(),
                parts.outlook(),
                backupDesk(),
                parts.keyService().isConfigured());
    }

    WatchAdmin watchAdmin() {
        return new WatchAdmin(leader, statusAdmin(), parts.recorder(), parts.survey(), counts);
    }

    NodeAdmin nodeAdmin() {
        return new NodeAdmin(leader, statusAdmin(), parts.outlook(), parts.clock());
    }

    DiskAdmin diskAdmin() {
        return new DiskAdmin(leader, nodeAdmin(), parts.observations(), parts.outlook());
    }

    PoolAdmin poolAdmin() {
        return new PoolAdmin(leader, parts.observations(), parts.outlook());
    }

    MoveAdmin moveAdmin() {
        return new MoveAdmin(
                leader, poolAdmin(), parts.survey(), parts.outlook().moveNotes(), parts.clock());
    }

    AlertAdmin alertAdmin() {
        return new AlertAdmin(leader, parts.observations());
    }

    GatewayAdmin gatewayAdmin() {
        return new GatewayAdmin(leader, parts.observations());
    }

    ScrubAdmin scrubAdmin() {
        return new ScrubAdmin(leader, parts.comparisons(), parts.clock());
    }

    public RecoveryAdmin recoveryAdmin() {
        return new RecoveryAdmin(leader, parts.observations(), parts.clock(), Scheduler::randomId);
    }

    void endRecovery() throws InterruptedException {
        new RecoveredCluster(leader, parts.observations()).discard(parts.clock().millis());
    }

    VolumeAdmin volumeAdmin() {
        return new VolumeAdmin(
                leader,
                creations(),
                slots,
                parts.survey(),
                parts.outlook(),
                parts.clock(),
                masterKeyAdmin()::newKey);
    }

    DoubtAdmin doubtAdmin() {
        return new DoubtAdmin(leader, parts.clock());
    }

    EncryptionAdmin encryptionAdmin() {
        return new EncryptionAdmin(leader, parts.blockQueries());
    }

    SnapshotAdmin snapshotAdmin() {
        return new SnapshotAdmin(leader, creations(), parts.blockQueries(), parts.clock());
    }

    CloneAdmin cloneAdmin() {
        return new CloneAdmin(
                leader, creations(), volumeAdmin(), parts.blockQueries(), parts.clock());
    }

    TrashAdmin trashAdmin() {
        return new TrashAdmin(leader, volumeAdmin());
    }

    HostAdmin hostAdmin() {
        return new HostAdmin(
                leader, creations(), gatewayAdmin(), parts.service(), parts.observations());
    }

    AccessAdmin accessAdmin() {
        return new AccessAdmin(
                leader, gatewayAdmin(), parts.service(), parts.observations(), parts.terms());
    }

    BackupDesk backupDesk() {
        return new BackupDesk(leader, dispatch);
    }

    ChainAdmin chainAdmin() {
        return new ChainAdmin(backupDesk());
    }

    FollowerAdmin followerAdmin() {
        return new FollowerAdmin(backupDesk(), slots::choose, masterKeyAdmin()::newKey);
    }

    KeyAdmin keyAdmin() {
        return new KeyAdmin(backupDesk(), masterKeyAdmin()::absence);
    }

    MasterKeyAdmin masterKeyAdmin() {
        return new MasterKeyAdmin(
                leader, parts.keyService(), parts.observations().keyTroubles(), parts.clock());
    }

    ProjectAdmin projectAdmin() {
        return new ProjectAdmin(leader);
    }

    GrantAdmin grantAdmin() {
        return new GrantAdmin(leader, nodeAdmin(), parts.observations(), parts.clock());
    }

    SsoAdmin ssoAdmin(ProviderLink link) {
        return new SsoAdmin(leader, link, parts.clock());
    }

    ClosingAdmin closingAdmin() {
        return new ClosingAdmin(leader, parts.observations(), securityReport(), parts.clock());
    }

    AuditAdmin auditAdmin() {
        return new AuditAdmin(leader);
    }

    private SecurityReport securityReport() {
        return new SecurityReport(leader, parts.feedsSyslog(), parts.clock());
    }

    private Creations creations() {
        return new Creations(leader, creationsUnderWay);
    }
}
