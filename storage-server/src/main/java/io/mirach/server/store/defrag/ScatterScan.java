package io.mirach.server.store.defrag;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.PlacedBlock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Judges by the records of stripes which blocks are worth rewriting. Confined to one thread. */
final class ScatterScan {
    // With fewer, reads of the stripe go mostly to other layers.
    private static final int MIN_STRIPE_BLOCKS = LoggedStripe.BLOCKS / 4;
    // Two reads for each full stripe. A stripe that the end of a segment cuts costs only one more.
    private static final int MAX_BLOCKS_PER_SAVED_READ = LoggedStripe.BLOCKS / 2;
    // Fewer are not worth a file and two syncs.
    private static final int MIN_SAVED_READS = 4;
    // About what it costs to ask the runs instead.
    private static final int MAX_LAYER_SEEKS = 64;
    private static final Comparator<LoggedBlock> IN_DISK_ORDER =
            Comparator.comparingLong(LoggedBlock::segment).thenComparingLong(LoggedBlock::offset);

    private final RocksIterator records;
    private final RocksIterator runs;
    private long costBytes;

    /**
     * @param records borrowed; ends behind the last stripe
     * @param runs borrowed; ends behind the last run
     */
    ScatterScan(RocksIterator records, RocksIterator runs) {
        this.records = records;
        this.runs = runs;
    }

    /** About what the scan has read so far. */
    long costBytes() {
        return costBytes;
    }

    /** The first extent from this one on that has blocks in segments. */
    Optional<Extent> seek(Extent from) throws RocksDBException {
        costBytes += Block.BYTES;
        records.seek(from.firstStripeKey());
        return current();
    }

    private Optional<Extent> current() throws RocksDBException {
        if (records.isValid()) {
            return Optional.of(Extent.ofStripe(records.key()));
        }
        records.status();
        return Optional.empty();
    }

    /** The blocks to rewrite, in order, of the extent that {@link #seek} has just returned. */
    List<PlacedBlock> scattered(Extent extent) throws RocksDBException {
        List<List<PlacedBlock>> stripes = worthRewriting(stripes(extent));
        if (!stripes.isEmpty()) {
            removeShared(extent, stripes);
        }
        return worthRewriting(stripes).stream().flatMap(List::stream).toList();
    }

    private List<List<PlacedBlock>> stripes(Extent extent) throws RocksDBException {
        LayerId layer = new LayerId(extent.layer());
        List<List<PlacedBlock>> stripes = new ArrayList<>();
        for (; current().equals(Optional.of(extent)); records.next()) {
            costBytes += LoggedStripe.MAX_BYTES;
            List<PlacedBlock> blocks = new ArrayList<>();
            LoggedStripe.decode(records.key(), records.value())
                    .forEach((block, place) -> blocks.add(new PlacedBlock(layer, block, place, 0)));
            stripes.add(blocks);
        }
        return stripes;
    }

    /**
     * A move would store such a block twice. Layers share a place only at the same block number.
     * Among many layers, one block of each stripe names those to ask. Flattening shares whole
     * ranges, so that misses little, and a miss costs only space.
     */
    private void removeShared(Extent extent, List<List<PlacedBlock>> stripes)
            throws RocksDBException {
        Set<LoggedBlock> own = new HashSet<>();
        stripes.forEach(stripe -> stripe.forEach(each -> own.add(each.place())));
        Set<Long> layers = new TreeSet<>();
        if (!addLayersAt(extent.number(), layers)) {
            for (List<PlacedBlock> stripe : stripes) {
                addLayersOfRuns(stripe.get(0), layers);
            }
        }
        layers.remove(extent.layer());
        for (long layer : layers) {
            Extent other = new Extent(layer, extent.number());
            if (!own.isEmpty() && seek(other).isPresent()) {
                stripes(other).forEach(stripe -> stripe.forEach(each -> own.remove(each.place())));
            }
        }
        stripes.forEach(stripe -> stripe.removeIf(each -> !own.contains(each.place())));
    }

    /** Adds the layers that have an extent. Returns false if the group has too many to ask all. */
    private boolean addLayersAt(long number, Set<Long> layers) throws RocksDBException {
        Optional<Extent> found = seek(new Extent(0, number));
        for (int seeks = 1; found.isPresent() && seeks < MAX_LAYER_SEEKS; seeks++) {
            Extent other = found.get();
            if (other.number() == number) {
                layers.add(other.layer());
            }
            long layer = other.number() < number ? other.layer() : other.layer() + 1;
            found = seek(new Extent(layer, number));
        }
        return found.isEmpty();
    }

    /**
     * Adds the layer that wrote a block, and those that took over places in its segment. The table
     * of layers cannot tell: it forgets the parent of a flattened clone.
     */
    private void addLayersOfRuns(PlacedBlock block, Set<Long> layers) throws RocksDBException {
        long segment = block.place().segment();
        costBytes += 2 * Block.BYTES;
        runs.seekForPrev(ChunkKeys.loggedRun(segment, block.place().offset()));
        if (RecordScan.isAt(runs, ChunkKeys.LOGGED_RUN)) {
            addWriter(block, layers);
        }
        runs.status();
        // The records of shared stripes follow that of offset 0.
        byte[] first = ChunkKeys.loggedRun(segment, 0);
        byte[] end = ChunkKeys.loggedRun(segment, 1);
        runs.seek(first);
        if (runs.isValid() && ChunkKeys.compare(runs.key(), first) == 0) {
            addWriter(block, layers);
            runs.next();
        }
        while (runs.isValid() && ChunkKeys.compare(runs.key(), end) < 0) {
            long layer = LoggedRun.decode(runs.value()).get(0).layer();
            layers.add(layer);
            costBytes += Block.BYTES;
            runs.seek(ChunkKeys.sharedRun(segment, layer + 1, 0));
        }
        runs.status();
    }

    private void addWriter(PlacedBlock block, Set<Long> layers) {
        for (LoggedRun run : LoggedRun.decode(runs.value())) {
            if (run.firstBlock() <= block.block() && block.block() < run.endBlock()) {
                layers.add(run.layer());
            }
        }
    }

    private static List<List<PlacedBlock>> worthRewriting(List<List<PlacedBlock>> stripes) {
        List<List<PlacedBlock>> dense =
                stripes.stream().filter(each -> each.size() >= MIN_STRIPE_BLOCKS).toList();
        int blocks = dense.stream().mapToInt(List::size).sum();
        int saved = dense.stream().mapToInt(ScatterScan::extraReads).sum();
        return saved >= Math.max(MIN_SAVED_READS, blocks / MAX_BLOCKS_PER_SAVED_READ)
                ? dense
                : List.of();
    }

    /** How many disk reads a stripe takes beyond the first. */
    private static int extraReads(List<PlacedBlock> stripe) {
        List<LoggedBlock> places =
                stripe.stream().map(PlacedBlock::place).sorted(IN_DISK_ORDER).toList();
        int reads = 0;
        for (int i = 1; i < places.size(); i++) {
            LoggedBlock before = places.get(i - 1);
            long gapBytes = places.get(i).offset() - before.offset() - Block.BYTES;
            if (places.get(i).segment() != before.segment() || gapBytes > ReadBatch.MAX_GAP_BYTES) {
                reads++;
            }
        }
        return reads;
    }
}
