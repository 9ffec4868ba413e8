package io.mirach.server.store.copy;

import io.mirach.server.store.copy.CopyMessages.Asked;
import io.mirach.server.store.copy.CopyMessages.Listed;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** An extent that is not known to be as the source lists it, while its blocks are fetched. */
final class DifferingExtent {
    private final Listed listed;
    private final ExtentRecord own;
    private final long ownIndex;
    private final BitSet wanted;
    private final int newHoles;
    private long sourceIndex;
    private int piecesOnTheWay;

    private DifferingExtent(Listed listed, ExtentRecord own, long since) {
        this.listed = listed;
        this.own = own;
        this.ownIndex = own.lastChangedIndex();
        this.sourceIndex = listed.record().lastChangedIndex();
        this.wanted = listed.record().present().toBitSet();
        // A newer record has values that this leader does not have yet. One that lacks a change
        // which it cannot have missed is of another history. Any value may differ then.
        if (ownIndex == sourceIndex || Math.max(ownIndex, since) < sourceIndex) {
            wanted.andNot(own.present().toBitSet());
            wanted.or(listed.changed());
        }
        BitSet gone = own.present().toBitSet();
        gone.andNot(listed.record().present().toBitSet());
        BitSet markers = own.zero().toBitSet();
        markers.xor(listed.record().zero().toBitSet());
        this.newHoles = gone.cardinality() + markers.cardinality();
    }

    /** Empty if there is nothing to do. */
    static Optional<DifferingExtent> of(Listed listed, ExtentRecord own, long since) {
        return Optional.of(new DifferingExtent(listed, own, since))
                .filter(
                        extent ->
                                !extent.isAllAsked()
                                        || extent.newHoles > 0
                                        || extent.ownIndex != extent.sourceIndex);
    }

    /** How many blocks change without data, about. */
    int newHoles() {
        return newHoles;
    }

    /** The next blocks to ask for; perhaps none. */
    Asked ask(int maxBlocks) {
        int end = 0;
        for (int i = 0; i < maxBlocks && end < wanted.length(); i++) {
            end = wanted.nextSetBit(end) + 1;
        }
        BitSet blocks = wanted.get(0, end);
        wanted.clear(0, end);
        piecesOnTheWay++;
        return new Asked(listed.key(), listed.size(), blocks);
    }

    boolean isAllAsked() {
        return wanted.isEmpty();
    }

    private boolean isAllHere() {
        return isAllAsked() && piecesOnTheWay == 0;
    }

    /** Where a round goes on once the pieces so far are stored. */
    ExtentKey cursor() {
        return isAllHere() ? listed.key().next() : listed.key();
    }

    CopyTarget.Piece answered(
            Asked asked,
            long changedIndex,
            BitSet brought,
            BitSet damaged,
            List<LoggedBlock> places) {
        piecesOnTheWay--;
        sourceIndex = Math.max(sourceIndex, changedIndex);
        // A newer index stays until the last newer value is replaced: the round may break off.
        long index = isAllHere() ? sourceIndex : Math.max(sourceIndex, ownIndex);
        return new CopyTarget.Piece(
                listed.key(),
                own,
                listed.record(),
                asked.blocks(),
                brought,
                damaged,
                places,
                index);
    }
}
