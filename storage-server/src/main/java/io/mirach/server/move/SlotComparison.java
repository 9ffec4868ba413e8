package io.mirach.server.move;

import io.mirach.server.chunk.MovePage;
import io.mirach.server.move.MoveMessages.Listing;
import io.mirach.server.store.format.MoveCursor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares the bitmaps and stored checksums of a move's slots in its two groups, while guests write
 * to one of them.
 */
final class SlotComparison {
    private SlotComparison() {}

    /**
     * The first block that differs without a reason. Blocks.
     *
     * @param written lists what guests may have changed, from a cursor on
     */
    static Optional<MoveCursor> firstDifference(
            Function<MoveCursor, MovingBlocks.Checksums> source,
            Function<MoveCursor, MovingBlocks.Checksums> target,
            Function<MoveCursor, Listing> written) {
        for (MoveCursor from = MoveCursor.START; !from.equals(MoveCursor.END); ) {
            MovingBlocks.Checksums theirs = source.apply(from);
            MovingBlocks.Checksums ours = target.apply(from);
            from = theirs.end().precedes(ours.end()) ? theirs.end() : ours.end();
            NavigableSet<MoveCursor> differing = differing(theirs.pieces(), ours.pieces());
            differing.tailSet(from).clear();
            while (!differing.isEmpty()) {
                Listing changes = written.apply(differing.first());
                changes.spans()
                        .forEach(
                                span ->
                                        differing
                                                .subSet(span.at(), span.at().plus(span.blocks()))
                                                .clear());
                if (!differing.isEmpty() && differing.first().precedes(changes.end())) {
                    return Optional.of(differing.first());
                }
            }
        }
        return Optional.empty();
    }

    private static NavigableSet<MoveCursor> differing(
            List<MovePage.Piece> one, List<MovePage.Piece> other) {
        Map<MoveCursor, MovePage.Piece> unmatched = new HashMap<>();
        other.forEach(piece -> unmatched.put(piece.at(), piece));
        NavigableSet<MoveCursor> blocks = new TreeSet<>();
        one.forEach(piece -> compare(piece, unmatched.remove(piece.at()), blocks));
        unmatched.values().forEach(piece -> compare(piece, null, blocks));
        return blocks;
    }

    private static void compare(
            MovePage.Piece one, MovePage.@Nullable Piece other, Set<MoveCursor> differing) {
        for (int i = 0; i < one.kinds().length; i++) {
            boolean isSame =
                    other == null
                            ? one.kinds()[i] == MovePage.ABSENT
                            : one.base() == other.base() && isSame(one, other, i);
            if (!isSame) {
                differing.add(one.at().plus(i));
            }
        }
    }

    /** A damaged value says only that the block has one. Its repair is the scrub's job. */
    private static boolean isSame(MovePage.Piece one, MovePage.Piece other, int i) {
        byte kind = one.kinds()[i];
        byte otherKind = other.kinds()[i];
        return kind == MovePage.LOST || otherKind == MovePage.LOST
                ? Math.min(kind, otherKind) >= MovePage.DATA
                : kind == otherKind && one.crcs()[i] == other.crcs()[i];
    }
}
