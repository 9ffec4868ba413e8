package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.rocks.BackgroundRate;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.TestDisks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyOptions;

class DirSizeTest {
    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;
    private static final long TIB = 1L << 40;
    private static final long DESCRIPTORS = 524_288;
    private static final StoreConfig DEFAULTS = StoreConfig.defaults();
    private static final DirSize SMALL =
            new DirSize(32 * MIB, 128 * MIB, 16 * MIB, 32 * MIB, 8 * MIB, 1024, 16_384);

    @TempDir Path dir;

    /** As the launcher starts a node. */
    private static ProcessLimits machine(long bytes, int dirs) {
        long more = 96 * MIB * (dirs - 1);
        return bytes < 6 * GIB
                ? new ProcessLimits(bytes, 256 * MIB + more, 256 * MIB + more / 2, 0, DESCRIPTORS)
                : new ProcessLimits(
                        bytes,
                        512 * MIB + more,
                        256 * MIB + more / 2,
                        Math.min(4 * GIB, bytes / 16),
                        DESCRIPTORS);
    }

    private static DirSize size(StoreConfig config, int dirs, ProcessLimits limits, long disk) {
        try (StoreMemory memory = new StoreMemory(config, dirs, limits);
                DirShare share = memory.takeShare(disk)) {
            return share.size();
        }
    }

    private static StoreConfig configured(long blockCache, long readCache, long writeBuffers) {
        return new StoreConfig(
                blockCache,
                readCache,
                writeBuffers,
                DEFAULTS.groupWriteBufferBytes(),
                DEFAULTS.blobFileBytes(),
                DEFAULTS.backgroundJobs(),
                DEFAULTS.maxOpenFiles(),
                DEFAULTS.reclaimBytesPerSecond(),
                DEFAULTS.defragmentAfter(),
                true);
    }

    @Test
    void aSmallDiskGetsTheLeast() {
        assertThat(size(DEFAULTS, 1, machine(64 * GIB, 1), 256 * GIB)).isEqualTo(SMALL);
        assertThat(size(DEFAULTS, 12, machine(64 * GIB, 12), 256 * GIB))
                .isEqualTo(
                        new DirSize(32 * MIB, 64 * MIB, 16 * MIB, 32 * MIB, 8 * MIB, 1024, 16_384));
    }

    @Test
    void aNodeWithEightTibAndItsReadCacheFitsIntoThreeGib() {
        try (StoreMemory memory = new StoreMemory(DEFAULTS, 1, machine(24 * GIB, 1));
                DirShare share = memory.takeShare(8 * TIB)) {
            assertThat(share.size())
                    .isEqualTo(
                            new DirSize(
                                    768 * MIB, 256 * MIB, 128 * MIB, GIB, 32 * MIB, 16_384,
                                    65_536));
            assertThat(
                            StoreMemory.leastNodeBytes(1)
                                    + share.size().memoryBytes()
                                    - SMALL.memoryBytes()
                                    + memory.readCache().capacityBytes())
                    .isLessThan(3 * GIB);
        }
    }

    @Test
    void aLargeMachineKeepsItsReadCache() {
        try (StoreMemory memory = new StoreMemory(DEFAULTS, 1, machine(128 * GIB, 1))) {
            memory.giveBack(memory.takeShare(8 * TIB));
            assertThat(memory.readCache().capacityBytes()).isEqualTo(4 * GIB);
        }
    }

    @Test
    void settingsWinAlsoIfTheyEqualTheLeast() {
        StoreConfig config = configured(32 * MIB, 64 * MIB, 128 * MIB);
        try (StoreMemory memory = new StoreMemory(config, 1, machine(8 * GIB, 1));
                DirShare share = memory.takeShare(8 * TIB)) {
            assertThat(share.size())
                    .isEqualTo(
                            new DirSize(
                                    32 * MIB, 128 * MIB, 128 * MIB, GIB, 32 * MIB, 16_384, 65_536));
            assertThat(memory.readCache().capacityBytes()).isEqualTo(64 * MIB);
        }
    }

    @Test
    void nothingGrowsWithoutSpareMemory() {
        ProcessLimits largeHeap = new ProcessLimits(6 * GIB, 4 * GIB, 2 * GIB, 0, DESCRIPTORS);
        for (ProcessLimits limits :
                List.of(machine(300 * MIB, 1), machine(1344 * MIB, 1), largeHeap)) {
            assertThat(size(DEFAULTS, 1, limits, 8 * TIB))
                    .isEqualTo(
                            new DirSize(
                                    32 * MIB, 128 * MIB, 128 * MIB, GIB, 32 * MIB, 1024, 16_384));
        }
    }

    @Test
    void allDirsTakeHalfOfTheSpareMemoryAlsoWithOneThatComesLater() {
        long limit = StoreMemory.leastNodeBytes(3) + 600 * MIB;
        long least = DirSize.least(DEFAULTS, 3).memoryBytes();
        try (StoreMemory memory = new StoreMemory(DEFAULTS, 3, machine(limit, 3))) {
            List<DirShare> shares =
                    Stream.generate(() -> memory.takeShare(8 * TIB)).limit(4).toList();
            assertThat(shares)
                    .extracting(
                            share -> Math.round((share.size().memoryBytes() - least) / 1048576.0))
                    .containsExactly(100L, 100L, 100L, 0L);
            shares.forEach(memory::giveBack);
        }
    }

    @Test
    void moreTablesTakeNoDescriptorsFromSegments() {
        DirSize twelve = size(DEFAULTS, 12, machine(256 * GIB, 12), 8 * TIB);
        assertThat(twelve.segmentFiles()).isEqualTo(16_384);
        assertThat(twelve.rocksFiles()).isEqualTo(DESCRIPTORS / 2 / 12 - 16_384);

        ProcessLimits few = new ProcessLimits(64 * GIB, 512 * MIB, 256 * MIB, 0, 10_000);
        assertThat(size(DEFAULTS, 1, few, 8 * TIB).rocksFiles()).isEqualTo(1024);
    }

    @Test
    void rocksDbIsSetUpWithTheSizeOfItsDisk() {
        try (StoreMemory memory = new StoreMemory(DEFAULTS, 1, machine(24 * GIB, 1));
                FreeSpace space = TestDisks.of(dir, () -> TIB, 0, 0);
                BackgroundRate rate = new BackgroundRate(MIB, space, () -> 0);
                StoreOptions options = new StoreOptions(memory, rate, 8 * TIB)) {
            ColumnFamilyOptions family = options.family("pg", true, true).getOptions();
            assertThat(family.writeBufferSize()).isEqualTo(128 * MIB);
            assertThat(family.maxBytesForLevelBase()).isEqualTo(GIB);
            assertThat(family.targetFileSizeBase()).isEqualTo(32 * MIB);
            assertThat(options.database().maxOpenFiles()).isEqualTo(16_384);
            assertThat(options.segmentFiles()).isEqualTo(65_536);
        }
    }

    @Test
    void theLowestLimitOfACgroupAndItsParentsCounts() throws IOException {
        Path unit = Files.createDirectories(dir.resolve("system.slice/node.service"));
        Path membership =
                Files.writeString(
                        dir.resolve("cgroup"), "1:cpu:/other\n0::/system.slice/node.service\n");
        Files.writeString(unit.resolve("memory.max"), "max\n");
        assertThat(ProcessLimits.cgroupBytes(membership, dir)).isEqualTo(Long.MAX_VALUE);
        Files.writeString(unit.resolve("memory.high"), 2 * GIB + "\n");
        assertThat(ProcessLimits.cgroupBytes(membership, dir)).isEqualTo(2 * GIB);
        Files.writeString(unit.resolveSibling("memory.max"), GIB + "\n");
        assertThat(ProcessLimits.cgroupBytes(membership, dir)).isEqualTo(GIB);
    }
}
