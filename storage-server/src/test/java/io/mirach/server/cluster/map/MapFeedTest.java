package io.mirach.server.cluster.map;

import static io.mirach.server.TestRecords.snapshotOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.MapPoll;
import io.mirach.model.Base;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.Frame;
import io.mirach.protocol.Json;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.MapUpdate;
import io.mirach.protocol.cluster.VolumeDelta;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.BusyMap;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.placement.WholePlan;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Followers of parts of the map, with all messages as they travel. */
@Tag("slow")
class MapFeedTest {
    private static final MapScope GW1 = MapScope.ofGateway("gw1", Set.of());
    private static final Duration LONG = Duration.ofMinutes(1);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final BusyMap map = new BusyMap(MetaFixtures.after(MetaFixtures.form()));
    private MapFeed feed = new MapFeed(map.image(), timer);
    private final MapPoll node = new MapPoll(this::ask, Runnable::run);
    private Runnable beforeEachRequest = () -> {};
    private long published = map.image().version();
    private int requests;
    private long bytes;

    @AfterEach
    void end() {
        timer.shutdownNow();
    }

    private ByteBuf sent(Object message) {
        ByteBuf body = JsonBody.encode(message, UnpooledByteBufAllocator.DEFAULT);
        bytes += Frame.REPLY_HEADER_BYTES + body.readableBytes();
        return body;
    }

    private CompletableFuture<ByteBuf> ask(GetMap request) {
        requests++;
        beforeEachRequest.run();
        CompletableFuture<MapUpdate> answer = new CompletableFuture<>();
        feed.poll(Caller.anyone(""), JsonBody.decode(sent(request), GetMap.class), answer);
        return answer.thenApply(this::sent);
    }

    private void publish() {
        if (map.image().version() > published) {
            published = map.image().version();
            feed.publish(map.image());
        }
    }

    private void settle() {
        WholePlan.ofVolumes(map.image()).forEach(map::take);
        publish();
    }

    private VolumeId attached(String name, String gateway, int snapshots) {
        VolumeId id = new VolumeId(map.log(MetaFixtures.create(name)).id());
        settle();
        map.log(MetaFixtures.attach(id.value(), gateway, "proof")).orThrow();
        for (int i = 0; i < snapshots; i++) {
            map.log(
                    new SnapshotCommand.LayerSealed(
                            id,
                            map.log(new SnapshotCommand.CreateSnapshot(id, "s" + i, 1, false))
                                    .id()));
        }
        settle();
        return id;
    }

    private Optional<MapPoll.Known> truth(MapScope scope) {
        return Optional.of(new MapPoll.Known(scope.cut(map.image()), scope));
    }

    static List<Long> seeds() {
        return Seeds.upTo(4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aFollowerHasExactlyItsScopeWhateverItAskedForBeforeAndWhoeverAnswers(long seed) {
        Random random = new Random(seed);
        Optional<MapPoll.Known> known = Optional.empty();
        for (int round = 0; round < 600; round++) {
            map.change(random, round);
            publish();
            if (random.nextBoolean()) {
                settle();
            }
            if (random.nextInt(30) == 0) {
                feed = new MapFeed(map.image(), timer);
            }
            MapScope scope =
                    switch (random.nextInt(12)) {
                        case 0 -> GW1.and(MapScope.ofName("vm" + random.nextInt(12)));
                        case 1 -> GW1.and(MapScope.ofPage("vm" + random.nextInt(12)));
                        case 2 ->
                                GW1.and(
                                        MapScope.ofIds(
                                                Set.of(new VolumeId(1 + random.nextInt(12)))));
                        default -> GW1;
                    };
            known = node.part(known, scope, Duration.ZERO).join();
            assertThat(known).as("round %s", round).isEqualTo(truth(scope));
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aPollIsAnsweredExactlyWhenItsScopeChanges(long seed) {
        Random random = new Random(seed);
        MapScope scope = MapScope.ofGateway("gw1", Set.of(new VolumeId(2)));
        CompletableFuture<Optional<MapPoll.Known>> poll = node.part(truth(scope), scope, LONG);
        for (int round = 0; round < 600; round++) {
            ClusterImage before = scope.cut(map.image()).at(0);
            map.change(random, round);
            settle();
            assertThat(poll.isDone())
                    .as("round %s", round)
                    .isEqualTo(!scope.cut(map.image()).at(0).equals(before));
            if (poll.isDone()) {
                assertThat(poll.join()).isEqualTo(truth(scope));
                poll = node.part(poll.join(), scope, LONG);
            }
        }
    }

    @Test
    void muchComesInPagesAndIsOfOneVersionThoughTheMapChangesMeanwhile() {
        for (int i = 0; i < 40; i++) {
            attached("vm" + i, "gw1", 120);
        }
        Random random = new Random(1);
        beforeEachRequest =
                () -> {
                    for (int i = 0; i < 100; i++) {
                        map.change(random, i);
                    }
                    settle();
                };

        assertThat(node.part(Optional.empty(), GW1, LONG).join()).isEqualTo(truth(GW1));
        assertThat(requests).isGreaterThan(2);
    }

    @Test
    void aSnapshotCostsTheUserOfItsVolumeLessThanAKiB() {
        VolumeId id = attached("vm1", "gw1", 100);
        Optional<MapPoll.Known> known = truth(GW1);
        long nowMs = 1_777_638_600_000L;

        map.log(new SnapshotCommand.CreateSnapshot(id, SnapshotSchedule.nameAt(nowMs), nowMs, true))
                .orThrow();
        publish();
        known = node.part(known, GW1, LONG).join();
        settle();

        assertThat(node.part(known, GW1, LONG).join()).isEqualTo(truth(GW1));
        assertThat(bytes).isLessThan(1024);
    }

    @Test
    void aNodeThatLagsSaysNothingUntilItHasNews() {
        VolumeId id = attached("vm1", "gw1", 0);
        map.log(new SnapshotCommand.CreateSnapshot(id, "unheard", 1, false)).orThrow();

        assertThat(node.part(truth(GW1), GW1, Duration.ZERO).join()).isEmpty();
        CompletableFuture<Optional<MapPoll.Known>> poll = node.part(truth(GW1), GW1, LONG);
        publish();
        assertThat(poll).isNotDone();
        settle();
        assertThat(poll).isCompletedWithValue(truth(GW1));
    }

    @Test
    void theOrderOfASnapshotsFieldsOnTheWireNeverChanges() throws IOException {
        Snapshot snapshot =
                snapshotOf(1, "s", new LayerId(2), 3, Snapshot.State.READY, 4)
                        .on(Optional.of(new Base(5, new LayerId(6))))
                        .withConfirmedDigest("d")
                        .inSet(7);
        assertThat(
                        Json.mapper()
                                .writeValueAsString(
                                        new VolumeDelta(
                                                new VolumeId(1),
                                                Optional.empty(),
                                                new LayerId(9),
                                                Optional.empty(),
                                                List.of(snapshot),
                                                List.of()))
                                .replace("\"", ""))
                .contains(
                        "[1,s,2,3,READY,4,{snapshot:5,since:6},{untilTakenAway:false,lockedUntilMs:0},false,d,7,true]");
    }

    @Test
    void aSnapshotIsReadWithTheFieldsOfOlderAndOfNewerReleases() throws Exception {
        for (String more : List.of("", ",null,8")) {
            String delta =
                    "{'id':1,'head':9,'removed':[],'snapshots':[[1,'s',2,3,'READY',4,null,null,false,'d',7"
                            + more
                            + "]]}";
            Snapshot read =
                    Json.mapper()
                            .readValue(delta.replace('\'', '"'), VolumeDelta.class)
                            .snapshots()
                            .get(0);
            assertThat(read.set()).contains(7L);
            assertThat(read.digestConfirmed()).isEmpty();
        }
    }
}
