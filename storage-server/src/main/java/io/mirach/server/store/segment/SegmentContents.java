package io.mirach.server.store.segment;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/** What the records of a store say of its segments. Thread-safe; blocks on the disk. */
final class SegmentContents {
    private static final int STRIPES_AT_ONCE = 256;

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

    /** Visits the blocks that still lie in some segments, by layer and block. */
    void live(Collection<Long> segments, Consumer<PlacedBlock> visitor) {
        SegmentTally wanted = new SegmentTally();
        segments.forEach(segment -> wanted.add(segment, 1));
        List<StripeKey> all = stripesOf(segments);
        for (int from = 0; from < all.size(); from += STRIPES_AT_ONCE) {
            List<StripeKey> keys = all.subList(from, Math.min(all.size(), from + STRIPES_AT_ONCE));
            List<byte[]> records = stripes.committed(keys);
            for (int i = 0; i < keys.size(); i++) {
                keys.get(i).forEachIn(records.get(i), wanted::has, visitor);
            }
        }
    }

    /** Those of which blocks have lain in the segments, ascending. */
    List<StripeKey> stripesOf(Collection<Long> segments) {
        List<StripeKey> found = new ArrayList<>();
        for (long segment : segments) {
            RecordScan.range(
                    family,
                    ChunkKeys.loggedRun(segment, 0),
                    ChunkKeys.loggedRun(segment + 1, 0),
                    at -> LoggedRun.decode(at.value()).forEach(run -> add(run, found)));
        }
        return found.stream().sorted().distinct().toList();
    }

    private static void add(LoggedRun run, List<StripeKey> stripes) {
        long last = LoggedStripe.number(run.endBlock() - 1);
        for (long number = LoggedStripe.number(run.firstBlock()); number <= last; number++) {
            stripes.add(new StripeKey(run.layer(), number));
        }
    }

    /** The segments are no more. */
    void forget(List<Long> segments) {
        family.writeAfter(
                (db, handle) -> {
                    WriteBatch batch = new WriteBatch();
                    for (long segment : segments) {
                        batch.deleteRange(
                                handle,
                                ChunkKeys.loggedRun(segment, 0),
                                ChunkKeys.loggedRun(segment + 1, 0));
                    }
                    return batch;
                });
    }
}
