package io.mirach.server.store.garbage;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.space.FreeSpace;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.LevelMetaData;
import org.rocksdb.SstFileMetaData;

/**
 * One pass of compactions over the keys whose values may be in blob files. It drops overwritten and
 * deleted values, and moves the live ones out of the oldest files. It takes a table at a time: one
 * compaction of everything would hold up those that writes need, in all groups of the disk.
 * Confined to the reclaimer's thread.
 */
final class BlobSweep {
    // The records between these are most of a store, and too small for blob files.
    private static final byte[] SKIPPED_FROM = ChunkKeys.first(ChunkKeys.JOURNAL);
    private static final byte[] SKIPPED_TO = ChunkKeys.first(ChunkKeys.IMPORT);
    private static final byte[] END = ChunkKeys.block(-1L, -1L);
    // Of tables, by RocksDB's limit for one compaction.
    private static final long MAX_COMPACTED_BYTES = 200 << 20;
    // Of the tolerated garbage, so that the next sweep is not due immediately.
    private static final double GOAL = 0.75;
    // Of the free space. Each sweep rewrites all keys, so it must not be tiny.
    private static final int MIN_BUDGET_PART = 16;
    // What a sweep copies while writers wait for its end.
    private static final long WAITED_FOR_BYTES = 512 << 20;
    private static final long ALL_READ_AHEAD_BYTES = 64 << 20;
    private static final long MAX_READ_AHEAD_BYTES = 2 << 20;
    private static final long MIN_READ_AHEAD_BYTES = 16 << 10;

    private final ColumnFamily family;
    private final FreeSpace freeSpace;
    // The newest file to empty; 0 for none.
    private long lastFile;
    private byte[] next = ChunkKeys.position();

    BlobSweep(ColumnFamily family, FreeSpace freeSpace) {
        this.family = family;
        this.freeSpace = freeSpace;
    }

    /**
     * Chooses files to empty. Returns false if there is no space to empty even one.
     *
     * @param tolerated the part of the files' bytes that may be garbage
     */
    boolean chooseFiles(double tolerated) {
        List<BlobFile> files = BlobFile.oldestFirst(family);
        double goal = tolerated * GOAL;
        double excessBytes =
                files.stream().mapToDouble(file -> file.garbageBytes() - goal * file.bytes()).sum();
        List<BlobFile> affordable = affordable(files, Long.MAX_VALUE);
        long leftBytes = budgetBytes();
        for (BlobFile file : affordable) {
            leftBytes -= file.liveBytes();
            if (leftBytes < 0 && movesValues()) {
                break;
            }
            if (excessBytes <= 0 && file.garbageBytes() < tolerated * file.bytes()) {
                break;
            }
            excessBytes -= file.garbageBytes() * (1 - goal);
            lastFile = file.number();
        }
        return movesValues();
    }

    boolean movesValues() {
        return lastFile > 0;
    }

    /** Copies that take all room would stop writes until the sweep ends. */
    private long budgetBytes() {
        if (!freeSpace.gate().admitsWrites()) {
            return WAITED_FOR_BYTES;
        }
        return freeSpace.isLow()
                ? freeSpace.headroomBytes() / 2
                : Math.max(
                        freeSpace.aboveReserveBytes() / 2,
                        freeSpace.usableBytes() / MIN_BUDGET_PART);
    }

    /** Copies are written before a file goes. They leave half of the free space for flushes. */
    private List<BlobFile> affordable(List<BlobFile> files, long last) {
        long freeBytes = freeSpace.cleanerBytes();
        long maxBytes = freeBytes - overheadBytes();
        long bytes = 0;
        int count = 0;
        for (BlobFile file : files) {
            bytes += file.liveBytes();
            // The oldest may take more: a full file exceeds half of the smallest reserve.
            long shareBytes = count == 0 ? freeBytes / 4 * 3 : freeBytes / 2;
            if (bytes > Math.min(maxBytes, shareBytes) || file.number() > last) {
                break;
            }
            count++;
        }
        return files.subList(0, count);
    }

    /** A compaction flushes first, and writes its tables before it deletes the old ones. */
    private long overheadBytes() {
        return family.property("rocksdb.cur-size-all-mem-tables")
                + Math.min(MAX_COMPACTED_BYTES, family.property("rocksdb.live-sst-files-size"));
    }

    boolean isDone() {
        return ChunkKeys.compare(next, END) > 0;
    }

    /** Compacts the next table. Blocks. Returns false if there is no space for that now. */
    boolean step(boolean mayMove) {
        List<BlobFile> files = BlobFile.oldestFirst(family);
        // Writers and other groups' sweeps may have taken space since the files were chosen.
        List<BlobFile> emptied = affordable(files, mayMove ? lastFile : 0);
        long bytes = overheadBytes() + emptied.stream().mapToLong(BlobFile::liveBytes).sum();
        return freeSpace.spend(
                bytes,
                () -> {
                    byte[] last = lastKeyOfStep();
                    if (emptied.isEmpty()) {
                        family.compact(next, last);
                    } else {
                        // RocksDB rounds part times files down: half a file keeps it from one too
                        // few.
                        double part = Math.min(1, (emptied.size() + 0.5) / files.size());
                        family.compactMoving(next, last, part, readAheadBytes(emptied.size()));
                        freeSpace.progressed();
                    }
                    next =
                            Arrays.equals(last, SKIPPED_FROM)
                                    ? SKIPPED_TO
                                    : Arrays.copyOf(last, last.length + 1);
                });
    }

    /** Nearly all keys are at the last level, so its tables divide the work evenly. */
    private byte[] lastKeyOfStep() {
        byte[] limit = ChunkKeys.compare(next, SKIPPED_TO) < 0 ? SKIPPED_FROM : END;
        List<LevelMetaData> levels =
                family.call("files", (db, handle) -> db.getColumnFamilyMetaData(handle).levels());
        return levels.get(levels.size() - 1).files().stream()
                .map(SstFileMetaData::largestKey)
                .filter(
                        key ->
                                ChunkKeys.compare(key, next) >= 0
                                        && ChunkKeys.compare(key, limit) < 0)
                .findFirst()
                .orElse(limit);
    }

    /**
     * Without read-ahead, each block that is moved is a read of its own. But a compaction keeps a
     * buffer for every file until it ends.
     */
    static long readAheadBytes(long files) {
        long each = ALL_READ_AHEAD_BYTES / files;
        return each < MIN_READ_AHEAD_BYTES ? 0 : Math.min(MAX_READ_AHEAD_BYTES, each);
    }
}
