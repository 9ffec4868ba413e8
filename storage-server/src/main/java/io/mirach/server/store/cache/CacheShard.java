package io.mirach.server.store.cache;

import io.mirach.model.Block;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;

/**
 * A hash table of blocks that takes no heap. When it is full, a hand goes round its cells and takes
 * the first that was not read since the last round (CLOCK). Thread-safe.
 *
 * <pre>
 * per cell: i32 first cell of a bucket
 * per cell: u64 owner, u64 block, i32 next cell of its bucket or of the free ones, u32 CRC32C,
 *           u8 read again
 * per cell: 4096 bytes of data
 * </pre>
 */
final class CacheShard {
    private static final int OWNER = 0;
    private static final int BLOCK = 8;
    private static final int NEXT = 16;
    private static final int CRC = 20;
    private static final int READ_AGAIN = 24;
    private static final int HEADER_BYTES = 32;
    private static final int NONE = -1;
    // Bounds the time under the lock when all blocks are in demand.
    private static final int MAX_SPARED = 64;

    /** What one block takes. */
    static final int CELL_BYTES = Integer.BYTES + HEADER_BYTES + Block.BYTES;

    private final int cells;
    // All below under this. Null before the first block, and once it is closed.
    private ByteBuffer memory;
    private int touchedCells;
    private int firstFree = NONE;
    private int hand;
    private boolean closed;

    CacheShard(int cells) {
        this.cells = cells;
    }

    /** The upper half chooses a shard, the lower one a bucket. */
    static long hash(long owner, long block) {
        long spread = 0x9E37_79B9_7F4A_7C15L; // 2^64 divided by the golden ratio
        long hash = (owner * spread + block) * spread;
        return hash ^ (hash >>> Integer.SIZE);
    }

    private int bucket(long owner, long block) {
        return Math.floorMod((int) hash(owner, block), cells) * Integer.BYTES;
    }

    private int header(int cell) {
        return cells * Integer.BYTES + cell * HEADER_BYTES;
    }

    private ByteBuffer data(int cell) {
        return memory.slice(header(cells) + cell * Block.BYTES, Block.BYTES);
    }

    /** Where the number of a block's cell stands; NONE stands there if the block has none. */
    private int link(long owner, long block) {
        int link = bucket(owner, block);
        while (memory.getInt(link) != NONE) {
            int header = header(memory.getInt(link));
            if (memory.getLong(header + OWNER) == owner
                    && memory.getLong(header + BLOCK) == block) {
                break;
            }
            link = header + NEXT;
        }
        return link;
    }

    /**
     * Copies a block, unverified, to be the k-th of {@code into} and of {@code crcs}.
     *
     * @return false if it is not here
     */
    synchronized boolean get(long owner, long block, ByteBuf into, int[] crcs, int k) {
        int cell = memory == null ? NONE : memory.getInt(link(owner, block));
        if (cell == NONE) {
            return false;
        }
        memory.put(header(cell) + READ_AGAIN, (byte) 1);
        crcs[k] = memory.getInt(header(cell) + CRC);
        into.setBytes(k * Block.BYTES, data(cell));
        return true;
    }

    /**
     * Keeps a copy of 4096 bytes of {@code from}.
     *
     * @param isCurrent asked under the lock, so that no {@link #remove} comes in between
     */
    synchronized void put(
            long owner, long block, int crc, ByteBuf from, int index, BooleanSupplier isCurrent) {
        if (closed || !isCurrent.getAsBoolean()) {
            return;
        }
        if (memory == null) {
            memory = NativeMemory.allocate(cells * CELL_BYTES);
            for (int i = 0; i < cells; i++) {
                memory.putInt(i * Integer.BYTES, NONE);
            }
        }
        remove(owner, block);
        int cell = takeCell();
        int header = header(cell);
        int bucket = bucket(owner, block);
        from.getBytes(index, data(cell));
        memory.putLong(header + OWNER, owner)
                .putLong(header + BLOCK, block)
                .putInt(header + CRC, crc)
                .put(header + READ_AGAIN, (byte) 0)
                .putInt(header + NEXT, memory.getInt(bucket))
                .putInt(bucket, cell);
    }

    private int takeCell() {
        if (firstFree == NONE && touchedCells < cells) {
            return touchedCells++;
        }
        for (int spared = 0; firstFree == NONE; spared++) {
            int header = header(hand);
            hand = (hand + 1) % cells;
            if (memory.get(header + READ_AGAIN) == 0 || spared >= MAX_SPARED) {
                remove(memory.getLong(header + OWNER), memory.getLong(header + BLOCK));
            }
            memory.put(header + READ_AGAIN, (byte) 0);
        }
        int cell = firstFree;
        firstFree = memory.getInt(header(cell) + NEXT);
        return cell;
    }

    synchronized void remove(long owner, long block) {
        if (memory == null) {
            return;
        }
        int link = link(owner, block);
        int cell = memory.getInt(link);
        if (cell != NONE) {
            int next = header(cell) + NEXT;
            memory.putInt(link, memory.getInt(next)).putInt(next, firstFree);
            firstFree = cell;
        }
    }

    synchronized long usedBytes() {
        return (long) touchedCells * CELL_BYTES;
    }

    synchronized void close() {
        closed = true;
        if (memory != null) {
            NativeMemory.free(memory);
            memory = null;
        }
    }
}
