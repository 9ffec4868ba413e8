package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.Survey.Candidate;
import io.mirach.server.store.space.Garbage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksIterator;

/**
 * Empties some segments of one group, the <i>victims</i>, in steps. It finds their blocks in the
 * order of the index, so each record is rewritten once for all victims. What it finds only
 * nominates a block: the {@link Mover} looks again. It holds neither snapshots nor files between
 * its steps, so it can be abandoned at any time. Confined to the reclaimer's thread.
 */
@NullMarked
final class Pass {
    static final int SEGMENT_BLOCKS = KeptSegments.SEGMENT_BYTES / Block.BYTES;

    /** Of the disk: a moved block also changes a record, which a flush must write. */
    static final int BYTES_PER_MOVE = Block.BYTES + 512;

    /**
     * @param emptied no block lies in these, and none can come
     * @param damaged a block of each could not be read
     * @param miscounted these should be empty, but their counts deny it
     */
    record Outcome(List<Candidate> emptied, Set<Long> damaged, List<Long> miscounted) {}

    /** The stripes from one key up to another, exclusive. */
    private record Range(byte[] from, byte[] end) {}

    private final ColumnFamily family;
    private final LoggedStripes stripes;
    private final Mover mover;
    private final List<Candidate> victims;
    private final SegmentTally numbers = new SegmentTally();
    private final ArrayDeque<Range> unscanned = new ArrayDeque<>();
    // Blocks of sealed layers are never overwritten, so they get segments of their own.
    private final Queue<PlacedBlock> ofSealed = new ArrayDeque<>();
    private final Queue<PlacedBlock> ofHeads = new ArrayDeque<>();
    // By layer, the first and last stripe that a merge has given a place in a victim. Confined to
    // who holds the batch.
    private final Map<Long, long[]> shared = new TreeMap<>();
    private final Set<Long> damaged = new HashSet<>();
    private final long liveBytes;
    private final long gainBytes;
    private long movedBytes;
    private long scannedRecords;
    private long scannedBytes;
    private long lastLayer;
    private boolean isLastSealed;

    /**
     * @param victims neither in the log nor filling, so only a merge can give them further blocks
     */
    Pass(ColumnFamily family, LoggedStripes stripes, Mover mover, List<Candidate> victims) {
        this.family = family;
        this.stripes = stripes;
        this.mover = mover;
        this.victims = victims;
        victims.forEach(each -> numbers.add(each.segment(), 1));
        this.liveBytes = victims.stream().mapToLong(Candidate::liveBlocks).sum() * Block.BYTES;
        this.gainBytes =
                victims.stream().mapToLong(Candidate::fileBlocks).sum() * Block.BYTES - liveBytes;
        // Before any record is read: a share is then either found, or told.
        stripes.watchShares(this::shared);
    }

    /** Finds the blocks by a scan of all stripes. Either this or the next is called first. */
    void findByScan() {
        unscanned.add(new Range(new StripeKey(0, 0).encode(), new StripeKey(-1, -1).encode()));
    }

    /** Finds the blocks by the victims' runs, all at once. Blocks. */
    void findByRuns(SegmentContents contents) {
        contents.live(victims.stream().map(Candidate::segment).toList(), this::nominate);
    }

    private void shared(long segment, StripeKey stripe) {
        if (numbers.has(segment)) {
            long[] range =
                    shared.computeIfAbsent(stripe.layer(), any -> new long[] {Long.MAX_VALUE, 0});
            range[0] = Math.min(range[0], stripe.number());
            range[1] = Math.max(range[1], stripe.number());
        }
    }

    /** Scans a page at most, and returns what is to be moved now. Blocks. */
    List<List<PlacedBlock>> nextOutputs(int maxBlocks) {
        long endOfPage = scannedRecords + SegmentCounts.RECORDS_PER_PAGE;
        while (!unscanned.isEmpty() && scannedRecords < endOfPage && nominated() < maxBlocks) {
            Range range = unscanned.element();
            Optional<byte[]> next =
                    RecordScan.until(
                            family,
                            null,
                            range.from,
                            range.end,
                            () -> scannedRecords >= endOfPage || nominated() >= maxBlocks,
                            this::lookAt);
            unscanned.remove();
            next.ifPresent(from -> unscanned.addFirst(new Range(from, range.end)));
        }
        // A rest waits for the next page, so that new segments are full.
        int least = unscanned.isEmpty() ? 1 : Math.min(SEGMENT_BLOCKS, maxBlocks / 2);
        List<List<PlacedBlock>> outputs = new ArrayList<>();
        for (Queue<PlacedBlock> kind : List.of(ofHeads, ofSealed)) {
            while (kind.size() >= least) {
                List<PlacedBlock> output = new ArrayList<>();
                while (!kind.isEmpty() && output.size() < SEGMENT_BLOCKS) {
                    output.add(kind.remove());
                }
                outputs.add(output);
            }
        }
        return outputs;
    }

    private int nominated() {
        return ofHeads.size() + ofSealed.size();
    }

    private void lookAt(RocksIterator at) {
        byte[] record = at.value();
        scannedRecords++;
        scannedBytes += record.length;
        if (LoggedStripe.hasAnyIn(record, numbers::has)) {
            StripeKey.decode(at.key()).forEachIn(record, numbers::has, this::nominate);
        }
    }

    private void nominate(PlacedBlock block) {
        LayerId layer = block.layer();
        if (layer.value() != lastLayer) {
            isLastSealed = mover.isSealed(layer);
            lastLayer = layer.value();
        }
        (isLastSealed ? ofSealed : ofHeads).add(block);
    }

    /** Moves what {@link #nextOutputs} gave. If that is left out or fails, abandon the pass. */
    void move(List<List<PlacedBlock>> outputs) {
        mover.move(outputs).forEach(block -> damaged.add(block.place().segment()));
        movedBytes += outputs.stream().mapToLong(List::size).sum() * Block.BYTES;
    }

    /** Empty if further steps are needed. */
    Optional<Outcome> outcome() {
        return unscanned.isEmpty() ? mover.betweenBatches(this::judge) : Optional.empty();
    }

    private Optional<Outcome> judge() {
        shared.forEach(
                (layer, range) ->
                        unscanned.add(
                                new Range(
                                        new StripeKey(layer, range[0]).encode(),
                                        new StripeKey(layer, range[1] + 1).encode())));
        shared.clear();
        if (!unscanned.isEmpty()) {
            return Optional.empty();
        }
        Outcome outcome = new Outcome(new ArrayList<>(), damaged, new ArrayList<>());
        for (Candidate each : victims) {
            if (damaged.contains(each.segment())) {
                continue;
            }
            if (stripes.counts().isEmpty(each.segment())) {
                outcome.emptied.add(each);
            } else {
                outcome.miscounted.add(each.segment());
            }
        }
        // The places of a deleted layer count until they are subtracted.
        return !outcome.miscounted.isEmpty() && stripes.counts().isBehind()
                ? Optional.empty()
                : Optional.of(outcome);
    }

    /** After its outcome, or to abandon it. */
    void end() {
        stripes.watchShares(null);
    }

    List<Candidate> victims() {
        return victims;
    }

    boolean isVictim(long segment) {
        return numbers.has(segment);
    }

    /** What it moves in all, by the counts at its beginning. */
    long liveBytes() {
        return liveBytes;
    }

    long movedBytes() {
        return movedBytes;
    }

    long leftBytes() {
        return Math.max(0, liveBytes - movedBytes);
    }

    long scannedRecords() {
        return scannedRecords;
    }

    long scannedBytes() {
        return scannedBytes;
    }

    /** What its victims will give back. */
    Garbage garbage() {
        return new Garbage(gainBytes, movedBytes);
    }
}
