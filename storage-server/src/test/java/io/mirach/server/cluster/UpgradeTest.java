package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.StatusView;
import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.Guarded;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The meta leader of a cluster that begins at level 0. {@code ops/testing/upgrade} tries the same
 * with the real release.
 */
class UpgradeTest {
    private static final int SIX = ClusterLevel.OLDEST_SERVING;
    private static final OptionalInt OLD = OptionalInt.of(SIX);
    private static final MetaCommand ADD_GATEWAY =
            new NodeCommand.AddGateway(MetaFixtures.gateway("gw1"));

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log =
            new DirectMetaLog(MetaFixtures.after(MetaFixtures.form()), this::publish);
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), thread);
    private final MetaGroup meta =
            new MetaGroup(
                    () -> Optional.of(log),
                    new ClusterRouting(
                            map::image, connections, loops.next(), RoutingConfig.DEFAULT));
    private long nanos;
    private final NodeObservations observations = new NodeObservations(() -> nanos, () -> 3);
    private final Upgrade upgrade =
            new Upgrade(
                    map,
                    meta,
                    observations,
                    new AttachmentTerms(Duration.ofSeconds(30), () -> nanos));

    private void publish(MetaState state) {
        meta.reached(state, 0);
        map.publish(state.image().orElseThrow());
    }

    @BeforeEach
    void lead() {
        publish(log.state());
    }

    @AfterEach
    void end() {
        connections.close();
        loops.close();
        thread.shutdownNow();
    }

    private void beat(int noted, int... nodes) {
        beatAs(ClusterLevel.NEWEST, noted, nodes);
    }

    private void beatAs(int newest, int noted, int... nodes) {
        for (int node : nodes) {
            upgrade.admitNode(MetaFixtures.node(node).name(), newest);
            observations.heard(TestRecords.heartbeat(MetaFixtures.node(node), newest, noted));
            upgrade.tend();
        }
    }

    private CompletableFuture<?> begin(String... without) {
        return upgrade.begin(meta::propose, Set.of(without));
    }

    @Test
    void aMigrationEndsByItselfOnceAllNodesAreMarked() {
        beat(SIX, 1);
        beatAs(SIX, 5, 2);

        assertThat(upgrade.reasons())
                .singleElement()
                .extracting(StatusView.Reason::detail)
                .asString()
                .endsWith("0, being raised to 6: node node-2 is not migrated; node node-3 is down");
        assertThatThrownBy(this::begin).hasMessageContaining("node-3 is down");
        assertThatThrownBy(() -> meta.propose(ADD_GATEWAY).join())
                .hasMessageContaining("takes no changes");
        assertThat(log.logged).isEmpty();
        meta.propose(new NodeCommand.RelocateNode(MetaFixtures.node(1))).join();

        beat(SIX, 2, 3);

        assertThat(log.state().level()).isEqualTo(new ClusterLevel(SIX, SIX));
        assertThat(upgrade.reasons()).isEmpty();
        meta.propose(ADD_GATEWAY).join().orThrow();
    }

    @Test
    void aRaiseThatAnOlderReleaseBeganEndsAsAMigration() {
        log.log(new LevelCommand.Raising(SIX, LevelCommand.dataDirs(map.image().nodes().values())));

        beat(SIX, 1);
        beatAs(SIX, SIX, 2, 3);

        assertThat(log.state().level()).isEqualTo(new ClusterLevel(SIX, SIX));
    }

    @Test
    void aFormingThatWasInterruptedEndsAtTheLevelOfItsNodes() {
        beat(ClusterLevel.NEWEST, 1, 2, 3);

        assertThat(upgrade.view().summary()).isEqualTo("%d", ClusterLevel.NEWEST);
    }

    @Test
    void aMigrationEndsWithoutANodeOnlyWhileThatIsSilent() {
        beat(SIX, 1, 2);
        assertThatThrownBy(() -> beatAs(5, 5, 3)).hasMessageContaining("needs level 6");

        assertThatThrownBy(() -> begin("node-3")).hasMessageContaining("node-3 is not migrated");
        nanos += Duration.ofMinutes(1).toNanos();
        assertThatThrownBy(() -> begin("node-2")).hasMessageContaining("node-3 is down");
        assertThatThrownBy(() -> begin("node-3", "node-9")).hasMessageContaining("'node-9'");
        begin("node-3").join();
        beat(SIX, 1, 2, 3);
        begin("node-3").join();

        assertThat(log.state().level()).isEqualTo(new ClusterLevel(SIX, SIX));
        // No release below level 6 can read the first.
        assertThat(log.logged).hasExactlyElementsOfTypes(Guarded.class, LevelCommand.Raised.class);
    }

    @Test
    void aForgottenNodeIsRefusedAndReportedUntilItIsMigrated() {
        beat(SIX, 1, 2);
        begin("node-3").join();

        assertThatThrownBy(() -> beatAs(5, 5, 3)).hasMessageContaining("needs level 6");
        assertThat(upgrade.reasons())
                .extracting(StatusView.Reason::code)
                .containsExactly("NODE_NOT_MIGRATED");

        beat(SIX, 3);
        assertThat(upgrade.reasons()).isEmpty();
    }

    @Test
    void clientsBelowLevelSixNeitherAttachNorRenew() {
        for (OptionalInt level : List.of(OptionalInt.empty(), OptionalInt.of(5))) {
            assertThatThrownBy(() -> upgrade.admit("gw1", level))
                    .hasMessageContaining("needs level 6");
            assertThatThrownBy(() -> upgrade.admitRenewal("gw1", level))
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));
        }
    }

    @Test
    void onlyHeartbeatsAfterTheOrderCount() {
        beat(SIX, 1, 2, 3);
        nanos += Duration.ofSeconds(1).toNanos();
        beat(SIX, 1, 2);
        assertThat(upgrade.awaitsNews(500)).isTrue();
        beat(SIX, 3);
        assertThat(upgrade.awaitsNews(500)).isFalse();
    }

    @Test
    void nodesThatAreOldOrDownKeepTheLevel() {
        beat(SIX, 1, 2, 3);
        log.logged.clear();
        nanos += Duration.ofMinutes(1).toNanos();
        beat(SIX, 1);
        beatAs(SIX, SIX, 2);
        assertThatThrownBy(() -> begin())
                .hasMessageContaining("node node-2 runs an older release; node node-3 is down");
        assertThat(log.logged).isEmpty();
    }

    @Test
    void aGatewayKeepsTheLevelWhileItMayBeOldAndAlive() {
        log.log(ADD_GATEWAY).orThrow();
        beat(SIX, 1, 2, 3);
        assertThat(upgrade.view().obstacles())
                .containsExactly("gateway gw1 has not been heard yet");
        upgrade.admit("gw1", OLD);
        assertThatThrownBy(() -> begin()).hasMessageContaining("gateway gw1 runs an older release");

        nanos += Duration.ofMillis(NodeObservations.GATEWAY_DOWN_MS + 1).toNanos();
        beat(SIX, 1, 2, 3);
        begin().join();
        assertThatThrownBy(() -> upgrade.admit("gw1", OLD))
                .hasMessageContaining("needs level " + ClusterLevel.NEWEST);
        upgrade.admitRenewal("gw1", OLD);
        upgrade.admit("gw1", ClusterLevel.TOLD);
    }

    @Test
    void newCommandsAreLoggedOnlyOnceAllNodesHaveNotedTheLevel() {
        MetaCommand newer = new DoubtCommand.Accept(new VolumeId(1), 0, 0, new UUID(0, 0));
        beat(SIX, 1, 2, 3);
        log.logged.clear();
        begin().join();
        begin().join();
        beat(ClusterLevel.NEWEST, 1, 2);
        assertThat(upgrade.view().summary())
                .isEqualTo(
                        "6, being raised to %d: node node-3 has yet to confirm",
                        ClusterLevel.NEWEST);
        assertThatThrownBy(() -> meta.propose(newer).join())
                .hasMessageContaining("needs a cluster at level 7");

        beat(ClusterLevel.NEWEST, 3, 1, 2);
        meta.propose(newer).join();
        assertThat(upgrade.view().upToDate()).isTrue();
        assertThat(log.logged)
                .hasExactlyElementsOfTypes(
                        LevelCommand.Raising.class, LevelCommand.Raised.class, newer.getClass());
    }

    @Test
    void neitherEntryCountsIfANodeHasJoinedBeforeIt() {
        Set<UUID> three = LevelCommand.dataDirs(map.image().nodes().values());
        log.log(new NodeCommand.AddNode(MetaFixtures.node(4), List.of())).orThrow();
        Set<UUID> four = LevelCommand.dataDirs(map.image().nodes().values());
        assertThat(log.log(new LevelCommand.Raising(1, three)).code())
                .isEqualTo(ErrorCode.CONFLICT);
        assertThat(log.log(new LevelCommand.Raised(1, four)).code()).isEqualTo(ErrorCode.CONFLICT);
        log.log(new LevelCommand.Raising(1, four)).orThrow();
        assertThat(log.log(new LevelCommand.Raised(1, three)).code()).isEqualTo(ErrorCode.CONFLICT);
        log.log(new LevelCommand.Raised(1, four)).orThrow();
        log.log(new LevelCommand.Raising(1, three)).orThrow();
        assertThat(log.state().level()).isEqualTo(new ClusterLevel(1, 1));
    }

    @Test
    void theAuditLogSaysWhoRaisedTheLevel() throws InterruptedException {
        beat(SIX, 1, 2, 3);
        log.log(new TrustCommand.Secure(MetaFixtures.secured(SIX, true).security().orElseThrow()))
                .orThrow();
        ClusterClock clock = AgreedClocks.following(Clock.systemUTC());
        MetaLeader leader =
                new MetaLeader(map, meta, observations, null, null, clock, connections)
                        .as(Caller.local("root", "node-1"), "POST /v1/cluster/upgrade");

        new StatusAdmin(
                        leader,
                        observations,
                        upgrade,
                        null,
                        null,
                        Optional::empty,
                        clock,
                        null,
                        null,
                        false)
                .raiseLevel(Set.of());
        beat(ClusterLevel.NEWEST, 1, 2, 3);

        assertThat(upgrade.view().upToDate()).isTrue();
        assertThat(log.state().audit().after(0))
                .singleElement()
                .extracting(AuditRecord::event)
                .extracting(AuditEvent::actor, AuditEvent::action, AuditEvent::outcome)
                .containsExactly("root", "POST /v1/cluster/upgrade", "OK");
    }
}
