package io.mirach.server.store.format;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The keys of a placement group's column family, all numbers big-endian.
 *
 * <pre>
 * u64 layer, u64 block number          a block; layers are greater than zero
 * u64 0, u8 type, fields of the type   the store's own records
 *   1                                  applied position
 *   2  u64 volume                      {@link VolumeRecord}
 *   3  u64 layer                       {@link LayerRecord}
 *   4  u64 volume, u64 snapshot        {@link SnapshotRecord}
 *   5  u64 volume                      {@link AdmissionRecord}
 *   6  u64 volume, u64 epoch, u8 slot  {@link WriteWindow}
 *   7  u64 layer, u64 extent           {@link ExtentRecord}
 *   121                                {@code CopyRecord}; this replica's own, not replicated
 *   122 u64 offset                     {@code ChangeJournal}; this replica's own, not replicated
 *   123 u64 layer, u64 stripe          {@link LoggedStripe}; this replica's own, not replicated
 *   124 u64 segment, u32 offset        blocks that lie in the Raft log: u64 layer, u64 first block,
 *                                      u32 blocks; this replica's own, not replicated
 *   124 u64 segment, u32 0, u64 layer, the same of a stripe that took places over from another
 *       u64 stripe                     layer
 *   125                                by builds between releases, see {@code ChunkStores.chunkStore}
 *   126                                left by a backfill below level 4; ignored
 *   127 u64 layer                      a hint of older releases to free space; ignored
 * </pre>
 */
public final class ChunkKeys {
    public static final byte POSITION = 1;
    public static final byte VOLUME = 2;
    public static final byte LAYER = 3;
    public static final byte SNAPSHOT = 4;
    public static final byte ADMISSION = 5;
    public static final byte WINDOW = 6;
    public static final byte EXTENT = 7;
    public static final byte COPY = 121;
    public static final byte JOURNAL = 122;
    public static final byte LOGGED_STRIPE = 123;
    public static final byte LOGGED_RUN = 124;
    public static final byte OLD_LOGGED_RUN = 125;
    public static final byte IMPORT = 126;
    public static final byte RECLAIM = 127;

    public static final int BLOCK_KEY_BYTES = 16;
    public static final int LOGGED_STRIPE_KEY_BYTES = 25;
    public static final int RECORD_PREFIX_BYTES = 9;

    private ChunkKeys() {}

    /** Writes a block's key at the start of {@code key}, and makes it all that is readable. */
    public static ByteBuffer block(ByteBuffer key, long layer, long block) {
        return key.clear().putLong(layer).putLong(block).flip();
    }

    public static byte[] block(long layer, long block) {
        return ByteBuffer.allocate(BLOCK_KEY_BYTES).putLong(layer).putLong(block).array();
    }

    /** Whether it is the key of a block, and not of a record. */
    public static boolean isBlock(byte[] key) {
        return key.length == BLOCK_KEY_BYTES && ByteBuffer.wrap(key).getLong() != 0;
    }

    public static long layerOf(byte[] blockKey) {
        return ByteBuffer.wrap(blockKey).getLong();
    }

    public static long blockOf(byte[] blockKey) {
        return ByteBuffer.wrap(blockKey).getLong(Long.BYTES);
    }

    public static byte[] position() {
        return record(POSITION, 0).array();
    }

    public static byte[] volume(VolumeId volume) {
        return record(VOLUME, 8).putLong(volume.value()).array();
    }

    public static byte[] layer(LayerId layer) {
        return record(LAYER, 8).putLong(layer.value()).array();
    }

    public static byte[] snapshot(VolumeId volume, long snapshotId) {
        return record(SNAPSHOT, 16).putLong(volume.value()).putLong(snapshotId).array();
    }

    public static byte[] admission(VolumeId volume) {
        return record(ADMISSION, 8).putLong(volume.value()).array();
    }

    public static byte[] window(VolumeId volume, Epoch epoch, Slot slot) {
        return record(WINDOW, 17)
                .putLong(volume.value())
                .putLong(epoch.value())
                .put((byte) slot.index())
                .array();
    }

    /** Before all windows of a volume from that epoch on. */
    public static byte[] windowsFrom(long volume, long epoch) {
        return record(WINDOW, 16).putLong(volume).putLong(epoch).array();
    }

    public static byte[] extent(long layer, long extent) {
        return record(EXTENT, 16).putLong(layer).putLong(extent).array();
    }

    public static byte[] loggedStripe(long layer, long number) {
        return record(LOGGED_STRIPE, 16).putLong(layer).putLong(number).array();
    }

    public static byte[] loggedRun(long segment, long offset) {
        return record(LOGGED_RUN, 12).putLong(segment).putInt((int) offset).array();
    }

    public static byte[] sharedRun(long segment, long layer, long stripe) {
        return record(LOGGED_RUN, 28)
                .putLong(segment)
                .putInt(0)
                .putLong(layer)
                .putLong(stripe)
                .array();
    }

    public static byte[] copying() {
        return record(COPY, 0).array();
    }

    public static byte[] journal(long offset) {
        return record(JOURNAL, 8).putLong(offset).array();
    }

    /** Before all records of a type. */
    public static byte[] first(byte type) {
        return record(type, 0).array();
    }

    /**
     * Behind all records, and before all blocks: where whoever looks for records must end. An
     * iterator also reads the value behind the last one, and that may be damaged.
     */
    public static byte[] endOfRecords() {
        return ByteBuffer.allocate(Long.BYTES).putLong(1).array();
    }

    public static boolean isRecord(byte[] key, byte type) {
        if (key.length < RECORD_PREFIX_BYTES || key[RECORD_PREFIX_BYTES - 1] != type) {
            return false;
        }
        return ByteBuffer.wrap(key).getLong() == 0;
    }

    /** Whether it is a record of the tables, or of an extent: what all replicas have alike. */
    public static boolean isReplicatedRecord(byte[] key) {
        if (key.length < RECORD_PREFIX_BYTES || ByteBuffer.wrap(key).getLong() != 0) {
            return false;
        }
        byte type = key[RECORD_PREFIX_BYTES - 1];
        return type >= VOLUME && type <= EXTENT;
    }

    /** The order of keys in a column family. */
    public static int compare(byte[] key, byte[] other) {
        return Arrays.compareUnsigned(key, other);
    }

    /** The fields behind a record key's type. */
    public static ByteBuffer fields(byte[] recordKey) {
        return ByteBuffer.wrap(
                recordKey, RECORD_PREFIX_BYTES, recordKey.length - RECORD_PREFIX_BYTES);
    }

    private static ByteBuffer record(byte type, int fieldBytes) {
        return ByteBuffer.allocate(RECORD_PREFIX_BYTES + fieldBytes).putLong(0).put(type);
    }
}
