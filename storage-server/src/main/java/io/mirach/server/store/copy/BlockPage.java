package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.copy.CopyMessages.Asked;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.LoggedStripes;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.segment.PlacedRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.rocksdb.ByteBufferGetStatus;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Reads and verifies the blocks of one page: of each extent, those in segments by one batch, and
 * the values in RocksDB by one call.
 */
final class BlockPage {
    // Index and bitmap of an extent of the default size.
    private static final int DESCRIPTION_BYTES = 140;

    private final RocksDB db;
    private final ColumnFamilyHandle handle;
    private final ReadOptions options;
    private final KeptSegments segments;
    private final Consumer<DamagedBlockException> damaged;

    /**
     * @param options with a snapshot that keeps its segments
     */
    BlockPage(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions options,
            KeptSegments segments,
            Consumer<DamagedBlockException> damaged) {
        this.damaged = damaged;
        this.db = db;
        this.handle = handle;
        this.options = options;
        this.segments = segments;
    }

    /**
     * @param in the part of the request that names the blocks
     */
    ByteBuf read(byte[] request, ByteBuf in, ByteBufAllocator allocator) throws RocksDBException {
        List<Asked> extents = new ArrayList<>();
        while (in.isReadable() && extents.size() < CopyMessages.MAX_EXTENTS_ASKED) {
            extents.add(Asked.decode(in));
        }
        int blocks = extents.stream().mapToInt(asked -> asked.blocks().cardinality()).sum();
        if (in.isReadable() || blocks > CopyMessages.MAX_PAGE_BYTES / Block.BYTES) {
            throw new StoreException("more is asked for than a page holds");
        }
        ByteBuf description =
                Unpooled.buffer(blocks * Integer.BYTES + extents.size() * DESCRIPTION_BYTES);
        ByteBuf page =
                allocator.directBuffer(
                        blocks * Block.BYTES + description.capacity() + CopyMessages.TRAILER_BYTES);
        try {
            for (Asked asked : extents) {
                add(asked, page, description);
            }
            return CopyMessages.seal(page, request, description);
        } catch (RocksDBException | RuntimeException e) {
            page.release();
            throw e;
        }
    }

    private void add(Asked asked, ByteBuf page, ByteBuf description) throws RocksDBException {
        byte[] found = db.get(handle, options, asked.key().recordKey());
        ExtentRecord record =
                found == null
                        ? ExtentRecord.empty(asked.size())
                        : ExtentRecord.decode(Unpooled.wrappedBuffer(found), asked.size());
        BitSet brought = record.present().toBitSet();
        brought.and(asked.blocks());
        Bitmap.of(brought, asked.size()).encode(description.writeLong(record.lastChangedIndex()));

        LayerId layer = new LayerId(asked.key().layer());
        long first = asked.key().extent() * asked.size();
        long[] blocks = brought.stream().mapToLong(bit -> first + bit).toArray();
        LoggedBlock[] places = places(layer, blocks);
        int[] crcs = new int[blocks.length];
        readPlaced(layer, blocks, places, page, crcs);
        readValues(layer, blocks, places, page, crcs);
        for (int crc : crcs) {
            description.writeInt(crc);
        }
        page.writerIndex(indexOf(page, blocks.length));
    }

    private void markDamaged(DamagedBlockException found, ByteBuf page, int[] crcs, int k) {
        damaged.accept(found);
        page.setZero(indexOf(page, k), Block.BYTES);
        crcs[k] = CopyMessages.DAMAGED_CRC;
    }

    private static int indexOf(ByteBuf page, int k) {
        return page.writerIndex() + k * Block.BYTES;
    }

    /** Null for the blocks that lie in no segment. */
    private LoggedBlock[] places(LayerId layer, long[] blocks) throws RocksDBException {
        LoggedBlock[] places = new LoggedBlock[blocks.length];
        for (int k = 0; k < blocks.length; ) {
            long number = LoggedStripe.number(blocks[k]);
            LoggedStripe stripe = LoggedStripes.read(db, handle, options, layer.value(), number);
            for (; k < blocks.length && LoggedStripe.number(blocks[k]) == number; k++) {
                places[k] = stripe.place(blocks[k]);
            }
        }
        return places;
    }

    private void readPlaced(
            LayerId layer, long[] blocks, LoggedBlock[] places, ByteBuf page, int[] crcs) {
        List<PlacedBlock> placed = new ArrayList<>();
        for (int k = 0; k < blocks.length; k++) {
            if (places[k] != null) {
                placed.add(new PlacedBlock(layer, blocks[k], places[k], indexOf(page, k)));
                crcs[k] = places[k].crc();
            }
        }
        PlacedRead.now(
                segments,
                placed,
                page,
                (each, e) -> markDamaged(e, page, crcs, Arrays.binarySearch(blocks, each.block())));
    }

    private void readValues(
            LayerId layer, long[] blocks, LoggedBlock[] places, ByteBuf page, int[] crcs)
            throws RocksDBException {
        int[] wanted = IntStream.range(0, blocks.length).filter(k -> places[k] == null).toArray();
        if (wanted.length == 0) {
            return;
        }
        int stride = BlockValue.BYTES + ChunkKeys.BLOCK_KEY_BYTES;
        ByteBuf parts = page.alloc().directBuffer(wanted.length * stride);
        try {
            List<ByteBuffer> keys = new ArrayList<>();
            List<ByteBuffer> values = new ArrayList<>();
            for (int i = 0; i < wanted.length; i++) {
                values.add(parts.nioBuffer(i * stride, BlockValue.BYTES));
                ByteBuffer key =
                        parts.nioBuffer(i * stride + BlockValue.BYTES, ChunkKeys.BLOCK_KEY_BYTES);
                keys.add(ChunkKeys.block(key, layer.value(), blocks[wanted[i]]));
            }
            List<ByteBufferGetStatus> got =
                    db.multiGetByteBuffers(options, List.of(handle), keys, values);
            for (int i = 0; i < wanted.length; i++) {
                int k = wanted[i];
                crcs[k] = parts.getInt(i * stride + 1);
                if (!isFound(got.get(i))
                        || parts.getByte(i * stride) != BlockValue.BLOCK
                        || Checksum.of(parts, i * stride + BlockValue.HEADER_BYTES, Block.BYTES)
                                != crcs[k]) {
                    markDamaged(
                            new DamagedBlockException(layer, blocks[k], "is not intact"),
                            page,
                            crcs,
                            k);
                    continue;
                }
                // A copy, since a value has a header before its data.
                page.setBytes(
                        indexOf(page, k), parts, i * stride + BlockValue.HEADER_BYTES, Block.BYTES);
            }
        } finally {
            parts.release();
        }
    }

    private static boolean isFound(ByteBufferGetStatus got) throws RocksDBException {
        Status.Code code = got.status.getCode();
        if (code == Status.Code.Ok) {
            return got.requiredSize == BlockValue.BYTES;
        }
        if (code == Status.Code.NotFound
                || StoreException.isUnreadable(code, got.status.getState())) {
            return false;
        }
        throw new RocksDBException(got.status);
    }
}
