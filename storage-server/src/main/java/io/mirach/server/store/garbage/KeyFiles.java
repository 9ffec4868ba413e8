package io.mirach.server.store.garbage;

import io.mirach.server.store.rocks.BackgroundRate;
import io.mirach.server.store.rocks.ColumnFamily;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;

/**
 * The files at the last level of a column family, where nearly all keys are, each compacted by
 * itself: a compaction of everything would hold up those that writes need, of all groups of the
 * data dir, for as long as it takes. Confined to one thread.
 */
final class KeyFiles {
    // RocksDB has seven unless told otherwise.
    private static final int LAST_LEVEL = 6;
    private static final int USUAL_PATH = 0;

    private final ColumnFamily family;

    KeyFiles(ColumnFamily family) {
        this.family = family;
    }

    /**
     * Compacts the first file that has keys beyond {@code after}, slowly. Blocks; once the column
     * family is closing, not for long.
     *
     * @return the last key in it, or {@code after} if another compaction has the file: try again
     *     later; empty if there is no such file
     */
    Optional<byte[]> compactNext(byte[] after) {
        return family.callToCompact(
                (db, handle) -> {
                    Optional<SstFileMetaData> file = next(db, handle, after);
                    return file.isEmpty() || compact(db, handle, file.get())
                            ? file.map(SstFileMetaData::largestKey)
                            : Optional.of(after);
                });
    }

    private static Optional<SstFileMetaData> next(
            RocksDB db, ColumnFamilyHandle handle, byte[] after) {
        return files(db, handle)
                .filter(file -> Arrays.compareUnsigned(file.largestKey(), after) > 0)
                .min((a, b) -> Arrays.compareUnsigned(a.largestKey(), b.largestKey()));
    }

    private static Stream<SstFileMetaData> files(RocksDB db, ColumnFamilyHandle handle) {
        return db.getColumnFamilyMetaData(handle).levels().stream()
                .filter(level -> level.level() == LAST_LEVEL)
                .flatMap(level -> level.files().stream());
    }

    /** Returns false if another compaction has the file, or had it. */
    private boolean compact(RocksDB db, ColumnFamilyHandle handle, SstFileMetaData file)
            throws RocksDBException {
        if (!family.compacts()) {
            return true;
        }
        BackgroundRate rate = family.rate();
        rate.setSlow(true);
        try (CompactionOptions options = new CompactionOptions()) {
            db.compactFiles(
                    options, handle, List.of(file.fileName()), LAST_LEVEL, USUAL_PATH, null);
            return true;
        } catch (RocksDBException e) {
            if (isTaken(e) || !isThere(db, handle, file)) {
                return false;
            }
            throw e;
        } finally {
            rate.setSlow(false);
        }
    }

    private static boolean isTaken(RocksDBException e) {
        return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Aborted;
    }

    private static boolean isThere(RocksDB db, ColumnFamilyHandle handle, SstFileMetaData file) {
        return files(db, handle).anyMatch(other -> other.fileName().equals(file.fileName()));
    }
}
