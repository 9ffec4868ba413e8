package io.mirach.server.store.copy;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the records that only this replica has, so that RocksDB verifies their checksums. No digest
 * covers them, and some are not read for months otherwise. Confined to one thread.
 */
@NullMarked
public final class OwnRecords {
    private static final int RECORDS_PER_PAGE = 1024;

    private final ColumnFamily family;
    private Optional<byte[]> next = Optional.of(ChunkKeys.first((byte) (ChunkKeys.EXTENT + 1)));
    private long bytes;

    /** Reads the newest state of that replica, so {@code state} may be closed. */
    public OwnRecords(StateExport state) {
        this.family = state.family();
    }

    public boolean hasMore() {
        return next.isPresent();
    }

    /** Blocks on the disk. Damage goes to {@link ColumnFamily#whenUnreadable}, and is thrown. */
    public void readPage() {
        next =
                RecordScan.page(
                        family,
                        null,
                        next.orElseThrow(),
                        ChunkKeys.endOfRecords(),
                        RECORDS_PER_PAGE,
                        record -> bytes += record.key().length + record.value().length);
    }

    /** Of the keys and values read so far. */
    public long bytes() {
        return bytes;
    }
}
