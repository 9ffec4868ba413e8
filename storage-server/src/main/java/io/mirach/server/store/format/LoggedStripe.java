package io.mirach.server.store.format;

import io.mirach.model.Block;
import java.nio.ByteBuffer;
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
    private final LoggedBlock[] places = new LoggedBlock[BLOCKS];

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
            long offset = Integer.toUnsignedLong(in.getInt());
            for (int i = 0; i < count; i++) {
                stripe.places[from + i] =
                        new LoggedBlock(in.getInt(), segment, offset + (long) i * Block.BYTES);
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
        ByteBuffer out = ByteBuffer.allocate(MAX_BYTES);
        for (int from = 0; from < BLOCKS; ) {
            LoggedBlock place = places[from];
            int count = 1;
            if (place != null) {
                while (from + count < BLOCKS && place.isFollowedBy(places[from + count], count)) {
                    count++;
                }
                out.put((byte) from).put((byte) count);
                out.putLong(place.segment()).putInt((int) place.offset());
                for (int i = 0; i < count; i++) {
                    out.putInt(places[from + i].crc());
                }
            }
            from += count;
        }
        byte[] encoded = new byte[out.flip().remaining()];
        out.get(encoded);
        return encoded;
    }

    /** Where a block of this stripe lies in the log; null if it does not. */
    public LoggedBlock place(long block) {
        return places[(int) (block - first)];
    }

    /**
     * @param place null if the block does not lie in the log any more
     */
    public void setPlace(long block, LoggedBlock place) {
        places[(int) (block - first)] = place;
    }

    /** Visits the blocks that lie in the log, ascending. */
    public void forEach(BiConsumer<Long, LoggedBlock> visitor) {
        for (int i = 0; i < BLOCKS; i++) {
            if (places[i] != null) {
                visitor.accept(first + i, places[i]);
            }
        }
    }
}
