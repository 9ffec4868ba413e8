package io.mirach.server.cluster.map;

import static io.mirach.server.TestRecords.bareImage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.MapUpdate;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.NodeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterMapTest {
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final List<ClusterImage> images = images(100);
    private final ClusterMap map = new ClusterMap(atVersionZero(images.get(0)), thread);

    @AfterEach
    void end() {
        thread.shutdownNow();
    }

    /** Versions 1 and up. */
    private static List<ClusterImage> images(int count) {
        List<ClusterImage> images = new ArrayList<>();
        MetaState state = MetaFixtures.after(MetaFixtures.form());
        images.add(state.image().orElseThrow());
        for (int i = 1; i < count; i++) {
            StorageNode node = MetaFixtures.node(1);
            StorageNode labelled =
                    new StorageNode(
                            node.name(),
                            node.dataDirs(),
                            node.nativeAddress(),
                            node.httpAddress(),
                            node.zone(),
                            node.rack(),
                            Map.of("change", "c" + i),
                            node.duty());
            state = MetaTransition.apply(state, new NodeCommand.UpdateNode(labelled)).next();
            images.add(state.image().orElseThrow());
        }
        return images;
    }

    private static ClusterImage atVersionZero(ClusterImage image) {
        return bareImage(
                0,
                image.clusterId(),
                image.metaGroupId(),
                image.metaReplicas(),
                image.nodes(),
                Map.of(),
                Map.of(),
                Map.of(),
                Map.of());
    }

    private static GetMap poll(long knownVersion, int waitMs) {
        return new GetMap(
                knownVersion, waitMs, false, MapScope.TOPOLOGY, Optional.empty(), Optional.empty());
    }

    private static ClusterImage after(ClusterImage known, MapUpdate update) {
        return update.part().orElseThrow().applyTo(Optional.of(known), update.version());
    }

    private static MapUpdate get(CompletableFuture<MapUpdate> update) throws Exception {
        return update.get(10, TimeUnit.SECONDS);
    }

    @Test
    void theMapBeforeTheClusterIsFormedIsNotGivenOut() throws Exception {
        MapUpdate update = get(map.poll(Caller.anyone(""), poll(0, 0)));
        assertThat(update.part()).isEmpty();
    }

    @Test
    void aPollIsAnsweredWhenTheMapChanges() throws Exception {
        map.publish(images.get(0));
        CompletableFuture<MapUpdate> waiting = map.poll(Caller.anyone(""), poll(1, 10_000));
        assertThat(waiting).isNotDone();
        map.publish(images.get(1));
        MapUpdate update = get(waiting);
        assertThat(after(images.get(0), update)).isEqualTo(images.get(1));
    }

    @Test
    void aPollWithoutNewsEndsAfterItsWait() throws Exception {
        map.publish(images.get(0));
        MapUpdate update = get(map.poll(Caller.anyone(""), poll(1, 20)));
        assertThat(update.version()).isEqualTo(1);
        assertThat(update.part().orElseThrow().topology()).isEmpty();
        assertThat(update.part().orElseThrow().delta()).isEmpty();
    }

    @Test
    void oneDeltaLeadsFromAnyRecentVersionAndTheWholeTopologyFromOlderOnes() throws Exception {
        images.forEach(map::publish);
        ClusterImage last = images.get(99);
        for (int known = 60; known < 99; known++) {
            MapUpdate update = get(map.poll(Caller.anyone(""), poll(known + 1, 0)));
            assertThat(update.part().orElseThrow().topology()).isEmpty();
            assertThat(after(images.get(known), update)).isEqualTo(last);
        }
        assertThat(get(map.poll(Caller.anyone(""), poll(0, 0))).part().orElseThrow().topology())
                .contains(last);
        for (int more = 1; more <= MapFeed.IMAGES_KEPT; more++) {
            map.publish(last.at(last.version() + more));
        }
        assertThat(get(map.poll(Caller.anyone(""), poll(3, 0))).part().orElseThrow().topology())
                .contains(map.image());
    }

    @Test
    void anOlderMapIsNotTaken() {
        map.publish(images.get(5));
        map.publish(images.get(2));
        assertThat(map.image()).isEqualTo(images.get(5));
    }

    @Test
    void listenersHearTheCurrentMapAndEachNewerOne() throws Exception {
        List<Long> heard = new ArrayList<>();
        map.publish(images.get(0));
        map.onImage(image -> heard.add(image.version()));
        map.onImage(
                image -> {
                    throw new IllegalStateException("a listener that fails harms nobody else");
                });
        map.publish(images.get(1));
        map.publish(images.get(2));
        thread.submit(() -> {}).get(10, TimeUnit.SECONDS);
        assertThat(heard).endsWith(2L, 3L);
        assertThat(heard).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void whoWaitsIsNotShownTheMapFromBefore() throws Exception {
        CountDownLatch behind = new CountDownLatch(1);
        thread.execute(() -> awaitUninterrupted(behind));
        map.publish(images.get(0));
        map.publish(images.get(1));
        // True of the first, which the map thread has not served yet, but no longer of the second.
        CompletableFuture<ClusterImage> waiting = map.await(image -> image.version() == 1, 60_000);
        behind.countDown();
        thread.submit(() -> {}).get(10, TimeUnit.SECONDS);
        assertThat(waiting).isNotDone();
    }

    private static void awaitUninterrupted(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void waitingInVainEndsWithTimeout() {
        assertThatThrownBy(() -> map.await(image -> false, 20).get(10, TimeUnit.SECONDS))
                .hasCauseInstanceOf(MirachException.class)
                .satisfies(
                        e ->
                                assertThat(((MirachException) e.getCause()).code())
                                        .isEqualTo(ErrorCode.TIMEOUT));
    }

    @Test
    void aCancelledPollGivesUpItsPlace() throws Exception {
        map.publish(images.get(0));
        for (int i = 0; i < MapFeed.MAX_POLLS; i++) {
            map.poll(Caller.anyone(""), poll(1, 60_000)).cancel(false);
        }
        get(map.poll(Caller.anyone(""), poll(1, 0)));
        assertThat(get(map.poll(Caller.anyone(""), poll(1, 1))).version()).isEqualTo(1);
    }
}
