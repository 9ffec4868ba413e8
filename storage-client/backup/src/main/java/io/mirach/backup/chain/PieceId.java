package io.mirach.backup.chain;

import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;

/** Names a piece within its chain, whatever its lock. */
record PieceId(int region, long number, long attempt) {
    static PieceId of(int region, Piece piece) {
        return new PieceId(region, piece.number(), piece.attempt());
    }

    static PieceId of(Region region, Piece piece) {
        return of(region.index(), piece);
    }
}
