package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.TestFamily;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** What readers offer for the memory, at each step of a commit. */
class LoggedStripesTest {
    private static final long LAYER = 1;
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

    private void commit(LoggedBlock place, Runnable beforeTheWrite) throws RocksDBException {
        try (WriteBatch batch = new WriteBatch()) {
            stripes.setPlace(LAYER, 0, place);
            stripes.addTo(batch, family.call("handle", (db, handle) -> handle));
            beforeTheWrite.run();
            family.write(batch);
            stripes.written();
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
    void whatAReaderFoundIsRememberedUntilItChanges() throws RocksDBException {
        reader().run();
        assertThat(LoggedStripe.place(stripes.remembered(LAYER, 0), 0)).isEqualTo(OLD);
        commit(NEW, () -> {});
        assertThat(LoggedStripe.place(stripes.remembered(LAYER, 0), 0)).isEqualTo(NEW);
    }

    @Test
    void onlyWhatIsWrittenCounts() throws RocksDBException {
        stripes.setPlace(LAYER, 1, OLD);
        stripes.end();
        assertThat(liveBlocks.count(OLD.segment())).isEqualTo(1);

        commit(NEW, () -> {});
        assertThat(liveBlocks.count(OLD.segment())).isZero();
        assertThat(liveBlocks.count(NEW.segment())).isEqualTo(1);
        assertThat(liveBlocks.total()).isEqualTo(1);
    }

    @Test
    void nothingIsTakenDuringACommit() throws RocksDBException {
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
    void whatWasReadBeforeACommitEndedIsNotTakenAfterIt() throws RocksDBException {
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
}
