package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.health.StatusAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.RecordEvents;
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
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The meta leader of a cluster at level 0. {@code ops/testing/upgrade} tries the same with the real
 * release.
 */
class UpgradeTest {
    private static final OptionalInt OLD = OptionalInt.empty();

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

    @AfterEach
    void end() {
        connections.close();
        loops.close();
        thread.shutdownNow();
    }

    private void beat(int noted, int... nodes) {
        for (int node : nodes) {
            observations.heard(
                    new NodeHeartbeat(
                            MetaFixtures.node(node),
                            List.of(),
                            List.of(),
                            List.of(),
                            Optional.of(new NodeHeartbeat.Levels(ClusterLevel.NEWEST, noted)),
                            Optional.empty(),
                            Optional.empty()));
            upgrade.tend();
        }
    }

    @Test
    void onlyHeartbeatsAfterTheOrderCount() {
        beat(0, 1, 2, 3);
        nanos += Duration.ofSeconds(1).toNanos();
        beat(0, 1, 2);
        assertThat(upgrade.awaitsNews(500)).isTrue();
        beat(0, 3);
        assertThat(upgrade.awaitsNews(500)).isFalse();
    }

    @Test
    void nodesThatAreOldOrDownKeepTheLevel() {
        beat(0, 1);
        observations.heard(
                TestRecords.heartbeat(MetaFixtures.node(2), List.of(), List.of(), List.of()));
        assertThatThrownBy(() -> upgrade.begin(meta::propose))
                .hasMessageContaining("node node-2 runs an older release; node node-3 is down");
        assertThat(log.logged).isEmpty();
    }

    @Test
    void aGatewayKeepsTheLevelWhileItMayBeOldAndAlive() {
        log.log(new NodeCommand.AddGateway(MetaFixtures.gateway("gw1"))).orThrow();
        beat(0, 1, 2, 3);
        assertThat(upgrade.view().obstacles())
                .containsExactly("gateway gw1 has not been heard yet");
        upgrade.admit("gw1", OLD);
        assertThatThrownBy(() -> upgrade.begin(meta::propose))
                .hasMessageContaining("gateway gw1 runs an older release");

        nanos += Duration.ofMillis(NodeObservations.GATEWAY_DOWN_MS + 1).toNanos();
        beat(0, 1, 2, 3);
        upgrade.begin(meta::propose).join();
        assertThatThrownBy(() -> upgrade.admit("gw1", OLD))
                .hasMessageContaining("needs level " + ClusterLevel.NEWEST);
        upgrade.admit("gw1", ClusterLevel.TOLD);
    }

    @Test
    void newCommandsAreLoggedOnlyOnceAllNodesHaveNotedTheLevel() {
        MetaCommand newer = new NodeCommand.RemoveGateway("gw1");
        beat(0, 1, 2, 3);
        upgrade.begin(meta::propose).join();
        upgrade.begin(meta::propose).join();
        beat(ClusterLevel.NEWEST, 1, 2);
        assertThat(upgrade.view().summary())
                .isEqualTo(
                        "0, being raised to %d: node node-3 has yet to confirm",
                        ClusterLevel.NEWEST);
        assertThatThrownBy(() -> meta.propose(newer).join())
                .hasMessageContaining("needs a cluster at level 1");
        assertThatThrownBy(() -> meta.propose(new RecordEvents(List.of(), 0)).join())
                .hasMessageContaining("needs a cluster at level 5");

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
        Set<UUID> dirs = LevelCommand.dataDirs(map.image().nodes().values());
        log.log(new LevelCommand.Raising(ClusterLevel.TRUST, dirs)).orThrow();
        log.log(new LevelCommand.Raised(ClusterLevel.TRUST, dirs)).orThrow();
        log.log(
                        new TrustCommand.Secure(
                                MetaFixtures.secured(ClusterLevel.TRUST, true)
                                        .security()
                                        .orElseThrow()))
                .orThrow();
        beat(ClusterLevel.TRUST, 1, 2, 3);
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
                .raiseLevel();
        beat(ClusterLevel.NEWEST, 1, 2, 3);

        assertThat(upgrade.view().upToDate()).isTrue();
        assertThat(log.state().audit().after(0))
                .singleElement()
                .extracting(AuditRecord::event)
                .extracting(AuditEvent::actor, AuditEvent::action, AuditEvent::outcome)
                .containsExactly("root", "POST /v1/cluster/upgrade", "OK");
    }
}
