package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.ChunkKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What the newest entries of a group wrote, and RocksDB does not have yet: blocks of heads, with
 * their extent records and windows. Whatever is not here is current in RocksDB. Thread-safe; never
 * waits for a disk.
 */
public final class RecentWrites {
    // The golden ratio: it spreads neighbours evenly.
    private static final long SPREAD = 0x9E37_79B9_7F4A_7C15L;

    /** A key of {@link ChunkKeys} and its value. Neither array is ever changed. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Put(byte[] key, byte[] value) {}

    /** At least eight bytes. */
    @SuppressWarnings("ArrayRecordComponent") // Compared by content.
    private record Key(byte[] bytes) implements Comparable<Key> {
        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && Arrays.equals(bytes, key.bytes);
        }

        @Override
        public int hashCode() {
            ByteBuffer words = ByteBuffer.wrap(bytes);
            long hash = 0;
            for (int at = bytes.length - Long.BYTES; at >= 0; at -= Long.BYTES) {
                hash = (hash + words.getLong(at)) * SPREAD;
            }
            return Long.hashCode(hash);
        }

        @Override
        public int compareTo(Key other) {
            return ChunkKeys.compare(bytes, other.bytes);
        }
    }

    // Under this.
    private final Map<Key, Put> puts = new HashMap<>();
    // Changes before RocksDB can get a newer entry: by a drain, or directly behind one. Under this.
    private long generation;
    private volatile long bytes; // Written under this.

    /** Adds the changes of one entry; readers see all of them or none. Later ones of a key win. */
    public synchronized void add(List<Put> entry) {
        long sum = bytes;
        for (Put put : entry) {
            Put replaced = puts.put(new Key(put.key), put);
            sum += put.value.length - (replaced == null ? 0 : replaced.value.length);
        }
        bytes = sum;
    }

    /** Of all values. */
    public long bytes() {
        return bytes;
    }

    public boolean isEmpty() {
        return bytes == 0;
    }

    /** All of them for RocksDB, in the order of their keys. None is added until it is written. */
    public List<Put> beginDrain() {
        List<Put> all;
        synchronized (this) {
            generation++;
            all = new ArrayList<>(puts.values());
        }
        all.sort((one, other) -> ChunkKeys.compare(one.key, other.key));
        return all;
    }

    /** RocksDB has all of them now. It gets nothing newer before this is called. */
    public synchronized void clear() {
        generation++;
        puts.clear();
        bytes = 0;
    }

    /** Whether RocksDB has no newer entry than those that a run shows. */
    synchronized boolean isCurrent(RecentRun run) {
        return run.generation() == generation;
    }

    /** Null if it is not here. */
    synchronized byte[] value(byte[] key) {
        Put put = puts.get(new Key(key));
        return put == null ? null : put.value;
    }

    /** The values of a run of blocks at one moment, with gaps; null if none of them is here. */
    RecentRun run(LayerId layer, long firstBlock, int blockCount) {
        if (isEmpty()) {
            return null;
        }
        byte[][] values = null;
        synchronized (this) {
            for (int i = 0; i < blockCount; i++) {
                byte[] value = value(ChunkKeys.block(layer.value(), firstBlock + i));
                if (value != null) {
                    values = values == null ? new byte[blockCount][] : values;
                    values[i] = value;
                }
            }
            return values == null ? null : new RecentRun(layer, firstBlock, values, generation);
        }
    }
}
