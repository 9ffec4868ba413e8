package io.mirach.server.store.cache;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.format.LoggedBlock;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One store's blocks in the {@link ReadCache}. Each is kept with its place in a segment, and found
 * only by who names that place. What lies there never changes, so no write has to take anything
 * out, and no reader can add anything that is outdated. Buffers are borrowed. Thread-safe.
 */
public final class CachedBlocks {
    // A backup of many snapshots must not fill the heap.
    private static final int MAX_LAYERS = 8192;

    private final ReadCache cache;
    // By layer. Blocks whose owner is not here are never found again, and so give way to others.
    private final Map<Long, Long> owners = new ConcurrentHashMap<>();

    public CachedBlocks(ReadCache cache) {
        this.cache = cache;
    }

    /**
     * Copies a block to an index of {@code into}.
     *
     * @return false unless it is here and intact; the buffer may be changed nevertheless
     */
    public boolean get(long layer, long block, LoggedBlock place, ByteBuf into, int index) {
        Long owner = owners.get(layer);
        return owner != null
                && cache.shard(owner, block).get(owner, block, place, into, index)
                && Checksum.of(into, index, Block.BYTES) == place.crc();
    }

    /** Keeps a block that was read: 4096 bytes of {@code data} from an index. */
    public void offer(long layer, long block, LoggedBlock place, ByteBuf data, int index) {
        if (!cache.isOn()) {
            return;
        }
        if (owners.size() > MAX_LAYERS) {
            clear();
        }
        long owner = owners.computeIfAbsent(layer, key -> cache.newOwner());
        cache.shard(owner, block).put(owner, block, place, data, index);
    }

    /** A block was written. It is kept only if what it replaces was: followers keep none. */
    public void written(long layer, long block, LoggedBlock place, ByteBuf data, int index) {
        Long owner = owners.get(layer);
        if (owner != null) {
            cache.shard(owner, block).replace(owner, block, place, data, index);
        }
    }

    /** A block lies elsewhere, with the same content. */
    public void moved(long layer, long block, LoggedBlock from, LoggedBlock to) {
        Long owner = owners.get(layer);
        if (owner != null) {
            cache.shard(owner, block).move(owner, block, from, to);
        }
    }

    /** Forgets all: the numbers of segments may be used again. */
    public void clear() {
        owners.clear();
    }
}
