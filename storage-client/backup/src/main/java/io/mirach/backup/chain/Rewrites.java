package io.mirach.backup.chain;

import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import java.util.List;

/** Decides which of a region's pieces one backup replaces. Not thread-safe. */
final class Rewrites {
    private long budgetBytes;
    private boolean oneIsFree = true;

    /**
     * @param changedBytes of the whole backup
     */
    Rewrites(long changedBytes) {
        budgetBytes = changedBytes;
    }

    /** Whether all pieces stay, whatever changes of at most that size turn out to be. */
    static boolean surelyKeepsAll(Region old, long changedBytes) {
        return old.pieces().isEmpty()
                || ((changedBytes == 0 || old.pieces().size() < Region.MAX_PIECES)
                        && bytesOf(old.pieces()) + changedBytes
                                <= 2 * (old.dataBytes() - changedBytes));
    }

    /**
     * How many of the oldest pieces stay. The new piece takes in the others; with 0 it is whole.
     *
     * @param writtenBytes of the changed blocks that are not zero
     * @param dataBytes of the region after the changes
     */
    int kept(List<Piece> pieces, boolean changed, long writtenBytes, long dataBytes) {
        int kept = pieces.size();
        if (changed && kept == Region.MAX_PIECES) {
            long ownBytes = writtenBytes;
            do {
                ownBytes += pieces.get(--kept).dataBytes();
            } while (kept > 0 && pieces.get(kept - 1).dataBytes() <= 2 * ownBytes);
        }
        boolean due = kept == 0 || bytesOf(pieces) + writtenBytes > 2 * dataBytes;
        return due && allows(dataBytes) ? 0 : Math.max(1, kept);
    }

    private boolean allows(long dataBytes) {
        if (dataBytes <= budgetBytes) {
            budgetBytes -= dataBytes;
            return true;
        }
        boolean free = oneIsFree;
        oneIsFree = false;
        return free;
    }

    static long bytesOf(List<Piece> pieces) {
        return pieces.stream().mapToLong(Piece::dataBytes).sum();
    }
}
