package io.mirach.nbd;

import io.netty.buffer.ByteBuf;

/** How a client and the server frame requests and replies, as agreed in the handshake. */
enum HeaderStyle {
    /** A reply is a status, with the data behind it. */
    SIMPLE(28, 0),
    /** A reply with a payload comes in chunks. */
    STRUCTURED(28, 20),
    /** Lengths have 64 bits, and every reply comes in chunks. */
    EXTENDED(32, 32);

    private final int requestBytes;
    private final int chunkHeaderBytes;

    HeaderStyle(int requestBytes, int chunkHeaderBytes) {
        this.requestBytes = requestBytes;
        this.chunkHeaderBytes = chunkHeaderBytes;
    }

    /** A request without its payload. */
    int requestBytes() {
        return requestBytes;
    }

    int chunkHeaderBytes() {
        return chunkHeaderBytes;
    }

    boolean hasChunks() {
        return this != SIMPLE;
    }

    int requestMagic() {
        return this == EXTENDED ? NbdProtocol.EXTENDED_REQUEST_MAGIC : NbdProtocol.REQUEST_MAGIC;
    }

    /** Reads what follows the magic of a request. */
    Request readRequest(ByteBuf in) {
        int flags = in.readUnsignedShort();
        int type = in.readUnsignedShort();
        long cookie = in.readLong();
        long offsetBytes = in.readLong();
        long lengthBytes = this == EXTENDED ? in.readLong() : in.readUnsignedInt();
        return new Request(cookie, type, flags, offsetBytes, lengthBytes, hasPayload(type, flags));
    }

    /** A write always has one: QEMU omits the flag that announces it. */
    private boolean hasPayload(int type, int flags) {
        return type == NbdProtocol.CMD_WRITE
                || (this == EXTENDED && (flags & NbdProtocol.CMD_FLAG_PAYLOAD_LEN) != 0);
    }

    /** Writes the header of one chunk of a reply. */
    ByteBuf writeChunkHeader(
            ByteBuf out, Request request, boolean last, int chunkType, int payloadBytes) {
        out.writeInt(
                        this == EXTENDED
                                ? NbdProtocol.EXTENDED_REPLY_MAGIC
                                : NbdProtocol.STRUCTURED_REPLY_MAGIC)
                .writeShort(last ? NbdProtocol.REPLY_FLAG_DONE : 0)
                .writeShort(chunkType)
                .writeLong(request.cookie);
        return this == EXTENDED
                ? out.writeLong(request.offsetBytes).writeLong(payloadBytes)
                : out.writeInt(payloadBytes);
    }

    /** Corrects the length in a header, once the payload behind it has been written. */
    void setPayloadBytes(ByteBuf out, int headerIndex) {
        int payloadBytes = out.writerIndex() - headerIndex - chunkHeaderBytes;
        // Big-endian: the low half of a longer field comes last, too.
        out.setInt(headerIndex + chunkHeaderBytes - 4, payloadBytes);
    }

    /** The magic with which any request can be answered. */
    int replyMagic() {
        return switch (this) {
            case SIMPLE -> NbdProtocol.SIMPLE_REPLY_MAGIC;
            case STRUCTURED -> NbdProtocol.STRUCTURED_REPLY_MAGIC;
            case EXTENDED -> NbdProtocol.EXTENDED_REPLY_MAGIC;
        };
    }
}
