package io.mirach.server.metadata;

import io.mirach.raft.LogPosition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Map;

/**
 * The meta group's whole state on its way to a replica that the log cannot help: its records as
 * they are stored.
 *
 * <pre>
 * u8  format (1)
 * u32 number of records
 * per record: u32 length of the key, key (UTF-8), u32 length of the value, value
 * </pre>
 *
 * @param position the entry that it is as of
 */
public record MetaStateCopy(LogPosition position, MetaState state) {
    private static final int FORMAT = 1;
    private static final int MAX_FIELD_BYTES = 16 << 20;

    /** Writes a copy piece by piece. Confined to one thread at a time. */
    public static final class Encoder {
        private final Iterator<Map.Entry<String, byte[]>> records;
        private final ByteBuf pending = Unpooled.buffer();

        public Encoder(MetaStateCopy copy) {
            records = MetaRecords.all(copy.state());
            pending.writeByte(FORMAT).writeInt(MetaRecords.count(copy.state()));
        }

        public boolean hasNext() {
            return pending.isReadable() || records.hasNext();
        }

        public byte[] next(int maxBytes) {
            while (pending.readableBytes() < maxBytes && records.hasNext()) {
                Map.Entry<String, byte[]> record = records.next();
                byte[] key = record.getKey().getBytes(StandardCharsets.UTF_8);
                pending.writeInt(key.length)
                        .writeBytes(key)
                        .writeInt(record.getValue().length)
                        .writeBytes(record.getValue());
            }
            byte[] piece = new byte[Math.min(maxBytes, pending.readableBytes())];
            pending.readBytes(piece).discardReadBytes();
            return piece;
        }
    }

    /**
     * Reads a copy piece by piece. Fails with IllegalStateException if it is none, or one that this
     * build cannot read. Confined to one thread.
     */
    public static final class Decoder {
        private final MetaRecords.Loader loader = new MetaRecords.Loader();
        private final ByteBuf pending = Unpooled.buffer();
        private boolean begun;
        private int recordsLeft;

        /** Borrows the piece. */
        public void add(ByteBuf piece) {
            pending.writeBytes(piece, piece.readerIndex(), piece.readableBytes());
            if (!begun && pending.isReadable(1 + Integer.BYTES)) {
                int format = pending.readUnsignedByte();
                if (format != FORMAT) {
                    throw new IllegalStateException(
                            "a copy of the cluster map of format "
                                    + format
                                    + "; this build reads "
                                    + FORMAT);
                }
                recordsLeft = pending.readInt();
                begun = true;
            }
            for (;
                    recordsLeft > 0
                            && endOfField(endOfField(pending.readerIndex()))
                                    <= pending.writerIndex();
                    recordsLeft--) {
                loader.add(new String(field(), StandardCharsets.UTF_8), field());
            }
            if (begun && recordsLeft <= 0 && pending.isReadable()) {
                throw new IllegalStateException("a copy of the cluster map has more than it says");
            }
            pending.discardReadBytes();
        }

        /** Beyond what has come, unless the field has come whole. */
        private int endOfField(int index) {
            long lengthBytes =
                    index + Integer.BYTES <= pending.writerIndex()
                            ? pending.getUnsignedInt(index)
                            : 0;
            if (lengthBytes > MAX_FIELD_BYTES) {
                throw new IllegalStateException(
                        "a copy of the cluster map has a record of " + lengthBytes + " bytes");
            }
            return index + Integer.BYTES + (int) lengthBytes;
        }

        private byte[] field() {
            byte[] bytes = new byte[pending.readInt()];
            pending.readBytes(bytes);
            return bytes;
        }

        /** After the last piece. */
        public MetaStateCopy end(LogPosition position) {
            if (!begun || recordsLeft != 0) {
                throw new IllegalStateException("a copy of the cluster map is cut short");
            }
            return new MetaStateCopy(position, loader.state());
        }
    }
}
