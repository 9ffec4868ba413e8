package io.mirach.server.store.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Blocks in a row that came to lie in a segment. Whether they still do, only the records of their
 * stripes say. A record has runs of one segment.
 *
 * <pre>
 * key: the segment, and the offset of the first block's data
 * per run:
 *   u64 layer
 *   u64 first block
 *   u32 blocks
 * </pre>
 */
public record LoggedRun(long layer, long firstBlock, int blockCount) {
    /** With more, RocksDB would put the record into a blob file. */
    public static final int MAX_PER_RECORD = 48;

    private static final int BYTES = Long.BYTES + Long.BYTES + Integer.BYTES;

    public static long segment(byte[] key) {
        return ChunkKeys.fields(key).getLong();
    }

    public static List<LoggedRun> decode(byte[] value) {
        List<LoggedRun> runs = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(value); in.hasRemaining(); ) {
            runs.add(new LoggedRun(in.getLong(), in.getLong(), in.getInt()));
        }
        return runs;
    }

    public static byte[] encode(List<LoggedRun> runs) {
        ByteBuffer out = ByteBuffer.allocate(runs.size() * BYTES);
        runs.forEach(run -> out.putLong(run.layer).putLong(run.firstBlock).putInt(run.blockCount));
        return out.array();
    }

    public long endBlock() {
        return firstBlock + blockCount;
    }
}
