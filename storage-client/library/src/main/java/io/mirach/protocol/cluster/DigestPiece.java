package io.mirach.protocol.cluster;

/**
 * The part of a state that is to be hashed: all layers, for a range of extent numbers. The piece
 * that begins at 0 also has the tables, the windows and every extent record.
 *
 * @param series a piece replaces an unfinished one of the same series and replicas
 * @param blocks the range ends with the extent number at which it has so many; 0: the range is
 *     empty
 */
public record DigestPiece(int series, long fromExtent, int blocks) {
    /** Added to a series, from level 7 on: checksums are hashed in place of the blocks' data. */
    public static final int CONDENSED = 1 << 8;

    /** No blocks, and a series of its own. */
    public static final DigestPiece RECORDS = new DigestPiece(-1, 0, 0);

    public DigestPiece {
        if (fromExtent < 0 || blocks < 0) {
            throw new IllegalArgumentException(
                    "a piece of " + blocks + " blocks from extent " + fromExtent);
        }
    }

    public boolean condenses() {
        return series >= CONDENSED;
    }
}
