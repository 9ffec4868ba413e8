package io.mirach.server.store.rocks;

import io.mirach.server.store.failure.StoreException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * A flush or a compaction that failed.
 *
 * @param compacted the column family, if the job was a compaction
 * @param error in RocksDB's words
 */
record FailedJob(Optional<String> compacted, String error) {
    /** What it means for the data dir. */
    enum Kind {
        /** A compaction could not read a file. That is damage to one replica. */
        UNREADABLE,
        /** A compaction ran out of space, descriptors or memory. What is stored is as it was. */
        SHORTAGE,
        /** All else: the disk cannot be trusted with writes. */
        FATAL
    }

    // RocksDB's own words, whatever the locale.
    private static final String CORRUPTION = "Corruption: ";
    private static final String NO_SPACE = "IO error: No space left on device";
    // RocksDB has one code for reads and writes that the disk fails. Its text tells them apart.
    private static final Pattern READING =
            Pattern.compile(
                    "While (pread|prefetching|open a file for random read|stat a file for size)",
                    Pattern.CASE_INSENSITIVE);
    // The MANIFEST, and the file that becomes CURRENT. If RocksDB cannot write them, it refuses the
    // writes of all groups, whatever paranoid_checks says.
    private static final Pattern MANIFEST = Pattern.compile("/(MANIFEST-\\d+|\\d+\\.dbtmp):");

    /** A compaction that somebody asked for. */
    static FailedJob compaction(String family, RocksDBException why) {
        // Unlike the info log, the exception's message leaves the code out.
        String code = "";
        if (StoreException.isNoSpace(why)) {
            code = NO_SPACE + ": ";
        } else if (why.getStatus() != null && why.getStatus().getCode() == Status.Code.Corruption) {
            code = CORRUPTION;
        }
        return new FailedJob(Optional.of(family), code + why.getMessage());
    }

    Kind kind() {
        if (compacted.isEmpty() || MANIFEST.matcher(error).find()) {
            return Kind.FATAL;
        }
        if (error.startsWith(NO_SPACE) || StoreException.isShortage(error)) {
            return Kind.SHORTAGE;
        }
        if (error.startsWith(CORRUPTION) || READING.matcher(error).find()) {
            return Kind.UNREADABLE;
        }
        return Kind.FATAL;
    }
}
