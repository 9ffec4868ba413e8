package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.raft.LogPosition;
import io.mirach.server.TestRecords;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.CopySource;
import io.mirach.server.store.failure.DamagedBlockException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a copy in place costs, and what it refuses. {@link CopyModelTest} has the interleavings. */
@Tag("slow")
class CopyInPlaceTest {
    private static final int EXTENT_BYTES = Commands.EXTENT_BYTES;
    private static final int PAGE_BYTES = 1 << 20;

    @TempDir Path dir;

    private Replica leader;
    private Replica away;
    private long sequence;

    @BeforeEach
    void open() {
        leader = new Replica(dir.resolve("leader"), StoreConfigs.flushed());
        away = new Replica(dir.resolve("away"), StoreConfigs.unflushed());
        openVolume();
    }

    @AfterEach
    void close() {
        leader.close();
        away.close();
    }

    @Test
    void aScatteredHundredthCostsLessThanTwoHundredths() throws IOException {
        int extents = 100;
        fill(extents, 1);
        for (int block = 0; block < 50; block++) {
            writeBlock(block, 2);
        }
        away.follow(leader);
        long before = segmentBytes();
        for (int block = 0; block < extents * Commands.BLOCKS_PER_EXTENT; block += 100) {
            writeBlock(block, 3);
        }
        leader.restart();

        long hundredth = extents * EXTENT_BYTES / 100;
        assertThat(catchUp()).isBetween(hundredth, 2 * hundredth);
        assertThat(segmentBytes() - before).isEqualTo(hundredth);
    }

    @Test
    void aSourceThatAppliedEntriesTogetherKnowsWhatEachChanged() {
        away.follow(leader);
        for (int block = 0; block < 10; block++) {
            writeBlock(block, 1);
        }
        away.follow(leader, 7);
        try (Replica follower = new Replica(dir.resolve("follower"), StoreConfigs.flushed())) {
            follower.follow(leader);
            try (CopySource source = follower.machine.giveCopy(away.machine.copyRequest(), 0)) {
                assertThat(source.bytes()).isEqualTo(3 * Block.BYTES);
            }
            CopyRound.untilInstalled(follower, away);
        }
        assertThat(LayerRun.digest(away)).isEqualTo(LayerRun.digest(leader));
    }

    @Test
    void aJournalThatBeginsLateTellsOnlyWhatFollows() {
        fill(2, 1);
        away.follow(leader);
        writeBlock(0, 2);
        leader.loseJournal();
        assertThat(bytesToCopy()).isEqualTo(EXTENT_BYTES);
        writeBlock(1, 2);
        assertThat(bytesToCopy()).isEqualTo(EXTENT_BYTES);

        away.follow(leader, 1);
        assertThat(bytesToCopy()).isEqualTo(Block.BYTES);
    }

    @Test
    void aFullJournalLosesItsOldestPart() {
        leader.journalBytes.set(1000);
        fill(2, 1);
        away.follow(leader);
        for (int i = 0; i < 100; i++) {
            writeBlock(0, i + 1);
            leader.apply(List.of());
        }
        assertThat(bytesToCopy()).isEqualTo(EXTENT_BYTES);

        away.follow(leader, 150);
        assertThat(bytesToCopy()).isEqualTo(Block.BYTES);
    }

    @Test
    void aJournalOfMoreExtentsThanASourceKeepsIsReadInStretches() {
        long far = 20_000L * Commands.BLOCKS_PER_EXTENT;
        write(far * Block.BYTES, EXTENT_BYTES, 1);
        away.follow(leader);
        writeBlock(far, 2);
        noteBlocksUpTo(far);

        assertThat(catchUp()).isLessThan(2 * Block.BYTES);
    }

    @Test
    void aJournalDoesNotReachOverACopy() {
        fill(1, 1);
        away.follow(leader);
        byte[] request = away.machine.copyRequest();
        writeBlock(0, 2);
        catchUp();
        writeBlock(1, 2);
        away.follow(leader);

        try (CopySource source = away.machine.giveCopy(request, 0)) {
            assertThat(source.bytes()).isEqualTo(EXTENT_BYTES);
        }
    }

    @Test
    void aRoundGoesOnAtItsCursorAfterACrash() {
        fill(20, 1);
        try (CopyRound round = round(Block.BYTES)) {
            while (round.receiver.bytesDone() < 17 * EXTENT_BYTES) {
                round.step(4);
            }
            assertThat(round.receiver.bytesLeft()).isEqualTo(3 * EXTENT_BYTES);
        }
        away.restart();

        assertThat(bytesToCopy()).isLessThanOrEqualTo(4 * EXTENT_BYTES);
        assertThat(catchUp()).isLessThan(5 * EXTENT_BYTES);
    }

    @Test
    void aLayerThatWasMadeAgainKeepsNothingOfItsFormerLife() {
        fill(3, 1);
        away.follow(leader);
        leader.apply(Commands.drop(Commands.VOLUME));
        openVolume();
        writeBlock(Commands.BLOCKS_PER_EXTENT, 2);

        assertThat(catchUp()).isLessThan(2 * Block.BYTES);
    }

    @Test
    void aLayerThatGoesBetweenTwoListsLeavesNoRecordWithoutItsBlocks() {
        fill(20, 1);
        away.follow(leader);
        writeBlock(0, 2);
        try (Replica behind = new Replica(dir.resolve("behind"), StoreConfigs.unflushed())) {
            behind.follow(leader);
            try (CopyRound round = new CopyRound(leader, away, false, Block.BYTES, Runnable::run)) {
                round.step(1);
                leader.apply(Commands.drop(Commands.VOLUME));
                round.finish();
            }

            CopyRound.untilInstalled(behind, away);

            var head =
                    new ReadTarget(
                            Commands.VOLUME,
                            Optional.of(Commands.EPOCH),
                            Commands.HEAD,
                            false,
                            VolumeKey.NO_TAG,
                            false);
            var read = new DataRead(head, 1, 1, ByteBufAllocator.DEFAULT).untilSteady(away.machine);
            int bytes = read.data().readableBytes();
            read.data().release();
            assertThat(bytes).as("bytes of a block that was written").isEqualTo(Block.BYTES);
            assertThat(LayerRun.digest(away)).isEqualTo(LayerRun.digest(behind));
        }
    }

    @Test
    void theJournalFindsAReplicaOfAnotherHistory() {
        fill(2, 1);
        applyOnlyAway(0);
        writeBlock(1, 2);
        writeBlock(2, 2);
        round(PAGE_BYTES).close();
        away.restart();

        catchUp();
    }

    @Test
    void withoutAJournalTheRecordsFindAnotherHistory() {
        fill(2, 1);
        applyOnlyAway(0);
        writeBlock(Commands.BLOCKS_PER_EXTENT, 2);
        leader.loseJournal();
        away.loseJournal();

        catchUp();
    }

    /** The others forget this write, as when one of them comes back from a backup. */
    private void applyOnlyAway(long block) {
        away.follow(leader);
        LogPosition last = away.machine.appliedPosition();
        ByteBuf write =
                Commands.write(block * Block.BYTES, ++sequence, Commands.filled(Block.BYTES, 9));
        away.machine.apply(new LogPosition(last.term(), last.index() + 1), List.of(write));
        write.release();
    }

    @Test
    void aJournalThatCannotBeReadCountsAsShort() throws IOException {
        writeBlock(0, 1);
        writeBlock(1, 1);
        away.follow(leader);
        writeBlock(0, 2);
        noteBlocksUpTo(40_000L * Commands.BLOCKS_PER_EXTENT);
        leader.closeStores();
        StoreTampering.damageTables(leader.dir, Replica.GROUP, 60_000);
        leader.openStores();

        assertThat(bytesToCopy()).isEqualTo(2 * Block.BYTES);
    }

    @Test
    void aSegmentThatCannotBeWrittenEndsTheStore() throws IOException {
        writeBlock(0, 1);
        Files.createFile(away.dir.resolve("segments").resolve("pg-" + Replica.GROUP));

        assertThatThrownBy(this::catchUp).hasMessageContaining("cannot create");
        assertThatThrownBy(away.machine::checkpoint).hasMessageContaining("refused");
    }

    @Test
    void aMixedReplicaAppliesAndGivesNothing() {
        fill(1, 1);
        away.follow(leader);
        writeBlock(0, 2);
        round(PAGE_BYTES).close();
        away.restart();

        assertThatThrownBy(() -> away.follow(leader)).hasMessageContaining("mixed");
        var head =
                new ReadTarget(
                        Commands.VOLUME,
                        Optional.of(Commands.EPOCH),
                        Commands.HEAD,
                        false,
                        VolumeKey.NO_TAG,
                        false);
        assertThatThrownBy(
                        () -> new DataRead(head, 0, 1, ByteBufAllocator.DEFAULT).run(away.machine))
                .hasMessageContaining("catching up");
        assertThatThrownBy(away.machine::export).hasMessageContaining("catching up");
        assertThatThrownBy(() -> away.machine.copy(Commands.HEAD, 0))
                .hasMessageContaining("catching up");
        assertThatThrownBy(() -> away.machine.giveCopy(leader.machine.copyRequest(), 0))
                .hasMessageContaining("catching up");
    }

    @Test
    void aPageThatWasDamagedOnItsWayIsRefused() {
        writeBlock(0, 1);
        // In the data, and in the description.
        for (int index : new int[] {7, Block.BYTES + 7}) {
            try (CopyRound round = round(PAGE_BYTES)) {
                round.step(1);
                round.ask(1);
                round.pages.element().setByte(index, 99);
                assertThatThrownBy(round::finish).hasMessageContaining("damaged on its way");
            }
        }
        catchUp();
    }

    @Test
    void aDamagedBlockAtTheSourceIsNamedAndNotSkipped() {
        writeBlock(4, 1);
        writeBlock(5, 1);
        leader.closeStores();
        StoreTampering.damageBlock(leader.dir, Replica.GROUP, Commands.HEAD, 5);
        leader.openStores();

        assertThatThrownBy(this::catchUp)
                .isInstanceOfSatisfying(
                        DamagedBlockException.class, e -> assertThat(e.block()).isEqualTo(5));
    }

    @Test
    void copiedSegmentsGoWhenNothingNeedsThem() {
        fill(2, 1);
        try (CopyRound brokenOff = round(EXTENT_BYTES)) {
            brokenOff.step(1);
            brokenOff.step(1);
        }
        catchUp();
        leader.apply(Commands.drop(Commands.VOLUME));
        catchUp();

        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptions()
                .until(
                        () -> {
                            away.machine.checkpoint();
                            return segmentBytes() == 0;
                        });
    }

    @Test
    void anAbandonedCopyLeavesAStateThatFitsItsTables() {
        fill(1, 1);
        away.follow(leader);
        LogPosition position = away.machine.appliedPosition();
        writeBlock(0, 2);
        LayerId newHead = new LayerId(101);
        leader.apply(
                Commands.seal(Commands.HEAD, newHead, 100),
                Commands.write(
                        Commands.identity(0, ++sequence, 1, newHead),
                        0,
                        Commands.filled(Block.BYTES, 3),
                        false));
        try (CopyRound round = new CopyRound(leader, away, false, PAGE_BYTES, Runnable::run)) {
            round.finish();
        }

        away.machine.abandonCopy();
        away.restart();

        assertThat(away.machine.appliedPosition()).isEqualTo(position);
        assertThat(away.machine.store().extents(newHead, 0, 1)).isEmpty();
        assertThat(away.machine.copy(Commands.HEAD, 0).orElseThrow().changedIndex())
                .isEqualTo(position.index());
        away.follow(leader);
        assertThat(LayerRun.digest(away)).isEqualTo(LayerRun.digest(leader));
    }

    /** Fills the journal with one block of each extent. */
    private void noteBlocksUpTo(long far) {
        try (ChunkBatch batch = leader.machine.store().begin()) {
            for (long block = 5; block < far; block += Commands.BLOCKS_PER_EXTENT) {
                batch.deleteBlock(Commands.HEAD, block);
            }
            batch.commit(new LogPosition(9, 99));
        }
    }

    private void openVolume() {
        leader.apply(
                Commands.order(
                        TestRecords.openVolume(
                                Commands.PG,
                                Commands.VOLUME,
                                EXTENT_BYTES,
                                1L << 40,
                                Commands.allSlots(),
                                Commands.HEAD)),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
    }

    private void fill(int extents, int value) {
        for (long extent = 0; extent < extents; extent++) {
            write(extent * EXTENT_BYTES, EXTENT_BYTES, value);
        }
    }

    private void writeBlock(long block, int value) {
        write(block * Block.BYTES, Block.BYTES, value);
    }

    private void write(long offsetBytes, int lengthBytes, int value) {
        ByteBuf command =
                Commands.write(offsetBytes, ++sequence, Commands.filled(lengthBytes, value));
        assertThat(leader.apply(command).get(0).code()).isEqualTo(ErrorCode.OK);
    }

    private CopyRound round(int pageBytes) {
        return new CopyRound(leader, away, true, pageBytes, Runnable::run);
    }

    private long bytesToCopy() {
        try (CopySource source = leader.machine.giveCopy(away.machine.copyRequest(), 0)) {
            return source.bytes();
        }
    }

    /** Checks that the replicas end equal; returns the bytes of all pages. */
    private long catchUp() {
        long received = CopyRound.untilInstalled(leader, away);
        assertThat(LayerRun.digest(away)).isEqualTo(LayerRun.digest(leader));
        return received;
    }

    private long segmentBytes() throws IOException {
        try (Stream<Path> files = Files.walk(away.dir.resolve("segments"))) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }
}
