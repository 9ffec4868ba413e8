package io.mirach.server.store.segment;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedRun;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The blocks that the batch under way lays into segments, as the records by which {@link
 * SegmentContents} finds them again. A record for each small write would be most of what RocksDB
 * compacts. Confined to who holds the batch.
 */
public final class NewRuns {
    private record Runs(LoggedBlock first, List<LoggedRun> all) {}

    private final List<Runs> records = new ArrayList<>();
    private @Nullable LoggedBlock lastPlace;

    /**
     * @param place no block has had it before, since it may become a record's key
     */
    public void add(long layer, long block, LoggedBlock place) {
        LoggedBlock before = lastPlace;
        lastPlace = place;
        if (before != null && before.segment() == place.segment()) {
            List<LoggedRun> runs = records.get(records.size() - 1).all;
            LoggedRun last = runs.get(runs.size() - 1);
            if (last.layer() == layer
                    && last.endBlock() == block
                    && before.isFollowedBy(place, 1)) {
                runs.set(
                        runs.size() - 1,
                        new LoggedRun(layer, last.firstBlock(), last.blockCount() + 1));
                return;
            }
            if (runs.size() < LoggedRun.MAX_PER_RECORD) {
                runs.add(new LoggedRun(layer, block, 1));
                return;
            }
        }
        records.add(new Runs(place, new ArrayList<>(List.of(new LoggedRun(layer, block, 1)))));
    }

    public void addTo(WriteBatch batch, ColumnFamilyHandle handle) throws RocksDBException {
        for (Runs each : records) {
            byte[] key = ChunkKeys.loggedRun(each.first.segment(), each.first.offset());
            batch.put(handle, key, LoggedRun.encode(each.all));
        }
    }

    /** Ends a batch. */
    public void end() {
        records.clear();
        lastPlace = null;
    }
}
