package io.mirach.bench.nvme;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Writes a host's PDUs to a channel, without a flush and without a copy of data. The layouts are
 * those of Linux's include/linux/nvme-tcp.h.
 *
 * @param digests of both headers and data
 */
public record HostPdus(Channel channel, boolean digests) {
    static final int IC_BYTES = 128;
    static final int HEADER_BYTES = 24;
    static final int HEADER_DIGEST = 1;
    static final int DATA_DIGEST = 2;
    static final int LAST = 4;

    private static final int COMMAND_BYTES = 72;
    private static final int USES_SGL = 1 << 6;
    private static final int INLINE_SGL = 0x01;
    private static final int TRANSPORT_SGL = 0x5a;

    /** ICReq. */
    public void initialize() {
        ByteBuf out = channel.alloc().ioBuffer(IC_BYTES).writeZero(IC_BYTES);
        out.setByte(2, IC_BYTES).setIntLE(4, IC_BYTES).setByte(11, digestFlags());
        channel.write(out);
    }

    /**
     * @param inline to send its data along, which the request then has no more
     */
    public void command(Request request, boolean inline) {
        ByteBuf out = header(0x04, 0, COMMAND_BYTES, inline ? request.lengthBytes : 0);
        out.writeByte(request.opcode)
                .writeByte(USES_SGL)
                .writeShortLE(request.id)
                .writeIntLE(request.namespace)
                .writeZero(24)
                .writeIntLE(request.lengthBytes)
                .writeMedium(0)
                .writeByte(inline ? INLINE_SGL : TRANSPORT_SGL)
                .writeLongLE(request.dwords10)
                .writeIntLE(request.dword12)
                .writeZero(12);
        send(out);
        if (inline) {
            request.movedBytes = request.lengthBytes;
            send(request.takeData());
        }
    }

    /** H2CData: the request's next bytes. */
    public void data(Request request, int tag, int lengthBytes, boolean last) {
        ByteBuf out = header(0x06, last ? LAST : 0, HEADER_BYTES, lengthBytes);
        out.writeShortLE(request.id)
                .writeShortLE(tag)
                .writeIntLE(request.movedBytes)
                .writeIntLE(lengthBytes)
                .writeInt(0);
        send(out);
        request.movedBytes += lengthBytes;
        send(request.data.readRetainedSlice(lengthBytes));
    }

    private ByteBuf header(int type, int flags, int headerBytes, int dataBytes) {
        int end = headerBytes + digestBytes();
        return channel.alloc()
                .ioBuffer(end)
                .writeByte(type)
                .writeByte(flags | (dataBytes > 0 ? digestFlags() : digestFlags() & HEADER_DIGEST))
                .writeByte(headerBytes)
                .writeByte(dataBytes > 0 ? end : 0)
                .writeIntLE(dataBytes > 0 ? end + dataBytes + digestBytes() : end);
    }

    /** A header or data, and its digest. */
    private void send(ByteBuf part) {
        int digest = digests ? digest(part, part.readerIndex(), part.readableBytes()) : 0;
        channel.write(part);
        if (digests) {
            channel.write(channel.alloc().ioBuffer(Integer.BYTES).writeIntLE(digest));
        }
    }

    int digestFlags() {
        return digests ? HEADER_DIGEST | DATA_DIGEST : 0;
    }

    int digestBytes() {
        return digests ? Integer.BYTES : 0;
    }

    /** Borrows the bytes. */
    static int digest(ByteBuf bytes, int index, int lengthBytes) {
        CRC32C crc = new CRC32C();
        for (ByteBuffer part : bytes.nioBuffers(index, lengthBytes)) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }
}
