package io.mirach.server.store.read;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.LoggedStripes;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.zip.CRC32C;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads single blocks for whoever writes a part of them. Confined to who holds the batch: it reads
 * into buffers of its own.
 */
public final class PatchReader implements AutoCloseable {
    private static final int UNREADABLE = -2;

    private final ColumnFamily family;
    private final LoggedStripes stripes;
    private final KeptSegments segments;
    private final ReadOptions options = new ReadOptions();
    private final ByteBuffer key = ByteBuffer.allocateDirect(ChunkKeys.BLOCK_KEY_BYTES);
    private final ByteBuffer value = ByteBuffer.allocateDirect(BlockValue.BYTES);

    public PatchReader(ColumnFamily family, LoggedStripes stripes, KeptSegments segments) {
        this.family = family;
        this.stripes = stripes;
        this.segments = segments;
    }

    /**
     * Reads one block of one layer, in whatever state it is, to patch it. Uncommitted places are
     * seen, uncommitted values are not.
     *
     * @param into borrowed; gets 4096 bytes from its index 0 on, unless the block is lost
     */
    public StoredBlock read(LayerId layer, long block, ByteBuf into) {
        LoggedBlock place = stripes.place(layer.value(), block);
        if (place != null) {
            return readLogged(place, into);
        }
        ChunkKeys.block(key, layer.value(), block);
        value.clear();
        int size = family.call("get", this::readValue);
        if (size == UNREADABLE) {
            return StoredBlock.DAMAGED;
        }
        if (size != BlockValue.BYTES) {
            return StoredBlock.LOST;
        }
        value.position(0).limit(size);
        byte format = value.get();
        int crc = value.getInt();
        into.setBytes(0, value);
        CRC32C actual = new CRC32C();
        actual.update(value.position(BlockValue.HEADER_BYTES));
        return format == BlockValue.BLOCK && crc == (int) actual.getValue()
                ? StoredBlock.INTACT
                : StoredBlock.DAMAGED;
    }

    /** The same for a block that lies in the log. */
    public StoredBlock readLogged(LoggedBlock place, ByteBuf into) {
        try {
            return segments.read(place, 1, into, 0)
                            && Checksum.of(into, 0, Block.BYTES) == place.crc()
                    ? StoredBlock.INTACT
                    : StoredBlock.DAMAGED;
        } catch (NoSuchFileException e) {
            return StoredBlock.DAMAGED;
        }
    }

    private int readValue(RocksDB db, ColumnFamilyHandle handle) throws RocksDBException {
        try {
            return db.get(handle, options, key, value);
        } catch (RocksDBException e) {
            if (StoreException.isUnreadable(e)) {
                // Of one block: the entry is applied, and marks it.
                return UNREADABLE;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        options.close();
    }
}
