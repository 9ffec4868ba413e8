package io.mirach.server.store.garbage;

import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.space.FreeSpace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How much work a column family spends on garbage: blocks in its blob files that were overwritten
 * or deleted. A blob file goes by itself once all of it is garbage, as a volume that is overwritten
 * in order makes it. Collecting means that compactions move what still lives out of the oldest blob
 * files; that costs more CPU per block than storing it did, and so it is done only when garbage has
 * piled up, and harder when the disk has little room.
 *
 * <p>Thread-safe.
 */
public final class GarbageCollection {
    /** How large a part of the blob files, oldest first, compactions empty. */
    public enum Effort {
        NONE(0, false),
        /** By compactions that are due anyway: one for its sake reads and writes all keys, too. */
        USUAL(0.25, false),
        /** So few are due that garbage grows between them. */
        MORE(0.5, false),
        PRESSING(0.25, true),
        ALL(1, true);

        private final double ageCutoff;
        private final boolean forced;

        Effort(double ageCutoff, boolean forced) {
            this.ageCutoff = ageCutoff;
            this.forced = forced;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(GarbageCollection.class);

    // Of the bytes in blob files. Collecting goes on until there is so much less, so that the
    // effort does not change with each checkpoint.
    private static final double MUCH_GARBAGE = 0.45;
    private static final double TOO_MUCH_GARBAGE = 0.6;
    private static final double MUCH_GARBAGE_WHEN_SCARCE = 0.2;
    private static final double LESS = 0.1;
    // Rewriting everything must be worth it: so many bytes, and much of all. Scattered writes leave
    // nearly as much garbage all the time, and snapshots are deleted each hour.
    private static final long REWRITE_BYTES = 8 << 20;
    private static final double MUCH_GARBAGE_WHEN_LOW = 0.05;
    // Those that RocksDB starts by itself, in all groups of a data dir.
    private static final int COMPACTIONS_AT_ONCE = 2;
    private static final long ALL_READ_AHEAD_BYTES = 64 << 20;
    private static final long MAX_READ_AHEAD_BYTES = 2 << 20;
    private static final long MIN_READ_AHEAD_BYTES = 16 << 10;

    private final ColumnFamily family;
    private final FreeSpace freeSpace;
    private final KeyFiles keyFiles;
    // Under this.
    private Effort effort = Effort.NONE;
    private double oldestPart;
    private long readAhead;
    private boolean held;
    // All below confined to the reclaimer's thread. The last key of what was compacted in the round
    // under way; null if none is.
    private byte[] roundKey;
    private double roundPart;
    private double rewritten;

    public GarbageCollection(ColumnFamily family, FreeSpace freeSpace) {
        this.family = family;
        this.freeSpace = freeSpace;
        this.keyFiles = new KeyFiles(family);
        // A column family that was open before has what was set then.
        family.setBlobCollection(false, 0, false, false, 0);
    }

    /** Nothing is collected while this is held. What is under way goes on. */
    public synchronized void hold(boolean hold) {
        held = hold;
        fitToGarbage();
    }

    private synchronized boolean isHeld() {
        return held;
    }

    /** How large a part of the blob files' bytes is much. */
    private static double much(boolean scarce) {
        return scarce ? MUCH_GARBAGE_WHEN_SCARCE : MUCH_GARBAGE;
    }

    /** Fits the effort to the garbage that there is. Cheap enough for each checkpoint. */
    public synchronized void adjust() {
        if (effort != Effort.ALL) {
            fitToGarbage();
        }
    }

    private void fitToGarbage() {
        try {
            boolean scarce = freeSpace.isScarce();
            double limit = effort == Effort.NONE ? much(scarce) : much(scarce) - LESS;
            boolean isMuch = garbageBytes() > limit * blobBytes();
            set(
                    isMuch && !held ? effort(scarce) : Effort.NONE,
                    affordablePart(COMPACTIONS_AT_ONCE));
        } catch (StoreException e) {
            if (!family.isClosing()) {
                throw e;
            }
        }
    }

    private Effort effort(boolean scarce) {
        if (scarce) {
            return Effort.PRESSING;
        }
        return garbageBytes() > TOO_MUCH_GARBAGE * blobBytes() ? Effort.MORE : Effort.USUAL;
    }

    /**
     * Rewrites the live blocks of every blob file, if there is garbage enough between them. It goes
     * from the oldest files on, each time as many as there is room for: their copies are written
     * before they are deleted. While room is scarce all is done at once; else a piece at a time,
     * slowly. Blocks for as long as it takes; ends early when the column family is closing. On the
     * reclaimer's thread.
     *
     * @return whether there is another piece
     */
    boolean rewriteSome() {
        if (freeSpace.isScarce()) {
            endRounds();
            while (beginRound()) {
                whileRewriting(family::compactAll);
                rewritten += roundPart;
            }
            return false;
        }
        if (isHeld()) {
            endRounds();
            return false;
        }
        if (roundKey == null) {
            if (!beginRound()) {
                return false;
            }
            // Where most keys are already, each of their files is a piece.
            family.compactAll();
            roundKey = new byte[0];
        }
        whileRewriting(() -> roundKey = keyFiles.compactNext(roundKey).orElse(null));
        if (roundKey == null) {
            rewritten += roundPart;
        }
        return !family.isClosing();
    }

    /** Decides which part of the blob files comes next; false if none does. */
    private boolean beginRound() {
        if (rewritten >= 1 || family.isClosing() || !isRewriteWorthwhile()) {
            endRounds();
            return false;
        }
        roundPart = affordablePart(1);
        if (roundPart == 0) {
            LOG.warn(
                    "{}: no room to rewrite even one file of blocks, {} MiB of garbage stay",
                    family.name(),
                    garbageBytes() >> 20);
            endRounds();
        }
        return roundPart > 0;
    }

    private void endRounds() {
        roundKey = null;
        rewritten = 0;
    }

    private void whileRewriting(Runnable compaction) {
        synchronized (this) {
            set(Effort.ALL, roundPart);
        }
        try {
            compaction.run();
        } finally {
            synchronized (this) {
                fitToGarbage();
            }
        }
    }

    /** Whether {@link #rewriteSome} would do anything. */
    boolean mayRewrite() {
        return isRewriteWorthwhile() && affordablePart(1) > 0;
    }

    /** What {@link #rewriteSome} frees once free space is low. */
    long rewritableBytes() {
        long bytes = garbageBytes();
        boolean isMuch = bytes >= Math.max(REWRITE_BYTES, MUCH_GARBAGE_WHEN_LOW * blobBytes());
        return isMuch && !isHeld() && family.compacts() && affordablePart(1) > 0 ? bytes : 0;
    }

    private synchronized boolean isRewriteWorthwhile() {
        if (held) {
            return false;
        }
        double part = freeSpace.isLow() ? MUCH_GARBAGE_WHEN_LOW : much(freeSpace.isScarce());
        return garbageBytes() >= Math.max(REWRITE_BYTES, part * blobBytes());
    }

    /**
     * How large a part of the blob files may be rewritten at once: what would take half of the room
     * if all of it lived. The other half is for flushes meanwhile, and for files that are larger
     * than the average.
     *
     * @param compactions how many share that half
     */
    private double affordablePart(int compactions) {
        long files = blobFiles();
        long bytes = blobBytes();
        double roomBytes = freeSpace.usableBytes() / 2.0 / compactions;
        if (bytes <= roomBytes) {
            return 1;
        }
        long affordable = (long) (roomBytes / bytes * files);
        // RocksDB rounds part times files down: half a file keeps it from one too few.
        return affordable == 0 ? 0 : (affordable + 0.5) / files;
    }

    public synchronized Effort effort() {
        return effort;
    }

    /** Under this. */
    private void set(Effort next, double affordablePart) {
        double part = Math.min(next.ageCutoff, affordablePart);
        long ahead = readAheadBytes((long) Math.ceil(part * blobFiles()));
        // Each change is written to disk, so a part that could be larger by now does not count.
        if (next != effort || part < oldestPart || ahead != readAhead || next == Effort.ALL) {
            // Any compaction would move as much, at once, and some come with each few flushes.
            family.setBlobCollection(part > 0, part, next.forced, next == Effort.ALL, ahead);
            readAhead = ahead;
            effort = next;
            oldestPart = part;
        }
    }

    /**
     * Without read-ahead, each block that is moved is a read of its own. But a compaction keeps a
     * buffer for every file until it ends. A power of two, so that it seldom changes.
     */
    static long readAheadBytes(long collectedFiles) {
        long each = collectedFiles == 0 ? 0 : ALL_READ_AHEAD_BYTES / collectedFiles;
        return each < MIN_READ_AHEAD_BYTES
                ? 0
                : Math.min(MAX_READ_AHEAD_BYTES, Long.highestOneBit(each));
    }

    private long blobFiles() {
        return family.property("rocksdb.num-blob-files");
    }

    private long garbageBytes() {
        return family.property("rocksdb.live-blob-file-garbage-size");
    }

    private long blobBytes() {
        return family.property("rocksdb.live-blob-file-size");
    }
}
