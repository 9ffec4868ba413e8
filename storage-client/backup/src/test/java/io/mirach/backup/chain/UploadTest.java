package io.mirach.backup.chain;

import static io.mirach.backup.chain.Source.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.protocol.ErrorCode;
import io.mirach.testing.SparseVolume;
import io.mirach.transfer.Runs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class UploadTest {
    private final MemoryStore store = new MemoryStore();
    private final Source source = new Source(store, 1);

    private static List<Long> pieces(Manifest manifest, int region) {
        return manifest.region(region).orElseThrow().pieces().stream().map(Piece::number).toList();
    }

    @Test
    void aPartThatVanishesBetweenTwoAttemptsIsNoticed() {
        source.write(0, 1).upload(source.begin());
        assertThat(source.chain.hasParts(1, source.finished)).isTrue();

        store.objects.clear();

        assertThat(source.chain.hasParts(1, source.finished)).isFalse();
    }

    @Test
    void fourThousandScatteredWritesCostOnePartAndTheManifest() {
        Source large = new Source(store, 1, 1 << 18, 1 << 18).write(0, 4100);
        large.lockedUntilMs = 1000;
        assertThat(large.parts(large.backUp())).hasSize(2);
        large.random.ints(4000, 0, 1 << 18).forEach(block -> large.write(block, 1));
        large.lockedUntilMs += 60_000;
        store.requests.clear();

        large.backUp();

        assertThat(store.requests).hasSize(2);
        large.assertRestores(2);
        assertThat(large.verification().whole(2, large.numbers()))
                .isEqualTo(ChainVerification.Damage.NONE);
    }

    @Test
    void theFullestPartFitsAlsoAtTheEndOfTheLargestVolume() {
        Source huge = new Source(store, 1, 1L << 38, 1L << 30);
        for (int i = 0; i <= 4096; i++) {
            huge.writeNoise((1L << 38) - 1 - i * 200_000L, 1);
        }
        assertThat(huge.parts(huge.backUp())).hasSize(2);
        assertThat(huge.kept.get(1L).addedBytes()).isBetween(16L << 20, 17L << 20);
        huge.assertRestores(1);
    }

    @Test
    void aMergeCoversAllPartsOfAPieceAlsoThoseWhoseListsItCannotKeep() throws InterruptedException {
        Backup backup = source.begin();
        Upload.Order order =
                new Upload.Order(
                        backup, 1, source.snapshots.get(1L), Optional.empty(), Set.of(), Set.of());
        Pace.Share memory = Source.PACE.share(store);
        try (Pipeline pipeline = memory.pipeline();
                PieceWriter writer = new PieceWriter(source.chain, memory, pipeline, order, 0)) {
            for (long block = 3; block < 43; block++) {
                writer.zeroes(block * Block.BYTES, Block.BYTES);
                writer.send();
            }
            pipeline.finish();
            List<Piece> pieces = writer.piece().stream().toList();
            Runs covered =
                    new OlderPieces(source.chain, memory, order, 0)
                            .covered(pieces, writer)
                            .orElseThrow();
            assertThat(covered.next()).isEqualTo(new BlockRange(3, 40));
            assertThat(covered.next()).isNull();
        }
    }

    private Manifest sixteenPieces() {
        source.write(0, 64).backUp();
        for (int number = 2; number < 16; number++) {
            source.write(number, number == 13 ? 9 : 1).backUp();
        }
        return source.write(40, 1).discard(50, 2).backUp();
    }

    @Test
    void theSeventeenthPieceTakesInThoseOfAtMostTwiceItsSize() {
        sixteenPieces();
        assertThat(pieces(source.backUp(), 0)).as("no change").hasSize(16);
        assertThat(pieces(source.write(60, 1).backUp(), 0)).hasSize(14).endsWith(13L, 18L);
        source.assertRestores(18);
    }

    @Test
    void aPieceThatCannotBeTakenInMakesItsRegionWhole() {
        store.objects.get(source.parts(sixteenPieces()).get(14))[60] ^= 1;
        assertThat(pieces(source.write(60, 1).backUp(), 0)).containsExactly(17L);
        source.assertRestores(17);
    }

    @Test
    void rewritesThatAreLargerThanTheChangesTakeTurns() {
        source.write(0, 128).backUp();
        source.write(0, 128).backUp();
        Manifest third = source.write(0, 1).write(64, 1).backUp();
        assertThat(pieces(third, 0)).containsExactly(3L);
        assertThat(pieces(third, 1)).containsExactly(1L, 2L, 3L);
        assertThat(pieces(source.backUp(), 1)).containsExactly(4L);
        source.write(0, 128).backUp();
        assertThat(source.parts(source.write(0, 128).backUp())).hasSize(2);
    }

    @Test
    void locksAreExtendedOnceAWeekAndAMissingPartIsWrittenAgain() {
        source.lockedUntilMs = 1000;
        List<String> parts = source.parts(source.write(0, 128).backUp());
        source.lockedUntilMs += Upload.LOCK_SPARE_MS;
        source.backUp();
        assertThat(store.requests).noneMatch(request -> request.startsWith("LOCK"));
        store.objects.remove(parts.get(1));
        source.lockedUntilMs++;

        assertThat(pieces(source.backUp(), 1)).containsExactly(3L);

        assertThat(store.locks.get(parts.get(0)))
                .isEqualTo(source.lockedUntilMs + Upload.LOCK_SPARE_MS);
        source.assertRestores(3);
    }

    @Test
    void aWholePieceFindsAChangeThatWasNeverListed() {
        Manifest first = source.write(0, 10).backUp();
        source.base =
                Optional.of(new Upload.Base(first, Source.snapshot(source.write(3, 1).disk, 99)));
        source.rewrite.add(0);
        assertFails(ErrorCode.CHECKSUM_MISMATCH, source::backUp);
        assertThat(source.finished).isEmpty();
    }

    @Test
    void sixteenJobsHaveAtMostFourPartsUnderWay() throws InterruptedException, ExecutionException {
        Semaphore underWay = new Semaphore(4);
        store.beforeRequest =
                request -> {
                    if (request.contains("/data/")) {
                        assertThat(underWay.tryAcquire()).isTrue();
                        LockSupport.parkNanos(5_000_000); // A slow store.
                        underWay.release();
                    }
                };
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<?>> jobs = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            Source job = new Source(store, i).write(63, 2).write(191, 2);
            jobs.add(threads.submit(() -> job.assertRestores(job.backUp().backup().id().number())));
        }
        threads.shutdown();
        for (Future<?> job : jobs) {
            job.get();
        }
    }

    @Test
    void anInterruptEndsAJobWhoseStoreHangsAndFreesItsParts() {
        Thread job = Thread.currentThread();
        AtomicInteger hanging = new AtomicInteger();
        store.beforeRequest =
                request -> {
                    if (hanging.incrementAndGet() == Pace.PARTS_PER_JOB) {
                        job.interrupt();
                    }
                    Blocking.call(new SynchronousQueue<>()::take);
                };
        assertFails(ErrorCode.SHUTTING_DOWN, source.write(0, 256)::backUp);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(source.finished).isEmpty();
        store.beforeRequest = request -> {};
        source.backUp();
        source.assertRestores(2);
    }

    @Test
    void theRatesAreNotExceeded() {
        Backup backup = source.write(0, 256).begin();
        long begun = System.nanoTime();
        try (Pace pace = new Pace(4 << 20, 0)) {
            new Upload(source.chain, pace, Meter.NONE)
                    .run(
                            new Upload.Order(
                                    backup,
                                    1,
                                    source.snapshots.get(1L),
                                    Optional.empty(),
                                    Set.of(),
                                    Set.of()),
                            source.finished::add);
        }
        try (Pace pace = new Pace(0, 4 << 20)) {
            new Download(source.chain, pace, Meter.NONE)
                    .restore(source.publish(backup), new SparseVolume("target", 1 << 20));
        }
        assertThat(Duration.ofNanos(System.nanoTime() - begun))
                .isGreaterThan(Duration.ofMillis(499));
    }
}
