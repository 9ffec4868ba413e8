package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.TestDisks;
import io.netty.buffer.ByteBufAllocator;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several groups on a disk whose free space follows from the sizes of their segments. */
@Tag("slow")
class DiskCleaningTest {
    private static final long MIB = 1 << 20;
    private static final int SEGMENT_BLOCKS = 256;
    private static final LayerId HEAD = new LayerId(2);
    private static final LayerId SEALED = new LayerId(1);

    @TempDir Path dir;
    private final StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
    private final AtomicLong leastFreeBytes = new AtomicLong(Long.MAX_VALUE);
    private volatile long diskBytes = 1L << 40;
    private volatile Runnable atMeasuring = () -> {};
    private ChunkStores stores;
    private long index;

    @BeforeEach
    void open() {
        FreeSpace space = TestDisks.of(dir, this::freeBytes, 16 * MIB, 20 * MIB);
        stores = ChunkStores.open(dir, memory, space, StoreFailureListener.NONE);
        stores.limitJournals(() -> MIB);
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    @Test
    void eightGroupsOverwriteAHalfFullDiskAndAreNeverRefused() {
        diskBytes = 96 * MIB;
        int blocks = 6 * SEGMENT_BLOCKS;
        List<ChunkStore> groups = IntStream.range(0, 8).mapToObj(this::group).toList();
        groups.forEach(group -> fill(group, 6, block -> true));
        int[][] versions = groups.stream().map(group -> read(group, blocks)).toArray(int[][]::new);
        Random random = new Random(1);
        for (int version = 2; version < 100; version++) {
            until(() -> gate() != WriteGate.WAIT);
            assertThat(gate()).isNotEqualTo(WriteGate.FULL);
            int[] written = random.ints(0, blocks).distinct().limit(SEGMENT_BLOCKS).toArray();
            write(groups.get(version % 8), written, version);
            for (int block : written) {
                versions[version % 8][block] = version;
            }
            groups.get(version % 8).checkpoint();
        }
        for (int i = 0; i < 8; i++) {
            assertThat(read(groups.get(i), blocks)).isEqualTo(versions[i]);
        }
        assertThat(leastFreeBytes.get()).isGreaterThan(4 * MIB);
    }

    @Test
    void theEmptiestSegmentsOfTheDiskGoFirstWhicheverGroupHasThem() {
        fill(group(0), 4, block -> block % 8 != 0);
        fill(group(1), 12, block -> block % 3 == 0);
        List<File> fuller = segments(0);
        leave(17 * MIB);
        until(() -> !stores.freeSpace().isShort());
        assertThat(fuller).allMatch(File::exists);
    }

    @Test
    void anIdleDiskKeepsASixteenthOfGarbageThoughSpaceIsAmple() {
        fill(group(0), 32, block -> block % 16 != 0);
        fill(group(1), 8, block -> block % 4 != 0);
        List<File> fuller = segments(0);
        TestDisks.idle(stores.freeSpace());
        until(() -> usedBytes() == 38 * MIB);
        stores.close();
        assertThat(stores.cleaned().movedBytes().sum()).isEqualTo(6 * MIB);
        assertThat(fuller).allMatch(File::exists);
    }

    @Test
    void nearlyFullSegmentsAreCleanedBeforeAWriteIsRefused() {
        fill(group(0), 40, block -> block % 32 != 0);
        leave(15 * MIB);
        until(() -> gate() == WriteGate.OPEN);
    }

    @Test
    void aFewFreeMebibytesAreEnoughToCleanSegmentsThatMostlyLive() {
        ChunkStore group = group(0);
        fill(group, 56, block -> block % 7 != 0);
        leave(10 * MIB);
        until(() -> !group.freeSpace().isLow());
        assertThat(leastFreeBytes.get()).isGreaterThanOrEqualTo(4 * MIB);
        assertThat(read(group, 7)).containsExactly(0, 1, 1, 1, 1, 1, 1);
    }

    @Test
    void nothingIsMovedIntoTheReserveWhileAnExportHoldsTheSource() {
        ChunkStore group = group(0);
        fill(group, 12, block -> block % 2 == 0);
        fill(group(1), 1, block -> block % 4 != 0);
        List<File> held = segments(0);
        File worse = segments(1).get(0);
        try (StateExport unused = group.export()) {
            leave(11 * MIB);
            until(() -> !worse.exists());
            assertThat(segments(0)).hasSameElementsAs(held);
            assertThat(gate()).isEqualTo(WriteGate.WAIT);
        }
        until(() -> gate() == WriteGate.OPEN);
    }

    @Test
    void aWriteThatOvertakesACopyStays() {
        ChunkStore group = group(0);
        fill(group, 24, block -> block % 4 != 0);
        int[] all = IntStream.range(0, 24 * SEGMENT_BLOCKS).toArray();
        atMeasuring =
                () -> {
                    // The cleaner asks for space when it has found its blocks.
                    if (Thread.currentThread().getName().startsWith("store-reclaim")
                            && stores.cleaned().scannedBytes().sum() > 0) {
                        atMeasuring = () -> {};
                        diskBytes = 1L << 40;
                        for (int i = 0; i < all.length; i += SEGMENT_BLOCKS) {
                            write(group, Arrays.copyOfRange(all, i, i + SEGMENT_BLOCKS), 2);
                        }
                    }
                };
        leave(15 * MIB);
        until(() -> stores.cleaned().passes().sum() > 0);
        assertThat(stores.cleaned().movedBytes().sum()).isPositive();
        assertThat(read(group, all.length)).containsOnly(2);
    }

    @Test
    void aDamagedBlockIsReportedAndOnlyItsSegmentStays() throws IOException {
        ChunkStore group = group(0);
        List<Long> reported = new CopyOnWriteArrayList<>();
        group.whenBlockDamaged(damage -> reported.add(damage.block()));
        fill(group, 4, block -> block % 4 != 0);
        List<File> sources = segments(0).stream().sorted().toList();
        try (RandomAccessFile file = new RandomAccessFile(sources.get(3), "rw")) {
            file.seek(201 * 4096);
            file.writeInt(-1);
        }
        leave(15 * MIB);
        until(() -> sources.subList(0, 3).stream().noneMatch(File::exists));
        assertThat(sources.get(3)).exists();
        assertThat(reported).containsOnly(3L * SEGMENT_BLOCKS + 201);
    }

    @Test
    void deadSegmentsAreFoundAfterARestartWithoutAnyWrite() {
        try (ChunkStore idle = stores.chunkStore(new UUID(1, 1))) {
            fill(idle, 12, block -> block < SEGMENT_BLOCKS);
            idle.checkpoint();
        }
        stores.close();
        open();
        leave(8 * MIB);
        ChunkStore group = group(1);
        until(() -> segments(1).size() == 1);
        assertThat(read(group, SEGMENT_BLOCKS)).containsOnly(1);
    }

    @Test
    void blocksOfSealedLayersAndOfHeadsGoToDifferentSegments() {
        ChunkStore group = group(0);
        try (SegmentWrites segment = new SegmentWrites(group);
                ChunkBatch batch = group.begin()) {
            batch.putLayer(
                    new LayerRecord(
                            SEALED, new VolumeId(1), Optional.empty(), true, Optional.empty()));
            for (int block = 0; block < 10; block++) {
                segment.put(batch, block == 0 ? SEALED : HEAD, block, 1);
            }
            batch.deleteBlocks(HEAD, 3, 10);
            batch.commit(new LogPosition(1, ++index));
        }
        File source = segments(0).get(0);
        leave(14 * MIB);
        until(() -> !source.exists());
        assertThat(segments(0)).map(File::length).containsExactlyInAnyOrder(4096L, 8192L);
        assertThat(gate()).isEqualTo(WriteGate.FULL);
    }

    @Test
    void deletedLayersWhoseBlocksLieInSegmentsCostNoCompaction() throws IOException {
        ChunkStore group = group(0);
        List<LayerId> layers = LongStream.range(10, 60).mapToObj(LayerId::new).toList();
        try (SegmentWrites segment = new SegmentWrites(group);
                ChunkBatch batch = group.begin()) {
            layers.forEach(layer -> segment.put(batch, layer, 0, 1));
            batch.commit(new LogPosition(1, ++index));
        }
        group.checkpoint();

        try (ChunkBatch batch = group.begin()) {
            layers.forEach(batch::deleteLayer);
            batch.commit(new LogPosition(1, ++index));
        }

        until(() -> segments(0).isEmpty());
        stores.close();
        assertThat(Files.readAllLines(dir.resolve("LOG")))
                .anyMatch(line -> line.contains("Manual flush"))
                .filteredOn(line -> line.contains("Manual compaction from"))
                .isEmpty();
        open();
    }

    private ChunkStore group(int number) {
        ChunkStore store = stores.chunkStore(new UUID(1, number));
        store.opened(List.of());
        return store;
    }

    private void fill(ChunkStore group, int segments, IntPredicate lives) {
        int blocks = segments * SEGMENT_BLOCKS;
        for (int first = 0; first < blocks; first += SEGMENT_BLOCKS) {
            write(group, IntStream.range(first, first + SEGMENT_BLOCKS).toArray(), 1);
        }
        try (ChunkBatch batch = group.begin()) {
            IntStream.range(0, blocks)
                    .filter(lives.negate())
                    .forEach(block -> batch.deleteBlock(HEAD, block));
            batch.commit(new LogPosition(1, ++index));
        }
    }

    private void write(ChunkStore group, int[] blocks, int version) {
        try (SegmentWrites segment = new SegmentWrites(group);
                ChunkBatch batch = group.begin()) {
            IntStream.of(blocks).forEach(block -> segment.put(batch, HEAD, block, version));
            batch.commit(new LogPosition(1, ++index));
        }
    }

    private static int[] read(ChunkStore group, int blocks) {
        return BlockVersions.of(
                group.read(List.of(HEAD), 1 << 20, 0, blocks, ByteBufAllocator.DEFAULT));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(60)).pollInterval(Duration.ofMillis(2)).until(condition);
    }

    /** By a new measurement: a test writes faster than this small disk is measured. */
    private WriteGate gate() {
        stores.freeSpace().cleanerBytes();
        return stores.freeSpace().gate();
    }

    private void leave(long freeBytes) {
        diskBytes = usedBytes() + freeBytes;
        stores.freeSpace().cleanerBytes();
    }

    private List<File> segments(int group) {
        File[] files = dir.resolve("segments/pg-" + new UUID(1, group)).toFile().listFiles();
        return files == null ? List.of() : List.of(files);
    }

    private long usedBytes() {
        return IntStream.range(0, 8)
                .boxed()
                .flatMap(group -> segments(group).stream())
                .mapToLong(File::length)
                .sum();
    }

    private long freeBytes() {
        atMeasuring.run();
        long free = diskBytes - usedBytes();
        leastFreeBytes.accumulateAndGet(free, Math::min);
        return free;
    }
}
