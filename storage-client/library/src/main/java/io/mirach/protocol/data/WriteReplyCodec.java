package io.mirach.protocol.data;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.NullMarked;

/**
 * The answer to WRITE and ZERO: the u64 index of an entry that is committed, and is the write's or
 * a later one. Release 0.6.0 answers with nothing.
 */
@NullMarked
public final class WriteReplyCodec {
    private WriteReplyCodec() {}

    public static ByteBuf encode(long index, ByteBufAllocator allocator) {
        return allocator.directBuffer(Long.BYTES).writeLong(index);
    }

    /** Takes ownership of {@code body}. Returns 0 if it is empty. */
    public static long decode(ByteBuf body) {
        long index = body.isReadable(Long.BYTES) ? body.readLong() : 0;
        body.release();
        return index;
    }
}
