package io.mirach.server.admin.health;

import static io.mirach.server.TestRecords.nodeOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.StatusView.Reason;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.JsonBody;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.observation.DirTrouble;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.placement.ManySnapshots;
import io.mirach.server.store.space.Room;
import io.netty.buffer.ByteBufAllocator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What `status` says is wrong: one line per trouble and node, however many groups it meets. */
class HealthReportTest extends HeardCluster {
    @Test
    void aNodeWarnsBeforeItsMemoryForSnapshotsIsSpent() {
        ManySnapshots.hearSmallNode(seen, state);
        state = ManySnapshots.upTo(70, state);
        assertThat(status().reasons()).noneMatch(each -> each.code().equals("SNAPSHOT_MEMORY"));

        state = ManySnapshots.upTo(80, state);
        assertThat(status().reasons())
                .filteredOn(each -> each.code().equals("SNAPSHOT_MEMORY"))
                .singleElement()
                .asString()
                .contains("node-1 uses 80 %");
    }

    private static NodeHeartbeat.DirUsage speed(int number, long syncMs) {
        return TestRecords.dirUsage(
                MetaFixtures.dir(number),
                "/" + number,
                100L << 30,
                1,
                OptionalLong.empty(),
                90L << 30,
                Room.AMPLE,
                syncMs);
    }

    /** The second node's disk, as it arrives over the wire. */
    private void heardOf(OptionalLong throttledTo, DirTrouble.FailingJob... jobs) {
        NodeHeartbeat.DirUsage well = speed(2, 2);
        NodeHeartbeat.DirUsage sent =
                new NodeHeartbeat.DirUsage(
                        well.dataDir(),
                        well.path(),
                        well.capacityBytes(),
                        well.usedBytes(),
                        well.logBytes(),
                        well.availableBytes(),
                        well.room(),
                        well.syncMs(),
                        well.reservedBytes(),
                        Optional.of(new DirTrouble(throttledTo, List.of(jobs))));
        heard(1, 0, false, List.of(overTheWire(speed(1, 2))));
        heard(2, 0, false, List.of(overTheWire(sent)));
        heard(3, 0, false);
    }

    private static NodeHeartbeat.DirUsage overTheWire(NodeHeartbeat.DirUsage sent) {
        return JsonBody.decode(
                JsonBody.encode(sent, ByteBufAllocator.DEFAULT), NodeHeartbeat.DirUsage.class);
    }

    @Test
    void diskThatHoldsWritesBackIsNamedWithItsRate() {
        heardOf(OptionalLong.of(8 << 20));
        assertThat(texts(status()))
                .singleElement()
                .asString()
                .startsWith("WRITES_THROTTLED: /2 on node node-2 holds writes back")
                .endsWith("each of its PGs may write 8 MiB/s");

        heardOf(OptionalLong.of(0));
        assertThat(texts(status())).singleElement().asString().endsWith("its PGs wait");

        nowNanos += TimeUnit.SECONDS.toNanos(20);
        assertThat(texts(status())).noneMatch(text -> text.startsWith("WRITES_THROTTLED"));
    }

    @Test
    void jobThatKeepsFailingIsNamedWithItsDiskAndError() {
        heardOf(OptionalLong.empty(), new DirTrouble.FailingJob("cleaning of a", "EIO", 40_000));
        assertThat(texts(status()))
                .containsExactly(
                        "JOB_FAILING: /2 on node node-2: cleaning of a has been failing for 40 s:"
                                + " EIO");
    }

    @Test
    void diskThatIsMuchSlowerThanTheOthersIsNamed() {
        for (int second = 0; second < 5; second++) {
            heard(1, 0, false, List.of(speed(1, 2)));
            heard(2, 0, false, List.of(speed(2, 350)));
            heard(3, 0, false, List.of(speed(3, 3)));
            nowNanos += TimeUnit.SECONDS.toNanos(1);
        }
        assertThat(texts(status()))
                .singleElement()
                .asString()
                .startsWith("DISK_SLOW: /2 on node node-2 is much slower")
                .contains("350 ms");
    }

    @Test
    void nodeWithAnotherAddressIsNamedForTenMinutes() {
        heard(1, 0, false);
        heard(2, 0, false);
        heard(3, 0, false);
        StorageNode now = MetaFixtures.node(3);
        seen.moved(
                nodeOf(
                        now.name(),
                        List.of(new DataDir(MetaFixtures.dir(3), "10.0.0.9:1")),
                        now.nativeAddress(),
                        now.httpAddress(),
                        now.zone(),
                        now.rack(),
                        now.labels()));
        assertThat(texts(status()))
                .singleElement()
                .asString()
                .startsWith("NODE_MOVED: node node-3")
                .contains("was 10.0.0.9:1");
        nowNanos += TimeUnit.MINUTES.toNanos(11);
        heard(1, 0, false);
        heard(2, 0, false);
        heard(3, 0, false);
        assertThat(status().reasons()).isEmpty();
    }

    @Test
    void aNewGroupHasTimeToElectItsFirstLeader() {
        GROUPS.forEach(seen::created);
        assertThat(status().health()).isEqualTo(Health.WARN);
        assertThat(status().pgs().unserved()).isEqualTo(3);

        nowNanos += TimeUnit.SECONDS.toNanos(31);
        assertThat(status().health()).isEqualTo(Health.ERROR);
    }

    @Test
    void aNewGroupThatLosesItsLeaderIsAnError() {
        GROUPS.forEach(seen::created);
        heard(1, 0, false);
        nowNanos += TimeUnit.SECONDS.toNanos(10);
        assertThat(status().health()).isEqualTo(Health.ERROR);
    }

    @Test
    void aWholeClusterIsHealthy() {
        heard(1, 0, false);
        heard(2, 0, false);
        heard(3, 0, false);
        assertThat(status().health()).isEqualTo(Health.OK);
        assertThat(status().reasons()).isEmpty();
    }

    /** Its heartbeats arrive, and nothing else: its address for Raft is another one, or blocked. */
    @Test
    void aNodeThatAnswersNoLeaderIsNotHealthyThoughItIsUp() {
        silence2Ms = 11_000;
        heard(1, 0, false);
        heard(2, 0, false);
        heard(3, 0, false);
        assertThat(status().health()).isEqualTo(Health.WARN);
        assertThat(texts(status()))
                .containsExactly(
                        "REPLICA_MISSING: the metadata group and 3 placement groups have a replica on"
                                + " node-2, which is up and does not answer its leader");
    }

    @Test
    void allReplicasOfANodeThatIsDownAreOneLine() {
        heard(2, 0, false);
        nowNanos += TimeUnit.SECONDS.toNanos(34);
        heard(1, 5, false);
        heard(3, 0, false);
        StatusView status = status();
        assertThat(status.health()).isEqualTo(Health.WARN);
        assertThat(texts(status))
                .containsExactly(
                        "NODE_DOWN: node node-2 was last heard 34 s ago",
                        "REPLICA_MISSING: the metadata group and 3 placement groups have a replica on"
                                + " node-2, which is down");
        Reason missing = status.reasons().get(1);
        assertThat(missing.items())
                .hasSize(4)
                .first()
                .asString()
                .startsWith("the metadata group on node-2")
                .endsWith("5 entries behind");
        assertThat(status.reasons().get(0).remedy())
                .isEqualTo("on that machine: mirach node start --config FILE");
    }

    @ParameterizedTest
    @CsvSource({
        "mirach dev node start 2, mirach dev node start 2",
        "systemctl start mirach-node, on node-2: systemctl start mirach-node"
    })
    void theRemedyIsTheCommandThatTheNodeNames(String label, String remedy) {
        StorageNode plain = node(2);
        state =
                MetaTransition.apply(
                                state,
                                new NodeCommand.UpdateNode(
                                        nodeOf(
                                                plain.name(),
                                                plain.dataDirs(),
                                                plain.nativeAddress(),
                                                plain.httpAddress(),
                                                plain.zone(),
                                                plain.rack(),
                                                Map.of(NodeSummary.START_COMMAND_LABEL, label))))
                        .next();
        heard(1, 0, false);
        heard(3, 0, false);
        assertThat(status().reasons().get(0).remedy()).isEqualTo(remedy);
    }

    @Test
    void replicasThatLagAreOneLineWithTheWorst() {
        heard(1, 5_000, false);
        heard(2, 0, false);
        heard(3, 0, false);
        assertThat(texts(status()))
                .containsExactly(
                        "REPLICA_LAGS: the metadata group and 3 placement groups have a replica on"
                                + " node-2 that is up to 5000 entries behind");
    }

    @Test
    void replicasThatTheLogNoLongerServesAreNamedSo() {
        heard(1, 50_000, true);
        heard(2, 0, false);
        heard(3, 0, false);
        assertThat(texts(status()))
                .containsExactly(
                        "REPLICA_NEEDS_BACKFILL: the metadata group and 3 placement groups have a"
                                + " replica on node-2 that has fallen behind the log that is"
                                + " kept");
    }

    /** All is well but for the third node's replica of the third group. */
    private void heardBut(NodeHeartbeat.ReplicaReport other) {
        heard(1, 0, false);
        heard(2, 0, false);
        seen.heard(
                TestRecords.heartbeat(
                        node(3),
                        List.of(),
                        GROUPS.stream()
                                .map(
                                        group ->
                                                group.equals(GROUPS.get(2))
                                                        ? other
                                                        : report(group, 3, List.of()))
                                .toList(),
                        List.of()));
    }

    @Test
    void damagedBlocksAreToldUntilTheyAreRepaired() {
        heardBut(
                report(GROUPS.get(2), 3, List.of())
                        .with(new NodeHeartbeat.Damage(4, 1, Optional.empty(), List.of())));
        StatusView status = status();
        assertThat(status.health()).isEqualTo(Health.WARN);
        assertThat(texts(status))
                .containsExactly(
                        "REPLICA_DAMAGED: pg2 has a replica on node-3 with damaged blocks: they are"
                                + " not served from there, and repaired from another one; the disk"
                                + " may be failing");
        assertThat(status.reasons().get(0).items())
                .containsExactly(
                        "pg2 on node-3, data dir "
                                + MetaFixtures.dir(3)
                                + ": 4 blocks are damaged");
        assertThat(status.pgs().degraded()).isEqualTo(1);
        heardBut(
                report(GROUPS.get(2), 3, List.of())
                        .with(new NodeHeartbeat.Damage(0, 5, Optional.empty(), List.of())));
        assertThat(status().health()).isEqualTo(Health.OK);
    }

    @Test
    void replicaWithoutAVoteIsNoWholeMember() {
        NodeHeartbeat.ReplicaReport voter = report(GROUPS.get(2), 3, List.of());
        ReplicaStatus status = voter.status();
        heardBut(
                NodeHeartbeat.ReplicaReport.of(
                        MetaFixtures.dir(3),
                        new ReplicaStatus(
                                status.groupId(),
                                ReplicaStatus.Role.LISTENER,
                                status.term(),
                                status.leader(),
                                status.applied(),
                                status.durable(),
                                status.commitIndex(),
                                status.logStartIndex(),
                                status.logBytes(),
                                status.followers(),
                                status.members(),
                                status.configurationIndex())));
        assertThat(texts(status()))
                .singleElement()
                .asString()
                .startsWith("REPLICA_WITHOUT_VOTE: pg2 has a replica on node-3");
        assertThat(status().pgs().degraded()).isEqualTo(1);
    }

    @Test
    void replicaBeyondRepairIsToBeMadeAnewAndADifferenceIsAnError() {
        heardBut(
                report(GROUPS.get(2), 3, List.of())
                        .with(new NodeHeartbeat.Damage(0, 0, Optional.of("records"), List.of())));
        assertThat(texts(status()))
                .containsExactly(
                        "REPLICA_DAMAGED: pg2 has a replica on node-3 that is to be rebuilt; the"
                                + " disk may be failing");
        heardBut(report(GROUPS.get(2), 3, List.of()));
        scrubs = new Scrubs.Progress(OptionalInt.empty(), Optional.of("they differ"));
        StatusView status = status();
        assertThat(status.health()).isEqualTo(Health.ERROR);
        assertThat(texts(status)).first().isEqualTo("PG_DIFFERENT: pg1: they differ");
        assertThat(status.reasons().get(0).remedy()).isEqualTo("mirach pg verify pg1");
    }

    @Test
    void lostReplicaIsAnErrorThatSaysWhy() {
        heardBut(
                NodeHeartbeat.ReplicaReport.lost(
                        MetaFixtures.dir(3), GROUPS.get(2), "entry 5 is damaged"));
        StatusView status = status();
        assertThat(status.health()).isEqualTo(Health.ERROR);
        assertThat(texts(status))
                .containsExactly(
                        "REPLICA_LOST: pg2 has a replica on node-3 that is lost: its log is not as"
                                + " the node left it, so it is set aside and takes no part");
        assertThat(status.reasons().get(0).items())
                .containsExactly(
                        "pg2 on node-3, data dir " + MetaFixtures.dir(3) + ": entry 5 is damaged");
        assertThat(status.pgs().degraded()).isEqualTo(1);
    }

    private List<String> afterSeconds(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
        List.of(1, 2, 3).forEach(number -> heard(number, 0, false));
        return texts(status());
    }

    @Test
    void aHandOverIsNoErrorUnlessNoSuccessorIsHeard() {
        assertThat(afterSeconds(0)).isEmpty();
        firstLeads = false;
        term++;
        assertThat(afterSeconds(1)).isEmpty();
        assertThat(afterSeconds(5)).singleElement().asString().startsWith("PG_NO_LEADER");
    }

    @Test
    void aHandOverByALeaderThatIsNotHeardIsNoErrorEither() {
        assertThat(afterSeconds(0)).isEmpty();
        assertThat(codesWithoutTheFirst(10)).contains("NODE_DOWN").doesNotContain("PG_NO_LEADER");
        firstLeads = false;
        term++;
        assertThat(codesWithoutTheFirst(1)).doesNotContain("PG_NO_LEADER");
        term++;
        assertThat(codesWithoutTheFirst(5)).contains("PG_NO_LEADER");
    }

    @Test
    void aNewMetaLeaderBelievesFollowersWhoseLeaderLastSaidOtherwise() {
        firstLeads = false;
        heard(1, 0, false);
        firstLeads = true;
        assertThat(codesWithoutTheFirst(0)).doesNotContain("PG_NO_LEADER");
    }

    private List<String> codesWithoutTheFirst(int afterSeconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(afterSeconds);
        List.of(2, 3).forEach(number -> heard(number, 0, false));
        return status().reasons().stream().map(Reason::code).toList();
    }

    @Test
    void aLeaderThatGivesUpInItsOwnTermIsAnErrorWithItsNextHeartbeat() {
        assertThat(afterSeconds(0)).isEmpty();
        firstLeads = false;
        heard(1, 0, false);
        assertThat(afterSeconds(1)).singleElement().asString().startsWith("PG_NO_LEADER");
    }

    @Test
    void aHandOverIsNoErrorIfTheOldLeaderIsHeardBeforeItNotesTheNewTerm() {
        for (int handOver = 0; handOver < 2; handOver++) {
            firstLeads = true;
            assertThat(afterSeconds(1)).isEmpty();
            firstLeads = false;
            assertThat(afterSeconds(1)).isEmpty();
            term++;
            assertThat(afterSeconds(1)).isEmpty();
        }
    }

    @Test
    void aLeaderThatGivesUpAndFallsSilentIsAnError() {
        assertThat(afterSeconds(0)).isEmpty();
        firstLeads = false;
        heard(1, 0, false);
        assertThat(codesWithoutTheFirst(5)).contains("PG_NO_LEADER");
    }

    @Test
    void aLeaderThatIsHeardWhileTheReportIsMadeLeavesNoError() {
        firstLeads = false;
        term++;
        afterSeconds(0);
        List<PgView> unled = reports().placementGroups();
        firstLeads = true;
        afterSeconds(0);

        HealthReasons reasons = new HealthReasons();
        new GroupHealth(reasons, seen).judge(unled, List.of());

        assertThat(unled).allMatch(pg -> pg.state() == PgView.Condition.UNSERVED);
        assertThat(reasons.sorted()).isEmpty();
    }

    @Test
    void groupsWithoutLeaderAreAnErrorAndComeFirst() {
        firstLeads = false;
        heard(2, 0, false);
        heard(3, 0, false);
        StatusView status = status();
        assertThat(status.health()).isEqualTo(Health.ERROR);
        assertThat(texts(status).get(0))
                .isEqualTo(
                        "PG_NO_LEADER: the metadata group and 3 placement groups have no leader:"
                                + " nothing in them is served");
    }
}
