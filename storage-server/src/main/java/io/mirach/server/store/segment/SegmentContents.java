package io.mirach.server.store.segment;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;

/** What the records of a store say of its segments. Thread-safe; blocks on the disk. */
final class SegmentContents {
    // Then their counts are passed on, so that they take little memory.
    private static final int SEGMENTS_AT_ONCE = 16 << 10;

    private record Stripe(long layer, long number) {}

    private final ColumnFamily family;
    private final LoggedStripes stripes;

    SegmentContents(ColumnFamily family, LoggedStripes stripes) {
        this.family = family;
        this.stripes = stripes;
    }

    /** The first segment from a number on in which blocks have lain. */
    OptionalLong firstFrom(long segment) {
        return family.call(
                "scan",
                (db, handle) -> {
                    try (Slice end = RecordScan.end();
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.loggedRun(segment, 0));
                        if (RecordScan.isAt(iterator, ChunkKeys.LOGGED_RUN)) {
                            return OptionalLong.of(LoggedRun.segment(iterator.key()));
                        }
                        iterator.status();
                        return OptionalLong.empty();
                    }
                });
    }

    /** The blocks that still lie in a segment. Their indexes are 0. */
    List<PlacedBlock> live(long segment) {
        List<PlacedBlock> live = new ArrayList<>();
        for (Stripe stripe : stripesOf(segment)) {
            LayerId layer = new LayerId(stripe.layer);
            LoggedStripe.decode(stripe.number, stripes.committed(stripe.layer, stripe.number))
                    .forEach(
                            (block, place) -> {
                                if (place.segment() == segment) {
                                    live.add(new PlacedBlock(layer, block, place, 0));
                                }
                            });
        }
        return live;
    }

    /** Those of which blocks have lain in a segment. */
    private Set<Stripe> stripesOf(long segment) {
        return family.call(
                "scan",
                (db, handle) -> {
                    Set<Stripe> found = new HashSet<>();
                    try (Slice end = new Slice(ChunkKeys.loggedRun(segment + 1, 0));
                            ReadOptions options = passingThrough(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.loggedRun(segment, 0));
                        for (; iterator.isValid(); iterator.next()) {
                            LoggedRun.decode(iterator.value()).forEach(run -> add(run, found));
                        }
                        iterator.status();
                    }
                    return found;
                });
    }

    private static void add(LoggedRun run, Set<Stripe> stripes) {
        long last = LoggedStripe.number(run.endBlock() - 1);
        for (long number = LoggedStripe.number(run.firstBlock()); number <= last; number++) {
            stripes.add(new Stripe(run.layer(), number));
        }
    }

    /** RocksDB's cache is for what clients need. */
    private static ReadOptions passingThrough(Slice end) {
        return new ReadOptions().setFillCache(false).setIterateUpperBound(end);
    }

    /**
     * Adds all blocks that a snapshot shows to the counts. Ends early when the store is closing.
     */
    void count(Snapshot snapshot, LiveBlocks into) {
        Map<Long, Integer> counts = new HashMap<>();
        family.call(
                "scan",
                (db, handle) -> {
                    try (Slice end = new Slice(ChunkKeys.first(ChunkKeys.LOGGED_RUN));
                            ReadOptions options = passingThrough(end).setSnapshot(snapshot);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.first(ChunkKeys.LOGGED_STRIPE));
                        for (; iterator.isValid() && !family.isClosing(); iterator.next()) {
                            LoggedStripe.forEachRun(
                                    iterator.value(),
                                    (segment, blocks) ->
                                            counts.merge(segment, blocks, Integer::sum));
                            if (counts.size() >= SEGMENTS_AT_ONCE) {
                                counts.forEach(into::add);
                                counts.clear();
                            }
                        }
                        iterator.status();
                    }
                    return null;
                });
        counts.forEach(into::add);
    }

    /** The segment is no more. */
    void forget(long segment) {
        family.writeAfter(
                (db, handle) -> {
                    WriteBatch batch = new WriteBatch();
                    batch.deleteRange(
                            handle,
                            ChunkKeys.loggedRun(segment, 0),
                            ChunkKeys.loggedRun(segment + 1, 0));
                    return batch;
                });
    }
}
