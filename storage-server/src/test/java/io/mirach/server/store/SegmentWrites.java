package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.segment.CopiedSegment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/** Writes blocks that begin with a number into one segment, for tests without a log. */
final class SegmentWrites implements AutoCloseable {
    private final CopiedSegment segment;
    private long bytes;

    SegmentWrites(ChunkStore store) {
        this.segment = store.inPlace().newSegment();
    }

    void put(ChunkBatch batch, LayerId layer, long block, int version) {
        ByteBuf data = Unpooled.wrappedBuffer(new byte[Block.BYTES]).setInt(0, version);
        segment.append(data);
        int crc = Checksum.of(data, 0, Block.BYTES);
        batch.putLoggedBlock(layer, block, new LoggedBlock(crc, segment.number(), bytes), true);
        bytes += Block.BYTES;
    }

    @Override
    public void close() {
        segment.close();
    }
}
