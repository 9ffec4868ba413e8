package io.mirach.server.store;

import io.mirach.raft.LogPosition;
import io.mirach.server.store.cache.CachedBlocks;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.read.CachedExtents;
import io.mirach.server.store.read.RecentWrites;
import io.mirach.server.store.read.RecentWrites.Put;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.segment.LoggedStripes;
import java.nio.ByteBuffer;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Commits entries of small writes to {@link RecentWrites}, and gives RocksDB many of them at once.
 * It then takes the keys in order, and each record only once. RocksDB always has whole entries and
 * their position, and the log has the rest. Confined to who holds the batch.
 */
final class DeferredWrites {
    private final ColumnFamily family;
    private final ColumnFamilyHandle handle;
    private final GroupPosition position;
    private final LoggedStripes stripes;
    private final CachedBlocks cached;
    private final CachedExtents extents;
    private final RecentWrites recent;
    private final ChangeJournal journal;
    private final ByteBuffer key = ByteBuffer.allocateDirect(64);
    // Holds a block, and any extent record or window.
    private final ByteBuffer value = ByteBuffer.allocateDirect(BlockValue.BYTES);

    DeferredWrites(
            ColumnFamily family,
            ColumnFamilyHandle handle,
            GroupPosition position,
            LoggedStripes stripes,
            CachedBlocks cached,
            CachedExtents extents,
            RecentWrites recent,
            ChangeJournal journal) {
        this.family = family;
        this.handle = handle;
        this.position = position;
        this.stripes = stripes;
        this.cached = cached;
        this.extents = extents;
        this.recent = recent;
        this.journal = journal;
    }

    /** Applies an entry, whole or not at all. */
    void commit(List<Put> entry, LogPosition newPosition) {
        family.requireWritable("write");
        long bytes = 0;
        for (Put put : entry) {
            if (ChunkKeys.isBlock(put.key())) {
                // What cannot be read must stop this entry, and not a later checkpoint.
                stripes.prepare(ChunkKeys.layerOf(put.key()), ChunkKeys.blockOf(put.key()));
            }
            bytes += put.key().length + put.value().length;
        }
        position.commit(() -> recent.add(entry), newPosition, bytes);
        journal.commit(newPosition.index());
    }

    boolean isEmpty() {
        return recent.isEmpty();
    }

    /**
     * Gives RocksDB all that is committed.
     *
     * @param batch borrowed; empty before and after, unless nothing is deferred
     */
    void drain(WriteBatch batch) {
        if (isEmpty()) {
            return;
        }
        try {
            batch.put(handle, ChunkKeys.position(), GroupPosition.encode(position.applied()));
            addTo(batch, recent.beginDrain());
            stripes.addTo(batch, handle);
            journal.addTo(batch, handle);
            family.write(batch);
            journal.written();
            stripes.committed();
            recent.clear();
        } catch (RocksDBException e) {
            throw new StoreException("cannot build a batch", e);
        } finally {
            batch.clear();
            stripes.end();
            cached.end();
        }
    }

    /** Adds changes to a batch. What they replace loses its place in the log and in the caches. */
    void addTo(WriteBatch batch, List<Put> puts) throws RocksDBException {
        for (Put put : puts) {
            if (ChunkKeys.isBlock(put.key())) {
                long layer = ChunkKeys.layerOf(put.key());
                long block = ChunkKeys.blockOf(put.key());
                stripes.setPlace(layer, block, null);
                cached.changing(layer, block);
            } else if (ChunkKeys.isRecord(put.key(), ChunkKeys.EXTENT)) {
                ByteBuffer fields = ChunkKeys.fields(put.key());
                long layer = fields.getLong();
                extents.changing(layer, fields.getLong());
            }
            batch.put(
                    handle,
                    key.clear().put(put.key()).flip(),
                    value.clear().put(put.value()).flip());
        }
    }
}
