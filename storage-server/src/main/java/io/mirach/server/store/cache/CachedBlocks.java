package io.mirach.server.store.cache;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One store's blocks in the {@link ReadCache}, by layer and number, as RocksDB has them now.
 *
 * <p>A block leaves before a commit changes it. A reader takes a {@link #token} before it looks at
 * anything. It finds and adds blocks only while no block of the store has changed since. So all
 * that it finds is of one moment, and a slow reader adds nothing that is outdated.
 *
 * <p>Any thread reads; only who holds the batch tells of changes.
 */
public final class CachedBlocks {
    // A backup of many snapshots must not fill the heap.
    private static final int MAX_LAYERS = 8192;

    private final ReadCache cache;
    // By layer. Blocks whose owner is not here are never found again, and so give way to others.
    private final Map<Long, Long> owners = new ConcurrentHashMap<>();
    // Odd while a batch changes blocks.
    private final AtomicLong version = new AtomicLong();

    public CachedBlocks(ReadCache cache) {
        this.cache = cache;
    }

    public long token() {
        return version.get();
    }

    /** Whether nothing has changed since a token was taken, and no change is under way. */
    public boolean holds(long token) {
        return token % 2 == 0 && version.get() == token;
    }

    /**
     * Copies a block to be the k-th of {@code into}, which is borrowed, and of {@code crcs}.
     *
     * @return false unless it is here and intact; both may be changed nevertheless
     */
    public boolean get(long layer, long block, ByteBuf into, int[] crcs, int k, long token) {
        Long owner = owners.get(layer);
        return owner != null
                && cache.shard(owner, block).get(owner, block, into, crcs, k)
                && holds(token)
                && Checksum.of(into, k * Block.BYTES, Block.BYTES) == crcs[k];
    }

    /** Keeps a verified block: 4096 bytes of {@code data}, which is borrowed, from an index. */
    public void offer(long layer, long block, int crc, ByteBuf data, int index, long token) {
        if (!cache.isOn() || !holds(token)) {
            return;
        }
        if (owners.size() > MAX_LAYERS) {
            owners.clear();
        }
        long owner = owners.computeIfAbsent(layer, key -> cache.newOwner());
        cache.shard(owner, block).put(owner, block, crc, data, index, () -> holds(token));
    }

    /** The batch under way changes a block. */
    public void changing(long layer, long block) {
        begin();
        Long owner = owners.get(layer);
        if (owner != null) {
            cache.shard(owner, block).remove(owner, block);
        }
    }

    /** The batch under way deletes a layer. */
    public void deleting(long layer) {
        begin();
        owners.remove(layer);
    }

    /** The batch under way changes what readers see: no token holds until its end. */
    public void begin() {
        if (version.get() % 2 == 0) {
            version.incrementAndGet();
        }
    }

    /** The batch is committed, or given up. */
    public void end() {
        if (version.get() % 2 != 0) {
            version.incrementAndGet();
        }
    }
}
