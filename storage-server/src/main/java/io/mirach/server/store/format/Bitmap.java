package io.mirach.server.store.format;

import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;

/**
 * A fixed number of bits with one canonical encoding: equal bitmaps give equal bytes.
 *
 * <pre>
 * u8 form
 *   0 no bit is set
 *   1 all are
 *   2 u64 words, big-endian; bit 0 is the lowest of the first word
 *   3 varint n, then n runs of set bits: varint clear bits before it, varint its length - 1
 * </pre>
 *
 * The shortest form is taken, of two equally short ones the lower. Not thread-safe.
 */
public final class Bitmap {
    private static final int FORM_NONE = 0;
    private static final int FORM_ALL = 1;
    private static final int FORM_WORDS = 2;
    private static final int FORM_RUNS = 3;

    private final int size;
    private BitSet bits;

    /** All bits clear. */
    public Bitmap(int size) {
        if (size <= 0) {
            throw new IllegalArgumentException("bitmap of " + size + " bits");
        }
        this.size = size;
        this.bits = new BitSet(size);
    }

    /** Of a copy of {@code bits}, which are all below {@code size}. */
    public static Bitmap of(BitSet bits, int size) {
        Objects.checkFromToIndex(0, bits.length(), size);
        Bitmap bitmap = new Bitmap(size);
        bitmap.bits.or(bits);
        return bitmap;
    }

    /** A copy of the bits. */
    public BitSet toBitSet() {
        return bits.get(0, size);
    }

    /** How many bits there are, set or not. */
    public int size() {
        return size;
    }

    public boolean get(int bit) {
        return bits.get(bit);
    }

    void set(int bit) {
        bits.set(Objects.checkIndex(bit, size));
    }

    void clear(int bit) {
        bits.clear(bit);
    }

    /** Sets the bits from {@code from} to {@code end}, exclusive. */
    void setRange(int from, int end) {
        Objects.checkFromToIndex(from, end, size);
        bits.set(from, end);
    }

    /** Clears the bits from {@code from} to {@code end}, exclusive. */
    void clear(int from, int end) {
        bits.clear(from, end);
    }

    /** Moves every bit down; the lowest ones are lost. */
    void shiftDown(long count) {
        if (count > 0) {
            bits = bits.get((int) Math.min(count, size), size);
        }
    }

    public boolean isEmpty() {
        return bits.isEmpty();
    }

    public int cardinality() {
        return bits.cardinality();
    }

    /** The first set bit at or after {@code from}, or the size if there is none. */
    public int nextSet(int from) {
        int bit = bits.nextSetBit(from);
        return bit < 0 ? size : bit;
    }

    /** The first clear bit at or after {@code from}, or the size if there is none. */
    public int nextClear(int from) {
        return Math.min(size, bits.nextClearBit(from));
    }

    /** Sets the bits that are set in {@code other} and clear in {@code except}. All of one size. */
    public void addAllExcept(Bitmap other, Bitmap except) {
        BitSet added = (BitSet) other.bits.clone();
        added.andNot(except.bits);
        bits.or(added);
    }

    /** Sets the bits that are set in {@code other}, of the same size. */
    public void addAll(Bitmap other) {
        bits.or(other.bits);
    }

    public void encode(ByteBuf out) {
        int first = nextSet(0);
        if (first == size) {
            out.writeByte(FORM_NONE);
        } else if (first == 0 && nextClear(0) == size) {
            out.writeByte(FORM_ALL);
        } else {
            int start = out.writerIndex();
            int words = words(size);
            if (!encodeRuns(out, words * Long.BYTES)) {
                out.writerIndex(start).writeByte(FORM_WORDS);
                for (long word : Arrays.copyOf(bits.toLongArray(), words)) {
                    out.writeLong(word);
                }
            }
        }
    }

    /** Whether the runs take less than {@code limitBytes}; if not, they are not written whole. */
    private boolean encodeRuns(ByteBuf out, int limitBytes) {
        int count = 0;
        for (int bit = nextSet(0); bit < size; bit = nextSet(nextClear(bit))) {
            count++;
        }
        // Each run takes at least two bytes.
        if (count * 2 >= limitBytes) {
            return false;
        }
        out.writeByte(FORM_RUNS);
        int start = out.writerIndex();
        Varint.write(out, count);
        int end = 0;
        for (int bit = nextSet(0); bit < size; bit = nextSet(end)) {
            Varint.write(out, bit - end);
            end = nextClear(bit);
            Varint.write(out, end - bit - 1);
        }
        return out.writerIndex() - start < limitBytes;
    }

    /** Reads a bitmap; StoreException if the bytes are none. */
    public static Bitmap decode(ByteBuf in, int size) {
        Bitmap bitmap = new Bitmap(size);
        int form = in.readUnsignedByte();
        switch (form) {
            case FORM_NONE -> {}
            case FORM_ALL -> bitmap.setRange(0, size);
            case FORM_WORDS -> {
                long[] words = new long[words(size)];
                for (int i = 0; i < words.length; i++) {
                    words[i] = in.readLong();
                }
                bitmap.bits = BitSet.valueOf(words);
                if (bitmap.bits.length() > size) {
                    throw new StoreException("bitmap with bits beyond its " + size);
                }
            }
            case FORM_RUNS -> bitmap.decodeRuns(in);
            default -> throw new StoreException("bitmap of form " + form);
        }
        return bitmap;
    }

    private void decodeRuns(ByteBuf in) {
        long count = Varint.read(in);
        long end = 0;
        for (long i = 0; i < count; i++) {
            long from = end + Varint.read(in);
            end = from + Varint.read(in) + 1;
            if (from < 0 || end <= from || end > size) {
                throw new StoreException("bitmap of " + size + " bits with a run to " + end);
            }
            setRange((int) from, (int) end);
        }
    }

    private static int words(int size) {
        return (size + Long.SIZE - 1) / Long.SIZE;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bitmap bitmap && size == bitmap.size && bits.equals(bitmap.bits);
    }

    @Override
    public int hashCode() {
        return bits.hashCode();
    }

    @Override
    public String toString() {
        return cardinality() + " of " + size + " bits";
    }
}
