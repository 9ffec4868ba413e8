package io.mirach.nbd.client;

import io.mirach.nbd.NbdProtocol;
import io.netty.buffer.ByteBuf;

/** What stands before a request's data, if it has any. */
public final class RequestHeader {
    public static final int BYTES = 28;

    private RequestHeader() {}

    /**
     * Appends one.
     *
     * @param type {@code CMD_...} of {@link NbdProtocol}
     * @param flags {@code CMD_FLAG_...}
     * @return {@code out}
     */
    public static ByteBuf write(
            ByteBuf out, int type, int flags, long cookie, long offsetBytes, int lengthBytes) {
        return out.writeInt(NbdProtocol.REQUEST_MAGIC)
                .writeShort(flags)
                .writeShort(type)
                .writeLong(cookie)
                .writeLong(offsetBytes)
                .writeInt(lengthBytes);
    }
}
