package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.OpenSnapshot;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.transfer.Difference;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("slow")
class BufferBudgetTest {
    private final MemoryStore store = new MemoryStore();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<CompletableFuture<?>> jobs = new ArrayList<>();

    private void start(Blocking<?> job) {
        jobs.add(
                CompletableFuture.supplyAsync(
                        () -> Blocking.call(job),
                        task -> {
                            Thread thread = new Thread(task);
                            threads.add(thread);
                            thread.start();
                        }));
    }

    private void awaitAllWaiting() {
        await().atMost(Duration.ofSeconds(50))
                .until(
                        () ->
                                threads.stream()
                                        .allMatch(
                                                thread ->
                                                        thread.getState() == Thread.State.WAITING));
    }

    @AfterEach
    void finishAll() {
        resumed.complete(true);
        jobs.forEach(CompletableFuture::join);
    }

    @Test
    void twoStalledStoresDoNotStopAThird() {
        for (MemoryStore stalled : List.of(new MemoryStore(), new MemoryStore())) {
            stalled.beforeRequest = request -> resumed.join();
            for (int i = 0; i < 8; i++) {
                start(new Source(stalled, i).write(63, 2).write(191, 2)::backUp);
            }
            awaitAllWaiting();
        }
        Source source = new Source(store, 1).write(0, 256);
        source.backUp();
        source.assertRestores(1);
    }

    @Test
    void jobsOfManyStoresWaitBeforeTheyReadTheirVolumes() {
        Set<Source> reading = ConcurrentHashMap.newKeySet();
        for (int i = 0; i < 40; i++) {
            Source source = new Source(new MemoryStore(), i).write(0, 1);
            Backup backup = source.begin();
            OpenSnapshot real = source.snapshots.get(1L);
            Object stalled =
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {OpenSnapshot.class},
                            (proxy, method, arguments) -> {
                                if (method.getName().equals("read")) {
                                    reading.add(source);
                                    resumed.join();
                                }
                                return method.invoke(real, arguments);
                            });
            source.snapshots.put(1L, (OpenSnapshot) stalled);
            start(
                    () -> {
                        source.upload(backup);
                        return backup;
                    });
        }
        awaitAllWaiting();
        assertThat(reading).hasSize(Pace.READERS);
    }

    @Test
    void waitingJobsAreServedInOrder() throws InterruptedException {
        BufferBudget budget = new BufferBudget(1);
        List<Integer> served = new CopyOnWriteArrayList<>();
        BufferBudget.Lease first = budget.take(store, 0);
        for (int job : List.of(1, 2, 3)) {
            start(
                    () -> {
                        BufferBudget.Lease lease = budget.take(store, job);
                        try (lease) {
                            return served.add(job);
                        }
                    });
            awaitAllWaiting();
        }
        first.close();
        finishAll();
        assertThat(served).containsExactly(1, 2, 3);
    }

    @Test
    void aMergeThatHoldsTheLastPartCanStillReadAnOlderOne() throws InterruptedException {
        Source source = new Source(store, 1);
        var order =
                new Upload.Order(
                        source.begin(),
                        1,
                        source.snapshots.get(1L),
                        Optional.empty(),
                        Set.of(),
                        Set.of());
        try (Pace pace = new Pace(0, 0)) {
            for (int i = 1; i < Pace.PARTS; i++) {
                pace.share(new MemoryStore()).takePart();
            }
            Pace.Share memory = pace.share(store);
            try (Pipeline pipeline = memory.pipeline();
                    PieceWriter writer =
                            new PieceWriter(source.chain, memory, pipeline, order, 0)) {
                writer.zeroes(0, 4096);
                writer.anotherPart().close();
                assertThat(store.objects).hasSize(1);
            }
        }
    }

    @Test
    void aLargeBackupLetsASmallOnePassWithinARegion() throws Exception {
        int blocks = ReaderTurns.TURN_BYTES / 4096 + 512;
        Source large = new Source(store, 1, 1 << 18, 1 << 18).write(0, blocks);
        Source small = new Source(store, 2).write(0, 1);
        List<AutoCloseable> others = new ArrayList<>();
        for (int i = 1; i < Pace.READERS; i++) {
            start(
                    () ->
                            others.add(
                                    Source.PACE
                                            .share(new MemoryStore())
                                            .reader(Difference.NOWHERE)));
            finishAll();
        }
        threads.clear();
        ReaderTurns last = Source.PACE.share(store).reader(Difference.NOWHERE);
        // With a single part, objects are stored in the order in which they were read.
        for (int i = 1; i < Pace.PARTS; i++) {
            others.add(Source.PACE.share(new MemoryStore()).takePart());
        }
        try {
            try (last) {
                start(large::backUp);
                awaitAllWaiting();
                start(small::backUp);
                awaitAllWaiting();
            }
            finishAll();
        } finally {
            for (AutoCloseable other : others) {
                other.close();
            }
        }
        assertThat(store.requests)
                .filteredOn(request -> request.contains("/data/"))
                .map(request -> request.contains(small.chain.id().toString()))
                .containsExactly(false, false, true, false);
        large.assertRestores(1);
    }

    @Test
    void aPackedManifestCanBeUnpackedTwice() {
        Source source = new Source(store, 1).write(63, 2);
        Manifest manifest = source.backUp();
        PackedManifest packed = new PackedManifest(source.chain, manifest);
        assertThat(List.of(packed.unpack(), packed.unpack())).containsOnly(manifest);
    }
}
