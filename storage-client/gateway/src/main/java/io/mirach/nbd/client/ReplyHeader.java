package io.mirach.nbd.client;

import io.mirach.nbd.NbdProtocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * What stands before a reply's data: of a simple reply, or of one chunk of a structured one. One
 * object reads them all, one after the other. Not thread-safe.
 */
public final class ReplyHeader {
    private static final int SIMPLE_BYTES = 16;
    private static final int STRUCTURED_BYTES = 20;

    // What has arrived of a header that is not complete.
    private final ByteBuf begun = Unpooled.buffer(STRUCTURED_BYTES, STRUCTURED_BYTES);
    private boolean structured;
    private int errno;
    private boolean last;
    private int chunkType;
    private long cookie;
    private int chunkBytes;

    /**
     * Takes from {@code in} what belongs to the header. Fails with MALFORMED if it is none.
     *
     * @return whether it is complete
     */
    public boolean read(ByteBuf in) {
        for (int missing = missingBytes(); missing > 0; missing = missingBytes()) {
            if (!in.isReadable()) {
                return false;
            }
            begun.writeBytes(in, Math.min(in.readableBytes(), missing));
        }
        structured = begun.readInt() == NbdProtocol.STRUCTURED_REPLY_MAGIC;
        if (structured) {
            errno = 0;
            last = (begun.readShort() & NbdProtocol.REPLY_FLAG_DONE) != 0;
            chunkType = begun.readUnsignedShort();
            cookie = begun.readLong();
            chunkBytes = begun.readInt();
        } else {
            errno = begun.readInt();
            last = true;
            cookie = begun.readLong();
        }
        begun.clear();
        return true;
    }

    private int missingBytes() {
        int has = begun.readableBytes();
        if (has < Integer.BYTES) {
            return Integer.BYTES - has;
        }
        int magic = begun.getInt(0);
        if (magic == NbdProtocol.SIMPLE_REPLY_MAGIC) {
            return SIMPLE_BYTES - has;
        }
        BrokenProtocol.require(
                magic == NbdProtocol.STRUCTURED_REPLY_MAGIC, "a reply has another magic");
        return STRUCTURED_BYTES - has;
    }

    /** The request's. */
    public long cookie() {
        return cookie;
    }

    public boolean isStructured() {
        return structured;
    }

    /** Of a simple reply; 0 for success. */
    public int errno() {
        return errno;
    }

    /** Whether no further chunk follows. */
    public boolean isLast() {
        return last;
    }

    /** Of a structured reply: {@code REPLY_TYPE_...} of {@link NbdProtocol}. */
    public int chunkType() {
        return chunkType;
    }

    /** Of a structured reply: how much follows the header. */
    public int chunkBytes() {
        return chunkBytes;
    }
}
