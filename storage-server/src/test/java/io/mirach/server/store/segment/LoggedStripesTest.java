package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.TestFamily;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** What readers, the cleaner and the counts see at each step of a commit. */
class LoggedStripesTest {
    private static final long LAYER = 1;
    private static final int ALL = Integer.MAX_VALUE;
    private static final LoggedBlock OLD = new LoggedBlock(1, 1, 0);
    private static final LoggedBlock NEW = new LoggedBlock(2, 2, 0);

    @TempDir Path dir;
    private final StripeRecords records = new StripeRecords(64);
    private final RecordVersion version = new RecordVersion();
    private final LiveBlocks liveBlocks = new LiveBlocks();
    private TestFamily opened;
    private ColumnFamily family;
    private LoggedStripes stripes;

    @BeforeEach
    void storeAStripeThatIsNotInMemory() throws IOException, RocksDBException {
        opened = new TestFamily(dir);
        family = opened.family();
        stripes = new LoggedStripes(family, records, version, liveBlocks);
        commit(OLD, () -> {});
        records.forget(stripes);
    }

    @AfterEach
    void close() {
        family.close();
        opened.close();
    }

    private void commit(LoggedBlock place, Runnable beforeTheWrite) {
        stripes.setPlace(LAYER, 0, place);
        commit(beforeTheWrite);
    }

    private void commit(Runnable beforeTheWrite) {
        try (WriteBatch batch = new WriteBatch()) {
            stripes.addTo(batch, family.call("handle", (db, handle) -> handle));
            beforeTheWrite.run();
            family.write(batch);
            stripes.written();
        } catch (RocksDBException e) {
            throw new AssertionError(e);
        } finally {
            stripes.end();
            version.end();
        }
    }

    /** Reads now; offers when it is run. */
    private Runnable reader() {
        long token = version.token();
        byte[] found = stripes.committed(LAYER, 0);
        return () -> stripes.offer(LAYER, 0, found, token);
    }

    @Test
    void whatAReaderFoundIsRememberedUntilItChanges() {
        reader().run();
        assertThat(LoggedStripe.place(stripes.remembered(LAYER, 0), 0)).isEqualTo(OLD);
        commit(NEW, () -> {});
        assertThat(LoggedStripe.place(stripes.remembered(LAYER, 0), 0)).isEqualTo(NEW);
    }

    @Test
    void onlyWhatIsWrittenCounts() {
        stripes.setPlace(LAYER, 1, OLD);
        stripes.end();
        assertThat(liveBlocks.count(OLD.segment())).isEqualTo(1);

        commit(NEW, () -> {});
        assertThat(liveBlocks.count(OLD.segment())).isZero();
        assertThat(liveBlocks.count(NEW.segment())).isEqualTo(1);
        assertThat(liveBlocks.total()).isEqualTo(1);
    }

    @Test
    void nothingIsTakenDuringACommit() {
        Runnable early = reader();
        commit(
                NEW,
                () -> {
                    early.run();
                    reader().run();
                    assertThat(stripes.remembered(LAYER, 0)).isNull();
                });
    }

    @Test
    void whatWasReadBeforeACommitEndedIsNotTakenAfterIt() {
        Runnable[] late = {reader(), null};
        commit(NEW, () -> late[1] = reader());
        records.forget(stripes); // As if others had pushed it out.
        late[0].run();
        late[1].run();
        assertThat(stripes.remembered(LAYER, 0)).isNull();
    }

    @Test
    void aLayerThatIsBeingDeletedDoesNotComeBack() {
        Runnable early = reader();
        stripes.forget(LAYER);
        reader().run();
        stripes.end();
        version.end();
        early.run();
        assertThat(stripes.remembered(LAYER, 0)).isNull();
    }

    @Test
    void recordsAreFoundWhetherTheyLieCloseTogetherOrFarApart() {
        fill(2, 100);
        List<StripeKey> keys =
                List.of(
                        new StripeKey(LAYER, 0),
                        new StripeKey(LAYER, 1),
                        new StripeKey(2, 1),
                        new StripeKey(2, 90),
                        new StripeKey(2, 100));
        assertThat(stripes.committed(keys))
                .map(record -> LoggedStripe.place(record, 0))
                .containsExactly(OLD, null, NEW, NEW, null);
    }

    private void readingAhead(Runnable batch) {
        stripes.withStripesOf(List.of(new PlacedBlock(new LayerId(LAYER), 0, OLD, 0)), batch);
    }

    @Test
    void aMoveDoesNotAskRocksDbDuringItsBatch() {
        readingAhead(
                () -> {
                    family.close();
                    assertThat(stripes.place(LAYER, 0)).isEqualTo(OLD);
                });
    }

    @Test
    void aMoveSeesAWriteThatCameAfterItsRead() {
        readingAhead(
                () -> {
                    commit(NEW, () -> {});
                    assertThat(stripes.place(LAYER, 0)).isEqualTo(NEW);
                });
    }

    @Test
    void aMoveFillsNoCacheButKeepsItCurrent() {
        readingAhead(() -> commit(NEW, () -> {}));
        assertThat(stripes.remembered(LAYER, 0)).isNull();
        readingAhead(
                () -> {
                    reader().run();
                    commit(OLD, () -> {});
                });
        assertThat(stripes.place(LAYER, 0)).isEqualTo(OLD);
    }

    @Test
    void aMoveDoesNotBringADeletedLayerBack() {
        readingAhead(
                () -> {
                    delete(LAYER);
                    assertThat(stripes.place(LAYER, 0)).isNull();
                });
    }

    private void delete(long layer) {
        stripes.subtract(layer);
        stripes.forget(layer);
        family.call(
                "delete",
                (db, handle) -> {
                    db.deleteRange(
                            handle,
                            ChunkKeys.loggedStripe(layer, 0),
                            ChunkKeys.loggedStripe(layer, -1L));
                    return null;
                });
        commit(() -> {});
    }

    /** Puts one block of each stripe into the segment of {@link #NEW}. */
    private void fill(long layer, int stripeCount) {
        for (long i = 0; i < stripeCount; i++) {
            stripes.setPlace(layer, i * LoggedStripe.BLOCKS, NEW);
        }
        commit(() -> {});
    }

    private SegmentCounts counted() {
        stripes.counts().beginCount();
        stripes.counts().advance(ALL);
        return stripes.counts();
    }

    @Test
    void aDeletionReadsOnlyTheRecordsOfItsLayer() {
        fill(2, 1000);
        fill(4, 10);
        fill(5, 1000);
        SegmentCounts counts = counted();
        delete(3);
        assertThat(counts.advance(ALL)).isZero();
        assertThat(counts.werePlacesDeleted()).isFalse();
        delete(4);
        assertThat(counts.advance(ALL)).isEqualTo(10);
        assertThat(counts.werePlacesDeleted()).isTrue();
        assertThat(liveBlocks.count(NEW.segment())).isEqualTo(2000);
        assertThat(family.property("rocksdb.num-snapshots")).isZero();
    }

    @Test
    void aDeletionBeforeTheFirstCountIsNotTakenForAnEmptyOne() {
        delete(LAYER);
        assertThat(counted().werePlacesDeleted()).isTrue();
        assertThat(liveBlocks.total()).isZero();
    }

    @Test
    void aDeletionIsNotSubtractedFromANewSegmentOfTheSameNumber() {
        fill(2, 10);
        SegmentCounts counts = counted();
        delete(2);
        counts.forget(NEW.segment());
        fill(3, 7);
        counts.advance(ALL);
        assertThat(liveBlocks.count(NEW.segment())).isEqualTo(7);
    }

    /** Layers are also changed in the batch that deletes them, and filled again as by a copy. */
    @Test
    void countsAreExactWhateverComesBetweenTheirPages() {
        Random random = new Random(1);
        SegmentCounts counts = stripes.counts();
        for (int round = 0; round < 50; round++) {
            counts.beginCount();
            for (int step = 0; step < 20; step++) {
                for (int i = 0; i < 10; i++) {
                    stripes.setPlace(
                            1 + random.nextInt(3),
                            random.nextInt(320),
                            random.nextBoolean() ? OLD : NEW);
                }
                switch (random.nextInt(6)) {
                    case 0 -> delete(1 + random.nextInt(3));
                    case 1 -> {
                        stripes.subtract(LAYER);
                        stripes.end();
                    }
                    default -> commit(() -> {});
                }
                assertThat(counts.advance(2)).isLessThanOrEqualTo(2);
            }
            counts.advance(ALL);
            List<Integer> kept = List.of(liveBlocks.count(1), liveBlocks.count(2));
            counted();
            assertThat(kept).containsExactly(liveBlocks.count(1), liveBlocks.count(2));
        }
        assertThat(family.property("rocksdb.num-snapshots")).isZero();
    }
}
