package io.mirach.server.store.segment;

import static io.mirach.server.store.segment.CleanedGroup.LAYER;
import static io.mirach.server.store.segment.CleanedGroup.MIB;
import static io.mirach.server.store.segment.CleanedGroup.OUTPUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogSegment;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.segment.Survey.Candidate;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/** One group's passes, step by step, and what may come between the steps. */
class PassTest {
    private static final int SEGMENTS = 32;
    private static final int LIVE = 512;
    // An eighth of the group, in four steps.
    private static final long STEP_BYTES = LIVE * 4096L;
    private static final List<Long> VICTIMS = List.of(0L, 1L, 2L, 3L);

    @TempDir Path dir;
    private CleanedGroup group;

    @AfterEach
    void close() {
        group.close();
    }

    private void begin() throws IOException, RocksDBException {
        group = new CleanedGroup(dir, SEGMENTS, LIVE, false);
        assertThat(group.cleaner.beginPass(candidates(), STEP_BYTES, 1024 * MIB)).isTrue();
        assertThat(group.cleaner.pass()).isPresent();
    }

    private List<Candidate> candidates() {
        return group.cleaner.survey().candidates(any -> true).stream()
                .sorted(Comparator.comparingLong(Candidate::segment))
                .toList();
    }

    private void finish() {
        for (int steps = 0; group.cleaner.pass().isPresent(); steps++) {
            assertThat(steps).isLessThan(20);
            group.cleaner.advance(STEP_BYTES);
        }
    }

    /** The victims that are left when all that can go has gone. */
    private List<Long> left() {
        finish();
        group.checkpoint();
        return group.existing(VICTIMS.size());
    }

    @Test
    void anEighthOfAGroupIsEmptiedInOneScanAndInTheOrderOfTheIndex() throws Exception {
        begin();
        assertThat(left()).isEmpty();
        assertThat(group.existing(SEGMENTS)).hasSize(SEGMENTS - VICTIMS.size());
        assertThat(group.moved).map(PlacedBlock::block).hasSize(4 * LIVE).isSorted();
        assertThat(group.disk.totals().scannedBytes().sum()).isEqualTo(LIVE * 576L);
        assertThat(group.disk.totals().freedBytes().sum()).isEqualTo(4 * 6 * MIB);
    }

    @Test
    void theBlocksOfOneSegmentAmongManyAreFoundByItsRuns() throws Exception {
        group = new CleanedGroup(dir, 1100, 16, true);
        group.cleaner.beginPass(candidates().subList(0, 1), STEP_BYTES, 1024 * MIB);
        assertThat(left()).containsExactly(1L, 2L, 3L);
        assertThat(group.moved).hasSize(16);
        assertThat(group.disk.totals().scannedBytes().sum()).isZero();
    }

    @Test
    void thoseOfManyAreFoundByAScan() throws Exception {
        group = new CleanedGroup(dir, 1100, 16, true);
        group.cleaner.beginPass(candidates().subList(0, 16), STEP_BYTES, 1024 * MIB);
        assertThat(left()).isEmpty();
        assertThat(group.moved).hasSize(16 * 16);
        assertThat(group.disk.totals().scannedBytes().sum()).isPositive();
        assertThat(VICTIMS).noneMatch(group.cleaner::isKnown);
    }

    @Test
    void aPlaceThatIsSharedBehindTheCursorIsMovedToo() throws Exception {
        begin();
        long block = (LIVE - 1) * SEGMENTS + 2;
        group.share(LAYER, LAYER - 1, block);
        assertThat(left()).isEmpty();
        assertThat(group.segmentOf(LAYER - 1, block)).isEqualTo(OUTPUT);
    }

    @Test
    void aSegmentStaysWhileItsCountHasABlock() throws Exception {
        begin();
        group.isOverlooked = block -> block.block() == (LIVE - 1) * SEGMENTS + 2;
        assertThat(left()).containsExactly(2L);
    }

    @Test
    void countsThatWereZeroedFreeNothing() throws Exception {
        begin();
        group.isOverlooked = block -> true;
        group.beforeMove =
                () -> {
                    group.segments.liveBlocks().reset();
                    group.segments.liveBlocks().doubt();
                };
        assertThat(left()).isEqualTo(VICTIMS);
    }

    @Test
    void aDamagedBlockKeepsOnlyItsSegmentWhateverItsCount() throws Exception {
        begin();
        group.isDamaged = block -> block.block() == (LIVE - 1) * SEGMENTS + 1;
        group.segments.liveBlocks().add(1, -1);
        assertThat(left()).containsExactly(1L);
        assertThat(candidates()).map(Candidate::segment).doesNotContain(1L);
    }

    @Test
    void aMoveThatFailsEndsThePassAndFreesNothing() throws Exception {
        begin();
        group.beforeMove =
                () -> {
                    throw new StoreException("cannot open a segment");
                };
        assertThat(group.cleaner.advance(STEP_BYTES)).isFalse();
        assertThat(group.cleaner.pass()).isEmpty();
        assertThat(left()).isEqualTo(VICTIMS);
    }

    @Test
    void anUnreadableRecordEndsThePassAndFreesNothing() throws Exception {
        begin();
        group.family.flush();
        try (Stream<Path> files = Files.list(dir)) {
            Path table = files.filter(file -> file.toString().endsWith(".sst")).findAny().get();
            StoreTampering.damage(table, (int) Files.size(table) / 2);
        }
        // So the counts do not hide it.
        VICTIMS.forEach(segment -> group.segments.liveBlocks().add(segment, -LIVE));
        assertThat(left()).isEqualTo(VICTIMS);
    }

    @Test
    void thePlacesOfALayerThatIsDeletedMeanwhileKeepNoVictim() throws Exception {
        begin();
        group.commit(
                () -> {
                    group.stripes.subtract(LAYER);
                    group.stripes.forget(LAYER);
                    group.family.call(
                            "delete",
                            (db, handle) -> {
                                db.deleteRange(
                                        handle,
                                        ChunkKeys.loggedStripe(LAYER, 0),
                                        ChunkKeys.loggedStripe(LAYER, -1L));
                                return true;
                            });
                });
        assertThat(left()).isEmpty();
    }

    @Test
    void victimsOutlastAFlushThatBeganBeforeTheirLastMove() throws Exception {
        begin();
        group.cleaner.aroundFlush(
                () -> {
                    group.family.flush();
                    finish();
                    return true;
                });
        assertThat(group.existing(VICTIMS.size())).isEqualTo(VICTIMS);
        assertThat(left()).isEmpty();
    }

    @Test
    void aSyncedOutputStaysWhileItsRecordsMayStillCome() throws Exception {
        group = new CleanedGroup(dir, 0, 0, true);
        Path file;
        try (CopiedSegment output = group.segments.create(known -> false, false)) {
            file = group.file(output.number());
            ByteBuf block = CopiedSegment.alignedBuffer(4096).setZero(0, 4096);
            output.append(block);
            block.release();
            output.awaitSync();
            deleteEmptySegments();
            assertThat(file).exists();
        }
        deleteEmptySegments();
        assertThat(file).doesNotExist();
    }

    private void deleteEmptySegments() {
        group.cleaner.changed();
        group.cleaner.beginPass(candidates(), STEP_BYTES, 0);
        finish();
        group.checkpoint();
    }

    @Test
    void anOlderStateDelaysOnlyTheDeletion() throws Exception {
        begin();
        Snapshot held = group.family.hold(() -> segment -> true);
        assertThat(left()).isEqualTo(VICTIMS);
        assertThat(group.moved).hasSize(4 * LIVE);
        group.family.release(held);
        assertThat(left()).isEmpty();
    }

    @Test
    void aLogThatUsesTheNumberOfADeadVictimAgainIsNotKept() throws Exception {
        begin();
        finish();
        assertThat(group.segments.keep(logged(3))).isFalse();
        assertThat(left()).isEmpty();
        assertThat(group.segments.keep(logged(2))).isTrue();
    }

    @Test
    void theSegmentsOfAVeryLongLogDoNotKeepTheCleanerBusy() throws Exception {
        // More than one survey looks at.
        int count = 4200;
        group = new CleanedGroup(dir, count, 1, true);
        Path log = Files.createDirectory(dir.resolve("log"));
        for (int segment = 0; segment < count - 1; segment++) {
            Files.createLink(log.resolve("log_" + segment), group.file(segment));
        }
        for (int rounds = 0; group.cleaner.beginPass(candidates(), STEP_BYTES, 0); rounds++) {
            assertThat(rounds).isLessThan(5);
            finish();
        }
        group.checkpoint();
        assertThat(group.file(count - 1)).doesNotExist();
    }

    private static LogSegment logged(long number) {
        return new LogSegment() {
            @Override
            public long number() {
                return number;
            }

            @Override
            public boolean keepAs(Path name) {
                return true;
            }

            @Override
            public void recycle(List<Path> names) throws IOException {
                for (Path name : names) {
                    Files.delete(name);
                }
            }
        };
    }
}
