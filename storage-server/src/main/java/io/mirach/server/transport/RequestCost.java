package io.mirach.server.transport;

import io.mirach.protocol.Frame;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.BlockStatusRequestCodec;
import io.mirach.protocol.data.ReadRequestCodec;
import io.netty.buffer.ByteBuf;

/** What a request holds in memory until it is answered. Borrows the frames. */
final class RequestCost {
    // Bounds the number of requests, and so the heap that their futures and commands take.
    private static final int MIN_DATA_BYTES = 2 << 10;

    private RequestCost() {}

    /** Whether its sender waits and retries if it is refused. All others keep the node going. */
    static boolean isData(int opcode) {
        return isWrite(opcode)
                || isRead(opcode)
                || opcode == Opcode.ZERO.number()
                || opcode == Opcode.BLOCK_STATUS.number();
    }

    private static boolean isWrite(int opcode) {
        return opcode == Opcode.WRITE.number();
    }

    private static boolean isRead(int opcode) {
        return opcode == Opcode.READ.number() || opcode == Opcode.PEEK.number();
    }

    /** Its body and its longest reply. */
    static long bytes(Frame request) {
        long bytes = request.body().readableBytes();
        if (isRead(request.opcode())) {
            bytes += ReadRequestCodec.replyBytesAtMost(request.body());
        } else if (request.opcode() == Opcode.BLOCK_STATUS.number()) {
            bytes += BlockStatusRequestCodec.replyBytesAtMost(request.body());
        }
        return isData(request.opcode()) ? Math.max(MIN_DATA_BYTES, bytes) : bytes;
    }

    /** The rest of the receive buffer of which a write is a slice. Other bodies do not wait. */
    static int pinnedBytes(Frame request) {
        if (!isWrite(request.opcode())) {
            return 0;
        }
        ByteBuf whole = request.body();
        while (whole.unwrap() != null) {
            whole = whole.unwrap();
        }
        return whole.capacity() - request.body().readableBytes();
    }
}
