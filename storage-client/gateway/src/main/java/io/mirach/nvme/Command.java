package io.mirach.nvme;

import io.mirach.client.Requester;
import io.mirach.serving.Reservation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/** An entry of a submission queue, with the data that the host has sent for it. */
// Confined to its connection's event loop.
public final class Command extends Reservation {
    static final int FABRICS = 0x7f;

    private static final int LENGTH_AT = 32;
    private static final int DESCRIPTOR_AT = 39;
    private static final int INLINE_DESCRIPTOR = 0x01;
    private static final int TRANSPORT_DESCRIPTOR = 0x5a;

    final int opcode;
    final boolean fused;
    final int id;

    /** Of a Fabrics command, the lowest byte is its type. */
    final int namespace;

    /** Of the data in either direction, as its descriptor says. */
    final long lengthBytes;

    // The specification's command dwords.
    final int dword10;
    final int dword11;
    final int dword12;
    final int dword13;

    /** {@link Controller#requester} when it arrived on an I/O queue. */
    @Nullable Requester requester;

    private final int descriptor;
    private final long inlineOffsetBytes;
    private ByteBuf data = Unpooled.EMPTY_BUFFER;

    /** Borrows the 64 bytes at that index. */
    Command(ByteBuf entry, int index) {
        opcode = entry.getUnsignedByte(index);
        fused = (entry.getByte(index + 1) & 3) != 0;
        id = entry.getUnsignedShortLE(index + 2);
        namespace = entry.getIntLE(index + 4);
        inlineOffsetBytes = entry.getLongLE(index + 24);
        lengthBytes = entry.getUnsignedIntLE(index + LENGTH_AT);
        descriptor = entry.getUnsignedByte(index + DESCRIPTOR_AT);
        dword10 = entry.getIntLE(index + 40);
        dword11 = entry.getIntLE(index + 44);
        dword12 = entry.getIntLE(index + 48);
        dword13 = entry.getIntLE(index + 52);
    }

    /** How much data the entry at that index says is in its PDU. */
    static long inlineBytes(ByteBuf entry, int index) {
        return entry.getUnsignedByte(index + DESCRIPTOR_AT) == INLINE_DESCRIPTOR
                ? entry.getUnsignedIntLE(index + LENGTH_AT)
                : 0;
    }

    public int id() {
        return id;
    }

    boolean isCancelled() {
        return requester != null && requester.isCancelled();
    }

    boolean isFabrics(int type) {
        return opcode == FABRICS && (namespace & 0xff) == type;
    }

    void setData(ByteBuf received) {
        data = received;
    }

    /** Borrowed; empty if there is none. */
    ByteBuf data() {
        return data;
    }

    boolean hasData() {
        return data.isReadable();
    }

    /** The caller owns it; empty if there is none. */
    public ByteBuf takeData() {
        ByteBuf taken = data;
        data = Unpooled.EMPTY_BUFFER;
        return taken;
    }

    /** Whether the descriptor is that of data for the host, of that length. */
    Status expectsData(long bytes) {
        if (descriptor != TRANSPORT_DESCRIPTOR || hasData()) {
            return Status.INVALID_DESCRIPTOR;
        }
        return lengthBytes == bytes ? Status.SUCCESS : Status.INVALID_DATA_LENGTH;
    }

    /**
     * Whether it is that of data from the host, which is here in full or is yet to be asked for.
     */
    Status bringsData(long bytes) {
        if (descriptor != INLINE_DESCRIPTOR) {
            return expectsData(bytes);
        }
        return inlineOffsetBytes == 0 && lengthBytes == bytes && data.readableBytes() == bytes
                ? Status.SUCCESS
                : Status.INVALID_DATA_LENGTH;
    }
}
