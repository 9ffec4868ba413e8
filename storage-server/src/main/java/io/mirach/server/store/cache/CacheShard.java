package io.mirach.server.store.cache;

import io.mirach.model.Block;
import io.mirach.server.store.format.LoggedBlock;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;

/**
 * A hash table of blocks that takes no heap. When it is full, a hand goes round its cells and takes
 * the first that was not read since the last round (CLOCK). Thread-safe.
 *
 * <pre>
 * per cell: i32 first cell of a bucket
 * per cell: u64 owner, u64 block, u64 segment, u32 offset, i32 next cell of its bucket,
 *           u8 read again
 * per cell: 4096 bytes of data
 * </pre>
 */
final class CacheShard {
    private static final int OWNER = 0;
    private static final int BLOCK = 8;
    private static final int SEGMENT = 16;
    private static final int OFFSET = 24;
    private static final int NEXT = 28;
    private static final int READ_AGAIN = 32;
    private static final int HEADER_BYTES = 40;
    private static final int NONE = -1;
    // Bounds the time under the lock when all blocks are in demand.
    private static final int MAX_SPARED = 64;

    /** What one block takes. */
    static final int CELL_BYTES = Integer.BYTES + HEADER_BYTES + Block.BYTES;

    // All below under this.
    private int cells;
    // Null before the first block, and once it is closed.
    private ByteBuffer memory;
    private int touchedCells;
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

    private int cell(long owner, long block) {
        return memory == null ? NONE : memory.getInt(link(owner, block));
    }

    private boolean isAt(int cell, LoggedBlock place) {
        return cell != NONE
                && memory.getLong(header(cell) + SEGMENT) == place.segment()
                && memory.getInt(header(cell) + OFFSET) == (int) place.offset();
    }

    private void setPlace(int cell, LoggedBlock place) {
        memory.putLong(header(cell) + SEGMENT, place.segment())
                .putInt(header(cell) + OFFSET, (int) place.offset());
    }

    /**
     * Copies a block, unverified, to an index of {@code into}.
     *
     * @return false if it is not here, or is that of another place
     */
    synchronized boolean get(long owner, long block, LoggedBlock place, ByteBuf into, int index) {
        int cell = cell(owner, block);
        if (!isAt(cell, place)) {
            return false;
        }
        memory.put(header(cell) + READ_AGAIN, (byte) 1);
        into.setBytes(index, data(cell));
        return true;
    }

    /** Keeps a copy of 4096 bytes of {@code from}. */
    synchronized void put(long owner, long block, LoggedBlock place, ByteBuf from, int index) {
        if (closed) {
            return;
        }
        if (memory == null) {
            memory = NativeMemory.allocate(cells * CELL_BYTES);
            for (int i = 0; i < cells; i++) {
                memory.putInt(i * Integer.BYTES, NONE);
            }
        }
        int cell = cell(owner, block);
        if (cell == NONE) {
            cell = takeCell();
            int bucket = bucket(owner, block);
            memory.putLong(header(cell) + OWNER, owner)
                    .putLong(header(cell) + BLOCK, block)
                    .put(header(cell) + READ_AGAIN, (byte) 0)
                    .putInt(header(cell) + NEXT, memory.getInt(bucket))
                    .putInt(bucket, cell);
        }
        from.getBytes(index, data(cell));
        setPlace(cell, place);
    }

    /** The same if the block is here already, of any place. */
    synchronized void replace(long owner, long block, LoggedBlock place, ByteBuf from, int index) {
        if (cell(owner, block) != NONE) {
            put(owner, block, place, from, index);
        }
    }

    synchronized void move(long owner, long block, LoggedBlock from, LoggedBlock to) {
        int cell = cell(owner, block);
        if (isAt(cell, from)) {
            setPlace(cell, to);
        }
    }

    private int takeCell() {
        if (touchedCells < cells) {
            return touchedCells++;
        }
        for (int spared = 0; ; spared++) {
            int cell = hand;
            int header = header(cell);
            hand = (hand + 1) % cells;
            if (memory.get(header + READ_AGAIN) == 0 || spared >= MAX_SPARED) {
                int link = link(memory.getLong(header + OWNER), memory.getLong(header + BLOCK));
                memory.putInt(link, memory.getInt(header + NEXT));
                return cell;
            }
            memory.put(header + READ_AGAIN, (byte) 0);
        }
    }

    synchronized long usedBytes() {
        return (long) touchedCells * CELL_BYTES;
    }

    /** Forgets all blocks. */
    synchronized void resize(int newCells) {
        free();
        cells = newCells;
        touchedCells = 0;
        hand = 0;
    }

    synchronized void close() {
        closed = true;
        free();
    }

    private void free() {
        if (memory != null) {
            NativeMemory.free(memory);
            memory = null;
        }
    }
}
