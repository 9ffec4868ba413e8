package io.mirach.model.backup;

import java.util.List;
import java.util.Objects;

/**
 * A range of a volume in a backup. Its content is zeroes with the pieces applied in order.
 *
 * @param digest of that content
 * @param dataBytes of its blocks that are not zero
 * @param pieces the oldest first; none if it is all zero
 */
public record Region(int index, String digest, long dataBytes, List<Piece> pieces) {
    public static final int MAX_PIECES = 16;

    /** A volume that grows beyond so many begins a new chain. */
    public static final int MAX_COUNT = 1024;

    private static final int FIRST_COUNT = 256;

    public Region {
        Objects.requireNonNull(digest, "digest");
        pieces = List.copyOf(pieces);
        if (index < 0 || index >= MAX_COUNT || pieces.size() > MAX_PIECES) {
            throw new IllegalArgumentException(
                    "no region: number " + index + " with " + pieces.size() + " pieces");
        }
    }

    /** The length of the regions of a chain that begins with a volume of that size. */
    public static long bytesFor(long sizeBytes) {
        return Math.max(1L << 30, Long.highestOneBit((sizeBytes - 1) / FIRST_COUNT) << 1);
    }

    public static long count(long sizeBytes, long regionBytes) {
        return (sizeBytes + regionBytes - 1) / regionBytes;
    }
}
