package io.mirach.server.maintenance;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LogPosition;
import io.mirach.server.metadata.MetaStateCopy;
import io.mirach.server.store.copy.StatePage;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The meta group's state as pages: pieces of its bytes. They are read once, in order; the key to go
 * on with is the offset.
 */
final class MapExport {
    private final LogPosition position;
    private final MetaStateCopy.Encoder encoder;
    private long offset;

    MapExport(MetaStateCopy copy) {
        this.position = copy.position();
        this.encoder = new MetaStateCopy.Encoder(copy);
    }

    LogPosition position() {
        return position;
    }

    synchronized StatePage read(byte[] from, int maxBytes, ByteBufAllocator allocator) {
        if (!Arrays.equals(from, key())) {
            throw new MirachException(
                    ErrorCode.CONFLICT, "the pages of the cluster map are read in their order");
        }
        byte[] piece = encoder.next(maxBytes);
        offset += piece.length;
        return new StatePage(
                encoder.hasNext() ? key() : new byte[0],
                allocator.directBuffer(piece.length).writeBytes(piece));
    }

    private byte[] key() {
        return offset == 0 ? new byte[0] : ByteBuffer.allocate(Long.BYTES).putLong(offset).array();
    }
}
