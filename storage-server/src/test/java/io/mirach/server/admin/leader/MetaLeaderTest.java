package io.mirach.server.admin.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.DetachRequest;
import io.mirach.client.routing.ClusterRouting;
import io.mirach.client.routing.RoutingConfig;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.gateway.AccessAdmin;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.node.ScrubAdmin;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.AllOf;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.ManySnapshots;
import io.mirach.server.time.AgreedClocks;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests at a leader whose placement groups answer only when the test says so. */
@Tag("slow")
class MetaLeaderTest {
    private static final VolumeId VOLUME = new VolumeId(1);

    private final EventLoops loops = EventLoops.start("test", 1);
    private final NodeConnections connections =
            new NodeConnections(loops, TransportConfig.DEFAULT, "test", Optional::empty);
    private final DirectMetaLog log =
            new DirectMetaLog(
                    MetaFixtures.serving(
                            MetaFixtures.create("vm1"), new VolumeCommand.VolumeOpened(VOLUME)),
                    this::applied);
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), loops.next());
    private final MetaGroup meta =
            new MetaGroup(
                    () -> Optional.of(log),
                    new ClusterRouting(
                            map::image, connections, loops.next(), RoutingConfig.DEFAULT));
    private final NodeObservations observations = new NodeObservations(() -> 0, () -> 3);
    private final AttachmentTerms terms =
            new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, () -> 0);
    private final MetaLeader leader =
            new MetaLeader(
                            map,
                            meta,
                            observations,
                            terms,
                            null,
                            AgreedClocks.following(Clock.systemUTC()),
                            connections)
                    .as(Caller.anyone(""), "POST");

    private void applied(MetaState state) {
        meta.reached(state, 0);
        map.publish(state.image().orElseThrow());
    }

    @BeforeEach
    void lead() {
        applied(log.state());
    }

    @AfterEach
    void end() {
        connections.close();
        loops.close();
    }

    @Test
    void aQuestionWaitsForASlotThatSwitchesOver() {
        long switchedNanos = System.nanoTime() + 250_000_000;
        String answer =
                MetaLeader.byNewestMap(
                        () -> {
                            if (System.nanoTime() - switchedNanos < 0) {
                                throw new MirachException(ErrorCode.WRONG_PG, "frozen");
                            }
                            return "served";
                        });
        assertThat(answer).isEqualTo("served");
    }

    @Test
    void aSnapshotBeyondANodesMemoryIsRefused() {
        ManySnapshots.hearSmallNode(observations, log.state());
        meta.reached(ManySnapshots.upTo(100, log.state()), 0);
        var take = new SnapshotCommand.CreateSnapshot(VOLUME, "one", 0, false);

        assertThatThrownBy(() -> leader.change(take)).hasMessageContaining("no memory");
        assertThatThrownBy(() -> leader.change(new AllOf(List.of(take, MetaFixtures.create("b")))))
                .hasMessageContaining("no memory");

        meta.reached(ManySnapshots.upTo(99, log.state()), 0);
        assertThat(leader.change(take).code()).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aDryRunBuildsOnItsOwnChangesAndLogsNone() throws InterruptedException {
        MetaState before = log.state();
        applied(before);
        DryRun run = new DryRun();
        MetaLeader dry = leader.in(run);

        run.check(
                () -> {
                    dry.change(MetaFixtures.create("a"));
                    throw new AssertionError("the handler ran on after its change");
                });
        run.check(() -> dry.changeAnywhere(MetaFixtures.create("b")));
        run.check(() -> dry.orderNode(null, Opcode.REMOVE_REPLICA, ""));
        run.check(() -> new ScrubAdmin(dry, null, null).verify(1));
        Runnable twice = () -> Stream.of("c", "c").map(MetaFixtures::create).forEach(dry::change);

        assertThatThrownBy(() -> run.check(() -> dry.inSteps(twice)))
                .hasMessageContaining("already");
        assertThat(dry.image().volumes().values()).hasSize(4);
        assertThat(leader.image().volumes().values()).hasSize(1);
        assertThat(log.state()).isSameAs(before);
    }

    @Test
    void afterAChangeNoAnswerSaysThatNothingHappened() {
        MirachException deposed = MirachException.notLeader(Optional.empty());
        assertThatThrownBy(() -> leader.change(MetaFixtures.create("vm1")))
                .hasMessageContaining("already");
        assertThat(leader.outcomeOf(deposed)).isSameAs(deposed);

        leader.change(MetaFixtures.create("vm2"));
        log.ready = CompletableFuture.failedFuture(deposed);

        assertThat(leader.readyImage().volumeNamed("vm2")).isPresent();
        assertThat(leader.outcomeOf(deposed).code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    }

    @Test
    void aChangeMayYetBeMadeWhenItsNodeStopsWaiting() {
        log.ready = new CompletableFuture<>();
        MirachException stopping = new MirachException(ErrorCode.SHUTTING_DOWN, "stopping");

        assertThat(leader.order(MetaFixtures.create("vm2"))).isNotDone();
        assertThat(leader.outcomeOf(stopping).code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    }

    @Test
    void aRepeatedDetachWaitsForTheFence() throws Exception {
        log.log(MetaFixtures.attach(1, "gw", "proof"));
        log.log(new AccessCommand.Revoke(VOLUME, "gw", "by the first request"));
        AccessAdmin admin = new AccessAdmin(leader, null, null, observations, terms);

        CompletableFuture<Void> again =
                CompletableFuture.runAsync(
                        () ->
                                admin.detach(
                                        new NamedVolume("vm1", IfMatch.ANY),
                                        new DetachRequest(true, Optional.empty())),
                        MetaLeaderTest::runUntilItWaits);

        assertThat(again).isNotDone();
        log.log(MetaFixtures.admitted(1, 2));
        again.get(30, TimeUnit.SECONDS);
    }

    @Test
    void aNewLeaderDoesNotGoByWhatItIsAboutToForget() throws Exception {
        hearAllNodes();
        log.ready = new CompletableFuture<>();
        FutureTask<Boolean> knowsAll =
                new FutureTask<>(
                        () -> {
                            leader.awaitObserved();
                            return observations.complete(leader.readyImage());
                        });
        runUntilItWaits(knowsAll);

        observations.begin();
        log.ready.complete(null);
        assertThatThrownBy(() -> knowsAll.get(300, TimeUnit.MILLISECONDS))
                .isInstanceOf(TimeoutException.class);
        hearAllNodes();
        assertThat(knowsAll.get(30, TimeUnit.SECONDS)).isTrue();
    }

    private void hearAllNodes() {
        for (StorageNode node : map.image().nodes().values()) {
            observations.heard(TestRecords.heartbeat(node, List.of(), List.of(), List.of()));
        }
    }

    /** Returns once the task waits, or is over. */
    private static void runUntilItWaits(Runnable task) {
        Thread thread = new Thread(task);
        thread.start();
        Awaitility.await()
                .until(() -> !thread.isAlive() || thread.getState() == Thread.State.TIMED_WAITING);
    }
}
