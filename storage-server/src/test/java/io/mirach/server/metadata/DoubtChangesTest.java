package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Doubt;
import io.mirach.model.Epoch;
import io.mirach.model.Export;
import io.mirach.model.Gateway;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.RecoveredHead;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.SavedVolume;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.FollowerAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.node.RecoveryAdmin;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.reconcile.VolumeOrders;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a recovery's mark forbids, and how it ends. */
class DoubtChangesTest {
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);

    private final BackupSite site = new BackupSite(1);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ClusterMap map = new ClusterMap(site.image(), thread);
    private final MetaGroup meta =
            new MetaGroup(() -> Optional.of(new DirectMetaLog(site.state, this::reached)), null);
    private final ClusterClock clock =
            AgreedClocks.following(() -> Instant.ofEpochMilli(site.nowMs));
    private final NodeObservations seen = new NodeObservations(() -> 0, () -> 3);
    private final VolumeId db;

    DoubtChangesTest() {
        site.become(site.state.with(new ClusterLevel(ClusterLevel.NEWEST, ClusterLevel.NEWEST)));
        db = site.create("db");
    }

    @AfterEach
    void close() {
        thread.shutdownNow();
    }

    private void recover() {
        var order =
                new DoubtCommand.RecoverAndMark((GroupCommand.RecoverGroup) site.groupRecovery());
        site.log(Guarded.ifNeeded(order, site.state)).orThrow();
        site.settle();
        UUID raftGroup = site.image().placementGroups().get(GROUP).raftGroupId();
        site.log(new GroupCommand.GroupRecovered(GROUP, raftGroup)).orThrow();
        site.log(new GroupCommand.DiscardReplaced(GROUP, raftGroup)).orThrow();
    }

    private Optional<Doubt> doubt(VolumeId id) {
        return Doubt.of(site.volume(id));
    }

    private MetaCommand acceptance(VolumeId id) {
        return new DoubtCommand.Accept(
                id, doubt(id).orElseThrow().markedIn(), site.nowMs, new UUID(3, id.value()));
    }

    private void accept(VolumeId id) {
        site.log(acceptance(id)).orThrow();
    }

    /** As the placement groups are told. */
    private List<Epoch> writers(VolumeId id) {
        var opening =
                (SlotOrder.OpenWhole) VolumeOrders.joining(site.volume(id), access(id), GROUP, 1);
        return ((GroupOrder.Admit) opening.orders().get(opening.orders().size() - 1)).readWrite();
    }

    private VolumeAccess access(VolumeId id) {
        return site.image().accessTo(id);
    }

    private boolean isPaused(long schedule) {
        return new BackupPlan(site.backups(), site.image(), null, RecoveryHold.of(site.state))
                .pause(site.backups().schedules().get(schedule))
                .isPresent();
    }

    private MetaCommand export(Attachment.Mode mode) {
        return new AccessCommand.SetExport(
                new Export(db, "gw1", mode, 0, Optional.empty(), Optional.empty()),
                false,
                0,
                List.of());
    }

    @Test
    void anAttachmentOnlyReadsUntilTheVolumeIsAccepted() {
        recover();
        assertThat(site.attach(db)).isEqualTo(ErrorCode.OK);
        site.settle();
        assertThat(writers(db)).isEmpty();

        accept(db);

        assertThat(access(db).admitted()).as("the groups are told again").isFalse();
        assertThat(writers(db)).hasSize(1);
    }

    @Test
    void snapshotsFromBeforeARecoveryStayNoBaseForChanges() throws IOException {
        long next = site.volume(db).head().value();
        assertThat(RecoveredHead.isAfter(site.volume(db), next - 1)).isFalse();
        recover();
        accept(db);

        Volume stored =
                Json.mapper()
                        .readValue(Json.mapper().writeValueAsBytes(site.volume(db)), Volume.class);
        assertThat(RecoveredHead.isAfter(stored, next - 1)).isTrue();
        assertThat(RecoveredHead.isAfter(stored, next)).isFalse();
        assertThat(SavedVolume.of(stored, Pool.DEFAULT).options()).isEqualTo(VolumeOptions.DEFAULT);
    }

    @Test
    void aLateAcceptanceDoesNotCoverTheNextRecovery() {
        recover();
        MetaCommand late = acceptance(db);
        recover();

        assertThat(site.log(late).code()).isEqualTo(ErrorCode.CONFLICT);
        assertThat(doubt(db)).isPresent();
    }

    @Test
    void onlyReadersGetAnExportOrAHostOrder() {
        recover();
        MetaCommand forHost =
                MetaFixtures.orderHost(db, "nqn.host", Attachment.Mode.READ_WRITE, true, "gw1");

        DoubtChanges.requireNoWriter(export(Attachment.Mode.READ_ONLY), site.state);
        for (MetaCommand order :
                List.of(
                        export(Attachment.Mode.READ_WRITE),
                        export(Attachment.Mode.SHARED),
                        forHost)) {
            assertThatThrownBy(() -> DoubtChanges.requireNoWriter(order, site.state))
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.remedy()).endsWith("mirach volume accept db"));
        }
    }

    @Test
    void aRepairEndsWithItsExportAndIsNotInherited() {
        site.log(new NodeCommand.AddGateway(new Gateway("gw1", "host", List.of(), List.of())))
                .orThrow();
        recover();
        MetaCommand repair =
                new AllOf(
                        List.of(
                                new DoubtCommand.Repair(db, "gw1"),
                                export(Attachment.Mode.READ_WRITE)));
        DoubtChanges.requireNoWriter(repair, site.state);
        site.log(repair).orThrow();
        assertThat(site.attach(db)).isEqualTo(ErrorCode.OK);
        site.settle();
        assertThat(writers(db)).hasSize(1);

        VolumeId clone =
                new VolumeId(
                        site.log(
                                        new VolumeCommand.CloneHead(
                                                db,
                                                Optional.empty(),
                                                "clone",
                                                Optional.empty(),
                                                0,
                                                Optional.empty()))
                                .orThrow()
                                .id());
        site.settle();
        assertThat(doubt(clone).orElseThrow().writer()).isEmpty();

        site.log(new AccessCommand.RemoveExport(db, "gw1")).orThrow();
        assertThat(access(db).admitted()).isFalse();
        assertThat(writers(db)).isEmpty();
    }

    @Test
    void backupsWaitForAllMembersAndThenLeaveTheOldChainsAlone() {
        VolumeId log = site.create("log");
        long schedule = site.schedule(BackupSite.RULES, db, log);
        site.backUp(schedule);
        List<UUID> old = site.backups().schedules().get(schedule).chains();
        recover();
        assertThat(isPaused(schedule)).isTrue();

        accept(db);
        assertThat(isPaused(schedule)).isTrue();
        accept(log);
        assertThat(isPaused(schedule)).isFalse();
        for (int minute = 0; minute < 6; minute++) {
            site.backUp(schedule);
        }

        assertThat(site.backups().chains()).hasSize(4);
        assertThat(old)
                .map(site.backups()::chain)
                .allSatisfy(
                        chain -> {
                            assertThat(chain.phase()).isEqualTo(Chain.Phase.ENDED);
                            assertThat(chain.kept()).hasSize(1);
                        });
    }

    @Test
    void afterLostWritesNothingBuildsOnOlderBackupsOrSnapshots() {
        long schedule = site.schedule(BackupSite.RULES, db);
        site.backUp(schedule);
        UUID old = site.backups().schedules().get(schedule).chains().get(0);
        long snapshot = site.snapshots(db).get(0);
        assertThat(site.attach(db)).isEqualTo(ErrorCode.OK);
        UUID raftGroup = site.image().placementGroups().get(GROUP).raftGroupId();
        var witness = new NodeHeartbeat.Outvoted(MetaFixtures.dir(1), raftGroup, "outvoted");
        seen.heard(
                heartbeat(List.of())
                        .with(TestRecords.run(1, List.of(witness), List.of(), Integer.MAX_VALUE)));

        new RecoveryAdmin(leader(), seen, Clock.systemUTC(), UUID::randomUUID).discard(1);
        for (int minute = 0; minute < 6; minute++) {
            site.backUp(schedule);
        }

        assertThat(site.backups().chain(old).kept())
                .extracting(Chain.Kept::number)
                .containsExactly(1L);
        assertThat(RecoveredHead.isAfter(site.volume(db), snapshot)).isTrue();
        assertThat(writers(db)).as("the guest goes on").hasSize(1);
    }

    @Test
    void aStandbyIsClearedByItsWorkerAndNotByAPerson() {
        List<Backup> set = site.backUp(site.schedule(BackupSite.RULES, db));
        long standby = site.follow(true, set, Optional.empty()).id();
        VolumeId copy = site.backups().follower(standby).volumes().get(0);
        site.apply(standby, set);
        recover();
        assertThat(site.log(acceptance(copy)).code()).isEqualTo(ErrorCode.CONFLICT);

        var applied = site.fill(standby, set);
        assertThat(writers(copy)).hasSize(1);
        site.report(applied).orThrow();
        site.settle();

        assertThat(doubt(copy)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aRepairedStandbyOpensForWritesOnlyWithASecondReplica(int voters) {
        List<Backup> set = site.backUp(site.schedule(BackupSite.RULES, db));
        long standby = site.follow(true, set, Optional.empty()).id();
        VolumeId copy = site.backups().follower(standby).volumes().get(0);
        recover();
        site.apply(standby, set);
        LogPosition at = new LogPosition(1, 1);
        List<UUID> dirs = List.of(MetaFixtures.dir(1), MetaFixtures.dir(2)).subList(0, voters);
        var status =
                new ReplicaStatus(
                        site.image().placementGroups().get(GROUP).raftGroupId(),
                        ReplicaStatus.Role.LEADER,
                        1,
                        Optional.of(dirs.get(0)),
                        at,
                        at,
                        1,
                        0,
                        0,
                        List.of(),
                        new Members(Set.copyOf(dirs), Set.of(), false),
                        0);
        seen.heard(heartbeat(List.of(NodeHeartbeat.ReplicaReport.of(dirs.get(0), status))));

        admin().standbys().promote(standby, new PromoteRequest(true, false));

        assertThat(site.backups().followerOf(copy)).isEmpty();
        assertThat(doubt(copy).map(Doubt::cause))
                .isEqualTo(Optional.of(Doubt.Cause.ONE_REPLICA).filter(any -> voters == 1));
    }

    @Test
    void aStandbyThatIsStoppedBeforeItsRepairKeepsItsMark() {
        List<Backup> set = site.backUp(site.schedule(BackupSite.RULES, db));
        long standby = site.follow(true, set, Optional.empty()).id();
        VolumeId copy = site.backups().follower(standby).volumes().get(0);
        site.apply(standby, set);
        recover();
        site.fill(standby, set);

        site.change(new BackupChange.StopStandby(standby));
        site.settle();

        assertThat(site.backups().followerOf(copy)).isEmpty();
        assertThat(doubt(copy).orElseThrow().writer()).isEmpty();
    }

    /** The recovery itself marks nothing here, as below level 7. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stoppingASuspendedStandbyOrRestoreMarksItsVolume(boolean standby) {
        List<Backup> set = site.backUp(site.schedule(BackupSite.RULES, db));
        long id = site.follow(standby, set, Optional.empty()).id();
        VolumeId copy = site.backups().follower(id).volumes().get(0);
        site.fill(id, set);
        site.recoverMeta();
        site.log(new RecoveryCommand.StockTaken()).orThrow();
        if (standby) {
            admin().standbys().stopStandby(id);
        } else {
            admin().cancelRestore(copy.value());
        }

        assertThat(site.backups().followerOf(copy)).isEmpty();
        assertThat(doubt(copy).map(Doubt::cause)).contains(Doubt.Cause.HALF_RESTORED);
    }

    private NodeHeartbeat heartbeat(List<NodeHeartbeat.ReplicaReport> replicas) {
        return TestRecords.heartbeat(
                site.image().nodes().get("node-1"), List.of(), replicas, List.of());
    }

    private MetaLeader leader() {
        meta.reached(site.state, 0);
        map.publish(site.image());
        NodeConnections obeying =
                new NodeConnections(null, TransportConfig.DEFAULT, "", Optional::empty) {
                    @Override
                    public CompletableFuture<ByteBuf> request(
                            String address, Opcode opcode, ByteBuf body, Duration timeout) {
                        return CompletableFuture.completedFuture(body);
                    }
                };
        return new MetaLeader(map, meta, seen, null, null, clock, obeying)
                .as(Caller.anyone(""), "POST");
    }

    private void reached(MetaState state) {
        site.become(state);
        site.settle();
        meta.reached(site.state, 0);
        map.publish(site.image());
    }

    private FollowerAdmin admin() {
        return new FollowerAdmin(
                new BackupDesk(leader(), new Dispatch(meta, map, clock, image -> List.of())),
                pool -> MetaFixtures.slots(),
                project -> Optional.empty());
    }

    @Test
    void aFailbackTakesTheVolumesOfASuspendedStandby() {
        List<Backup> set = site.backUp(site.schedule(BackupSite.RULES, db));
        long standby = site.follow(true, set, Optional.empty()).id();
        VolumeId copy = site.backups().follower(standby).volumes().get(0);
        site.fill(standby, set);
        site.recoverMeta();
        site.log(new DoubtCommand.TakeStockAndMark()).orThrow();
        site.change(new BackupChange.StopStandby(standby));
        assertThat(doubt(copy)).isPresent();

        site.apply(site.follow(true, set, Optional.of(copy)).id(), set);

        assertThat(doubt(copy)).isEmpty();
        assertThat(doubt(db)).isPresent();
    }
}
