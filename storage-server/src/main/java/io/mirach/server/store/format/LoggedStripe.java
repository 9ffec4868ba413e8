package io.mirach.server.store.format;

import io.mirach.model.Block;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;

/**
 * Which blocks of a <i>stripe</i>, 32 blocks of a layer in a row, lie in the Raft log, and where:
 * one record instead of a value for each. A block has either a place here or a value of its own,
 * never both.
 *
 * <pre>
 * per run of blocks that lie one behind the other in a segment, ascending:
 *   u8  first block in the stripe
 *   u8  blocks
 *   u64 segment
 *   u32 offset of the first block's data
 *   u32 CRC32C of each block's data
 * </pre>
 *
 * Not thread-safe.
 */
public final class LoggedStripe {
    public static final int BLOCKS = 32;
    private static final int RUN_BYTES = 1 + 1 + Long.BYTES + Integer.BYTES;

    /** Of the longest record. */
    public static final int MAX_BYTES = BLOCKS * (RUN_BYTES + Integer.BYTES);

    private final long first;
    // Numbers and no objects: a small write decodes and encodes a whole stripe on every replica.
    private final long[] segments = new long[BLOCKS];
    private final int[] offsets = new int[BLOCKS];
    private final int[] crcs = new int[BLOCKS];
    // A bit for each block that has a place.
    private int placed;

    /**
     * None of the blocks lies in the log.
     *
     * @param number see {@link #number}
     */
    public LoggedStripe(long number) {
        this.first = number * BLOCKS;
    }

    /** Which stripe of its layer a block is in. */
    public static long number(long block) {
        return block / BLOCKS;
    }

    public static LoggedStripe decode(byte[] key, byte[] value) {
        ByteBuffer fields = ChunkKeys.fields(key);
        fields.getLong();
        return decode(fields.getLong(), ByteBuffer.wrap(value));
    }

    public static LoggedStripe decode(long number, byte[] record) {
        return decode(number, ByteBuffer.wrap(record));
    }

    public static LoggedStripe decode(long number, ByteBuffer in) {
        LoggedStripe stripe = new LoggedStripe(number);
        while (in.hasRemaining()) {
            int from = in.get();
            int count = in.get();
            long segment = in.getLong();
            int offset = in.getInt();
            for (int i = 0; i < count; i++) {
                stripe.set(from + i, in.getInt(), segment, offset + i * Block.BYTES);
            }
        }
        return stripe;
    }

    /** Where a block lies by the record of its stripe; null if it does not lie in the log. */
    public static LoggedBlock place(byte[] record, long block) {
        ByteBuffer in = ByteBuffer.wrap(record);
        int wanted = (int) (block % BLOCKS);
        for (int at = 0; at < record.length; at += RUN_BYTES + record[at + 1] * Integer.BYTES) {
            int inRun = wanted - record[at];
            if (inRun >= 0 && inRun < record[at + 1]) {
                return placeInRun(in, at, inRun);
            }
        }
        return null;
    }

    /** Whether a block of a stripe's record lies in one of certain segments. */
    public static boolean hasAnyIn(byte[] record, LongPredicate segments) {
        ByteBuffer in = ByteBuffer.wrap(record);
        for (int at = 0; at < record.length; at += RUN_BYTES + record[at + 1] * Integer.BYTES) {
            if (segments.test(in.getLong(at + 2))) {
                return true;
            }
        }
        return false;
    }

    /** Visits those blocks of a stripe's record that lie in certain segments, ascending. */
    public static void forEachIn(
            long number,
            byte[] record,
            LongPredicate segments,
            BiConsumer<Long, LoggedBlock> visitor) {
        ByteBuffer in = ByteBuffer.wrap(record);
        for (int at = 0; at < record.length; at += RUN_BYTES + record[at + 1] * Integer.BYTES) {
            if (segments.test(in.getLong(at + 2))) {
                for (int i = 0; i < record[at + 1]; i++) {
                    visitor.accept(number * BLOCKS + record[at] + i, placeInRun(in, at, i));
                }
            }
        }
    }

    private static LoggedBlock placeInRun(ByteBuffer record, int run, int index) {
        return new LoggedBlock(
                record.getInt(run + RUN_BYTES + index * Integer.BYTES),
                record.getLong(run + 2),
                Integer.toUnsignedLong(record.getInt(run + 2 + Long.BYTES))
                        + (long) index * Block.BYTES);
    }

    /** Blocks that lie one behind the other in a segment. */
    public interface RunVisitor {
        void run(long segment, int blocks);
    }

    public static void forEachRun(byte[] record, RunVisitor visitor) {
        ByteBuffer in = ByteBuffer.wrap(record);
        for (int at = 0; at < record.length; at += RUN_BYTES + record[at + 1] * Integer.BYTES) {
            visitor.run(in.getLong(at + 2), record[at + 1]);
        }
    }

    /** Empty if no block lies in the log: then there is no record either. */
    public byte[] encode() {
        int runs = 0;
        for (int i = 0; i < BLOCKS; i++) {
            runs += has(i) && !continuesRun(i) ? 1 : 0;
        }
        ByteBuffer out =
                ByteBuffer.allocate(runs * RUN_BYTES + Integer.bitCount(placed) * Integer.BYTES);
        for (int from = 0, end; from < BLOCKS; from = end) {
            end = from + 1;
            if (has(from)) {
                while (end < BLOCKS && continuesRun(end)) {
                    end++;
                }
                out.put((byte) from).put((byte) (end - from));
                out.putLong(segments[from]).putInt(offsets[from]);
                for (int i = from; i < end; i++) {
                    out.putInt(crcs[i]);
                }
            }
        }
        return out.array();
    }

    private boolean has(int i) {
        return (placed >>> i & 1) != 0;
    }

    private boolean continuesRun(int i) {
        return i > 0
                && has(i)
                && has(i - 1)
                && segments[i] == segments[i - 1]
                && offsets[i] == offsets[i - 1] + Block.BYTES;
    }

    private void set(int i, int crc, long segment, int offset) {
        crcs[i] = crc;
        segments[i] = segment;
        offsets[i] = offset;
        placed |= 1 << i;
    }

    /** Where a block of this stripe lies in the log; null if it does not. */
    public LoggedBlock place(long block) {
        int i = Objects.checkIndex((int) (block - first), BLOCKS);
        return has(i)
                ? new LoggedBlock(crcs[i], segments[i], Integer.toUnsignedLong(offsets[i]))
                : null;
    }

    /**
     * @param place null if the block does not lie in the log any more
     */
    public void setPlace(long block, LoggedBlock place) {
        int i = Objects.checkIndex((int) (block - first), BLOCKS);
        if (place == null) {
            placed &= ~(1 << i);
        } else {
            set(i, place.crc(), place.segment(), (int) place.offset());
        }
    }

    /** Visits the blocks that lie in the log, ascending. */
    public void forEach(BiConsumer<Long, LoggedBlock> visitor) {
        for (int i = 0; i < BLOCKS; i++) {
            if (has(i)) {
                visitor.accept(first + i, place(first + i));
            }
        }
    }
}
