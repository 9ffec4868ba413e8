package io.mirach.server.store.rocks;

import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.TestDisks;
import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** A column family in a RocksDB of its own, without a store around it. */
public final class TestFamily implements AutoCloseable {
    private final FreeSpace freeSpace;
    private final BackgroundRate rate;
    final WriteBuffers buffers;
    private final Options options;
    final RocksDB db;
    private final BackgroundFailures failures;
    private final ColumnFamily family;

    public TestFamily(Path dir) throws IOException, RocksDBException {
        RocksLibrary.load();
        UnreadableFamilies unreadable = new UnreadableFamilies(dir);
        freeSpace = TestDisks.of(dir, () -> Long.MAX_VALUE, 0, 0);
        rate = new BackgroundRate(1 << 20, freeSpace, System::nanoTime);
        buffers = new WriteBuffers(4 << 20);
        options = new Options().setCreateIfMissing(true).setWriteBufferManager(buffers.manager());
        db = RocksDB.open(options, dir.toString());
        failures =
                new BackgroundFailures(db, dir, unreadable, freeSpace, StoreFailureListener.NONE);
        family =
                new ColumnFamily(
                        "default",
                        db,
                        db.getDefaultColumnFamily(),
                        rate,
                        buffers,
                        unreadable,
                        failures,
                        () -> {});
    }

    /** The caller closes it, before this. */
    public ColumnFamily family() {
        return family;
    }

    @Override
    public void close() {
        failures.close();
        db.close();
        options.close();
        buffers.close();
        rate.close();
        freeSpace.close();
    }
}
