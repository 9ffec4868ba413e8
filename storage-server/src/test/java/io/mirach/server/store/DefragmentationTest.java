package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.segment.IdleRewrites.Work;
import io.mirach.server.store.space.TestDisks;
import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test takes the steps that an idle disk would take. */
@Timeout(120)
@Tag("slow")
class DefragmentationTest {
    private static final long MIB = 1 << 20;
    private static final UUID GROUP = new UUID(1, 2);
    private static final int EXTENT = 1024;
    private static final int STRIPE = 32;
    private static final LayerId LAYER = new LayerId(5);

    /** What the model expects after an entry. */
    private static final class State {
        final LayerId layer;
        final int[] versions;

        State(LayerId layer, int[] versions) {
            this.layer = layer;
            this.versions = versions.clone();
        }
    }

    @TempDir Path dir;
    private final Random random = new Random(77);
    private final ThreadLocal<Runnable> atMeasuring = ThreadLocal.withInitial(() -> () -> {});
    private Duration quiet = Duration.ofNanos(1);
    private volatile long diskBytes = 1L << 40;
    private StoreMemory memory;
    private ChunkStores stores;
    private ChunkStore store;
    private State state = new State(LAYER, new int[3 * EXTENT]);
    private int version;

    @BeforeEach
    void open() {
        memory =
                new StoreMemory(
                        new StoreConfig(
                                4 * MIB,
                                0,
                                16 * MIB,
                                8 * MIB,
                                4 * MIB,
                                2,
                                256,
                                1024 * MIB,
                                quiet,
                                false));
        var space = TestDisks.of(dir, this::measure, 16 * MIB, 20 * MIB);
        stores = ChunkStores.open(dir, memory, space, StoreFailureListener.NONE);
        stores.limitJournals(() -> MIB);
        store = stores.chunkStore(GROUP);
        store.opened(List.of());
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    @Test
    void anOverwrittenVolumeTakesAsFewDiskReadsAsAFreshOne() throws IOException {
        assumeTrue(List.of("ext4", "xfs").contains(Files.getFileStore(dir).type()));
        write(IntStream.range(0, 2 * EXTENT));
        assertThat(defragment()).isZero();
        assertThat(diskReads()).isEqualTo(64);

        write(shuffled(2 * EXTENT));
        assertThat(diskReads()).isGreaterThan(64 * 28);
        assertThat(defragment()).isEqualTo(2 * EXTENT);
        assertThat(diskReads()).isEqualTo(64);
        assertIntact();
    }

    @Test
    void anIdleDiskThatIs85PercentLiveGetsInOrderAndComesToRest() throws IOException {
        assumeTrue(List.of("ext4", "xfs").contains(Files.getFileStore(dir).type()));
        int blocks = 51 * EXTENT;
        // The least reserve with which the cleaner works is 11 MiB more than 2 % of this disk.
        diskBytes = (240 + 11) * MIB;
        state = new State(LAYER, new int[blocks]);
        int[] order = shuffled(blocks).toArray();
        for (int from = 0; from < blocks; from += EXTENT) {
            write(Arrays.stream(order, from, from + EXTENT));
        }
        store.checkpoint();

        TestDisks.idle(store.freeSpace());
        await().atMost(Duration.ofSeconds(100)).until(() -> !stores.cleaner().isIdling());
        assertThat(diskReads()).isLessThan(blocks / STRIPE * 11 / 10);
        assertThat(usedBytes()).isLessThan(blocks * 11L / 10 * Block.BYTES);
        restart();
        assertThat(defragment()).isZero();
        assertIntact();
    }

    @Test
    void workResumesAfterARestartAndIsNotRepeated() {
        write(shuffled(2 * EXTENT));
        write(shuffled(EXTENT).map(block -> 2 * EXTENT + block));
        step().join();
        restart();
        assertThat(defragment()).isEqualTo(EXTENT);
        restart();
        assertThat(defragment()).isZero();
        assertIntact();
    }

    @Test
    void movesOfTheCleanerCauseNoWork() {
        write(shuffled(EXTENT));
        defragment();
        entry(batch -> batch.deleteBlocks(LAYER, STRIPE, EXTENT));
        assertThat(defragment()).isZero();
        List<File> before = segments();
        await().until(
                        () -> {
                            store.checkpoint();
                            return before.stream().noneMatch(File::exists);
                        });
        assertThat(step().join()).isEqualTo(Work.NONE);
    }

    @Test
    void thinLayersAndAFewOverwritesStay() {
        write(IntStream.range(0, EXTENT));
        write(shuffled(EXTENT).limit(30));
        write(shuffled(2 * EXTENT).filter(block -> block % 8 == 0).map(block -> EXTENT + block));
        assertThat(defragment()).isZero();
    }

    @Test
    void placesThatAFlattenedCloneSharesStay() {
        write(shuffled(2 * EXTENT));
        entry(
                batch -> {
                    batch.share(LAYER, new LayerId(9), 0, false);
                    for (int block = EXTENT; block < EXTENT + 512; block++) {
                        batch.share(LAYER, new LayerId(9), block, false);
                    }
                });
        assertThat(defragment()).isEqualTo(2 * EXTENT - 513);
        restart();
        assertThat(defragment()).isZero();
    }

    @Test
    void amongManyLayersOnlyThoseThatMayShareAreAsked() {
        try (SegmentWrites segment = new SegmentWrites(store)) {
            entry(
                    batch ->
                            IntStream.range(100, 1100)
                                    .forEach(id -> segment.put(batch, new LayerId(id), 0, 1)));
        }
        assertThat(defragment()).isZero();
        write(shuffled(2 * EXTENT));
        Work work = step().join();
        assertThat(work.movedBytes()).isEqualTo(2L * EXTENT * Block.BYTES);
        assertThat(work.scannedBytes()).isLessThan(2 * MIB);

        // Each must find the other, though both lie behind the many.
        state = new State(new LayerId(2000), new int[3 * EXTENT]);
        write(shuffled(2 * EXTENT));
        entry(
                batch -> {
                    for (int block = 104; block < 104 + 512; block++) {
                        batch.share(state.layer, new LayerId(3000), block, false);
                    }
                });
        restart();
        assertThat(defragment()).isEqualTo(2 * EXTENT - 512);
        assertIntact();
    }

    @Test
    void itWaitsForExportsAndForSpace() {
        write(shuffled(EXTENT));
        try (StateExport unused = store.export()) {
            assertThat(defragment()).isZero();
        }
        diskBytes = usedBytes() + 18 * MIB;
        await().until(store.freeSpace()::isShort);
        assertThat(defragment()).isZero();
        diskBytes = 1L << 40;
        await().until(() -> !store.freeSpace().isShort());
        assertThat(defragment()).isEqualTo(EXTENT);
    }

    @Test
    void nothingMovesBeforeItsTimeOrWhenTurnedOff() {
        for (Duration each : List.of(Duration.ofHours(1), Duration.ZERO)) {
            quiet = each;
            restart();
            write(shuffled(EXTENT));
            assertThat(step().join()).isEqualTo(Work.NONE);
        }
    }

    @Test
    void aDamagedBlockIsReportedAndHoldsBackNoOther() throws IOException {
        write(IntStream.concat(IntStream.of(0), shuffled(2 * EXTENT)).distinct());
        try (RandomAccessFile file = new RandomAccessFile(segments().get(0), "rw")) {
            file.writeInt(-1);
        }
        List<Long> reported = new ArrayList<>();
        store.whenBlockDamaged(damage -> reported.add(damage.block()));
        assertThat(defragment()).isEqualTo(2 * EXTENT);
        assertThat(reported).containsExactly(0L);
        write(IntStream.of(0));
        assertThat(defragment()).isZero();
        assertIntact();
    }

    @Test
    void writesMergesDeletionsAndCrashesDuringRewritingLoseNothing() {
        Map<Long, State> history = new HashMap<>();
        remember(history);
        for (int round = 0; round < 12; round++) {
            write(shuffled(2 * EXTENT).limit(700));
            remember(history);
            CompletableFuture<Work> step =
                    stepAround(
                            () -> {
                                for (int left = 30; left > 0; left--) {
                                    change();
                                    remember(history);
                                }
                            });
            if (round % 3 == 2) {
                close();
                open();
                State durable = history.get(store.appliedPosition().index());
                state = new State(durable.layer, durable.versions);
            } else {
                assertThat(step.join().movedBytes()).isPositive();
                if (random.nextBoolean()) {
                    store.checkpoint();
                }
            }
            assertIntact();
        }
        defragment();
        restart();
        assertIntact();
    }

    private void remember(Map<Long, State> history) {
        history.put(store.appliedPosition().index(), new State(state.layer, state.versions));
    }

    private void change() {
        int block = random.nextInt(2 * EXTENT);
        int kind = random.nextInt(100);
        if (kind == 0) {
            entry(batch -> batch.deleteLayer(state.layer));
            state = new State(new LayerId(state.layer.value() + 1), new int[3 * EXTENT]);
        } else if (kind < 3) {
            merge();
        } else if (kind < 40) {
            write(IntStream.of(block));
        } else {
            entry(batch -> batch.deleteBlock(state.layer, block));
            state.versions[block] = 0;
        }
    }

    private void merge() {
        LayerId from = state.layer;
        state = new State(new LayerId(from.value() + 1), state.versions);
        entry(
                batch -> {
                    for (int block = 0; block < state.versions.length; block++) {
                        if (batch.share(from, state.layer, block, false)) {
                            batch.deleteBlock(from, block);
                        }
                    }
                });
    }

    private IntStream shuffled(int blocks) {
        return random.ints(0, blocks).distinct().limit(blocks);
    }

    private void write(IntStream blocks) {
        try (SegmentWrites segment = new SegmentWrites(store)) {
            entry(
                    batch ->
                            blocks.forEach(
                                    block -> {
                                        state.versions[block] = ++version;
                                        segment.put(batch, state.layer, block, version);
                                    }));
        }
    }

    private void entry(Consumer<ChunkBatch> changes) {
        try (ChunkBatch batch = store.begin()) {
            changes.accept(batch);
            batch.commit(new LogPosition(1, Math.max(0, store.appliedPosition().index()) + 1));
        }
    }

    private void restart() {
        store.checkpoint();
        close();
        open();
    }

    private CompletableFuture<Work> step() {
        return CompletableFuture.supplyAsync(store.defragmenter()::step, this::onReclaimer);
    }

    /** Returns once the changes have run, between a step's scan and its move. */
    private CompletableFuture<Work> stepAround(Runnable changes) {
        CompletableFuture<Void> scanned = new CompletableFuture<>();
        CompletableFuture<Void> changed = scanned.thenRun(changes);
        CompletableFuture<Work> step =
                CompletableFuture.supplyAsync(
                        () -> {
                            // A step measures the disk before it moves.
                            atMeasuring.set(() -> scanned.complete(null));
                            return store.defragmenter().step();
                        },
                        this::onReclaimer);
        CompletableFuture.anyOf(changed, step).join();
        assertThat(changed).isCompleted();
        return step;
    }

    private long measure() {
        atMeasuring.get().run();
        return diskBytes - usedBytes();
    }

    /** Steps to the end, with no cleaning in between. Returns how many blocks that wrote. */
    private long defragment() {
        return CompletableFuture.supplyAsync(
                        () -> {
                            List<File> before = segments();
                            for (int steps = 0;
                                    !store.defragmenter().step().equals(Work.NONE);
                                    steps++) {
                                assertThat(steps).isLessThan(10);
                            }
                            return segments().stream()
                                    .filter(file -> !before.contains(file))
                                    .mapToLong(file -> file.length() / Block.BYTES)
                                    .sum();
                        },
                        this::onReclaimer)
                .join();
    }

    private void onReclaimer(Runnable task) {
        stores.cleaner().reclaimer().submit("test", task);
    }

    private int diskReads() {
        int reads = 0;
        for (int block = 0; block < state.versions.length; block += STRIPE) {
            var read = store.reader().begin(stripeAt(block), ByteBufAllocator.DEFAULT);
            reads += read.fromDisk().fetch();
            read.finish().data().release();
        }
        return reads;
    }

    private void assertIntact() {
        int[] versions = new int[state.versions.length];
        for (int block = 0; block < versions.length; block += STRIPE) {
            var read = store.reader().read(stripeAt(block), ByteBufAllocator.DEFAULT);
            System.arraycopy(BlockVersions.of(read), 0, versions, block, STRIPE);
        }
        assertThat(versions).isEqualTo(state.versions);
    }

    private BlockRun stripeAt(int block) {
        return new BlockRun(List.of(state.layer), EXTENT, block, STRIPE);
    }

    private List<File> segments() {
        File[] files = dir.resolve("segments").resolve("pg-" + GROUP).toFile().listFiles();
        return files == null ? List.of() : List.of(files);
    }

    private long usedBytes() {
        return segments().stream().mapToLong(File::length).sum();
    }
}
