package io.mirach.server.store.copy;

import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ExtentRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.BitSet;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * What {@link CopySource} and {@link CopyReceiver} tell each other. A page is the data of its
 * blocks, a description, u32 bytes of data, and u32 CRC32C of request and description.
 *
 * <pre>
 * request                               description
 * u8 1, first extent, u32 max bytes     u16 blocks per extent of that layer or 0, each {@link Listed}, u8 more
 * u8 2, each {@link Asked}              for each: u64 last change, bitmap of the blocks brought, their u32 CRC32C
 * u8 3, u32 max bytes, key to go after  each: u8 length, key, u32 length, value; u8 more
 * </pre>
 */
final class CopyMessages {
    static final int EXTENTS = 1;
    static final int BLOCKS = 2;
    static final int TABLES = 3;

    static final int MAX_PAGE_BYTES = 1 << 20;
    static final int MAX_EXTENTS_ASKED = 64;
    static final int TRAILER_BYTES = 2 * Integer.BYTES;

    /** Zeroes with this checksum stand for a block that is damaged at the source. */
    static final int DAMAGED_CRC = ~Checksum.ZERO_BLOCK;

    private CopyMessages() {}

    /** Where the receiver stands. In its request, a {@link LastChange} may follow. */
    record Start(long since, ExtentKey cursor) {
        void encode(ByteBuf out) {
            cursor.encode(out.writeLong(since));
        }

        static Start decode(ByteBuf in) {
            return new Start(in.readLong(), ExtentKey.decode(in));
        }
    }

    /**
     * The source's answer to that.
     *
     * @param position no page of the round is older
     * @param isLast whether none is newer either
     * @param bytes of blocks that the round brings, about
     */
    record Opening(Start start, LogPosition position, boolean isLast, long bytes) {
        void encode(ByteBuf out) {
            start.encode(out);
            out.writeLong(position.term()).writeLong(position.index());
            out.writeBoolean(isLast).writeLong(bytes);
        }

        static Opening decode(ByteBuf in) {
            return new Opening(
                    Start.decode(in),
                    new LogPosition(in.readLong(), in.readLong()),
                    in.readBoolean(),
                    in.readLong());
        }
    }

    /** An extent of the source, and which of its values may have changed. */
    record Listed(ExtentKey key, ExtentRecord record, BitSet changed) {
        int size() {
            return record.present().size();
        }

        void encode(ByteBuf out) {
            new Asked(key, size(), changed).encode(out);
            int start = out.writeShort(0).writerIndex();
            record.encode(out);
            out.setShort(start - Short.BYTES, out.writerIndex() - start);
        }

        static Listed decode(ByteBuf in) {
            Asked changed = Asked.decode(in);
            ByteBuf record = in.readSlice(in.readUnsignedShort());
            return new Listed(
                    changed.key(), ExtentRecord.decode(record, changed.size()), changed.blocks());
        }
    }

    /** Some blocks of an extent of {@code size} blocks. */
    record Asked(ExtentKey key, int size, BitSet blocks) {
        void encode(ByteBuf out) {
            key.encode(out);
            Bitmap.of(blocks, size).encode(out.writeShort(size));
        }

        static Asked decode(ByteBuf in) {
            ExtentKey key = ExtentKey.decode(in);
            int size = in.readUnsignedShort();
            return new Asked(key, size, Bitmap.decode(in, size).toBitSet());
        }
    }

    /** A request or an opening, followed by its checksum. */
    static byte[] bytes(Consumer<ByteBuf> encoder) {
        ByteBuf out = Unpooled.buffer();
        encoder.accept(out);
        return ByteBufUtil.getBytes(out.writeInt(Checksum.of(out, 0, out.writerIndex())));
    }

    /** The reverse of {@link #bytes}. */
    static ByteBuf verified(byte[] message) {
        ByteBuf in = Unpooled.wrappedBuffer(message);
        int length = message.length - Integer.BYTES;
        if (length <= 0 || in.getInt(length) != Checksum.of(in, 0, length)) {
            throw damaged();
        }
        return in.writerIndex(length);
    }

    /** Completes a page that has its data. */
    static ByteBuf seal(ByteBuf page, byte[] request, ByteBuf description) {
        int dataBytes = page.readableBytes();
        int crc = checksum(request, description);
        return page.writeBytes(description).writeInt(dataBytes).writeInt(crc);
    }

    /** Views of the parts of a page. */
    record Page(ByteBuf data, ByteBuf description) {
        /** Borrows the page. Fails unless it answers this request. */
        static Page of(ByteBuf page, byte[] request) {
            ByteBuf in = page.slice();
            int length = in.readableBytes() - TRAILER_BYTES;
            int dataBytes = length < 0 ? -1 : in.getInt(length);
            if (dataBytes < 0 || dataBytes > length) {
                throw damaged();
            }
            Page parts = new Page(in.readSlice(dataBytes), in.readSlice(length - dataBytes));
            if (in.getInt(length + Integer.BYTES) != checksum(request, parts.description())) {
                throw damaged();
            }
            return parts;
        }
    }

    private static int checksum(byte[] request, ByteBuf description) {
        CRC32C crc = new CRC32C();
        crc.update(request, 0, request.length - Integer.BYTES);
        crc.update(description.nioBuffer());
        return (int) crc.getValue();
    }

    static StoreException damaged() {
        return new StoreException("a part of a copy was damaged on its way here");
    }
}
