package io.mirach.backup.format;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.transfer.Runs;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.stream.IntStream;

/** The list of a part's ranges, ascending and disjoint. Kept as it is stored, which is compact. */
public final class Ranges {
    static final int MAX_COUNT = 4096;

    private static final int COUNT_AT = 8;
    private static final int KIND_AT = 12;
    private static final int ENTRY_BYTES = 13;

    private final ByteBuffer entries;

    Ranges() {
        entries = ByteBuffer.allocate(MAX_COUNT * ENTRY_BYTES).limit(0);
    }

    Ranges(byte[] stored) {
        entries = ByteBuffer.wrap(stored);
    }

    public int count() {
        return entries.limit() / ENTRY_BYTES;
    }

    public BlockRange get(int index) {
        return new BlockRange(first(index), blocks(index));
    }

    /** Otherwise it is zeroes. */
    public boolean isData(int index) {
        return kind(index) == 1;
    }

    public Runs runs() {
        Iterator<BlockRange> all = IntStream.range(0, count()).mapToObj(this::get).iterator();
        return () -> all.hasNext() ? all.next() : null;
    }

    public long dataBytes() {
        return IntStream.range(0, count()).filter(this::isData).mapToLong(this::blocks).sum()
                * Block.BYTES;
    }

    private long first(int index) {
        return entries.getLong(index * ENTRY_BYTES);
    }

    private int blocks(int index) {
        return entries.getInt(index * ENTRY_BYTES + COUNT_AT);
    }

    private byte kind(int index) {
        return entries.get(index * ENTRY_BYTES + KIND_AT);
    }

    /** False if the list is full. */
    boolean add(long firstBlock, int blockCount, boolean data) {
        int last = count() - 1;
        if (last >= 0 && isData(last) == data && first(last) + blocks(last) == firstBlock) {
            entries.putInt(last * ENTRY_BYTES + COUNT_AT, Math.addExact(blocks(last), blockCount));
            return true;
        }
        if (count() == MAX_COUNT) {
            return false;
        }
        int at = entries.limit();
        entries.limit(at + ENTRY_BYTES)
                .putLong(at, firstBlock)
                .putInt(at + COUNT_AT, blockCount)
                .put(at + KIND_AT, (byte) (data ? 1 : 0));
        return true;
    }

    ByteBuffer stored() {
        return entries.duplicate();
    }

    boolean isSoundWithin(BlockRange region) {
        long end = region.firstBlock();
        for (int i = 0; i < count(); i++) {
            if (first(i) < end
                    || blocks(i) <= 0
                    || first(i) > region.endBlock() - blocks(i)
                    || (kind(i) & ~1) != 0) {
                return false;
            }
            end = first(i) + blocks(i);
        }
        return count() > 0 && count() <= MAX_COUNT && entries.limit() % ENTRY_BYTES == 0;
    }
}
