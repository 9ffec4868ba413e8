package io.mirach.transfer;

import static io.mirach.transfer.VolumeConnection.get;

import io.mirach.client.VolumeIo;
import io.mirach.client.VolumeIo.Allocation;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Reads a volume as plain bytes. Holes are not read. Several requests are in flight; blocks its
 * caller.
 */
final class RawExport {
    private static final int STEP_BYTES = 1 << 20;
    private static final int IN_FLIGHT = 16;
    private static final long ALLOCATION_STEP_BYTES = 1L << 30;
    private static final int MAX_RUNS = 4_096;

    /** Takes the bytes of a volume, ascending. */
    interface Sink {
        /** The next bytes are zero. */
        void skip(long bytes) throws IOException;

        /** The next bytes. */
        void put(ByteBuffer bytes) throws IOException;
    }

    private RawExport() {}

    /**
     * Writes the beginning of a volume.
     *
     * @param sizeBytes at most as much as it has; it may grow meanwhile
     * @param progress told how many bytes were taken
     */
    static void write(VolumeIo volume, long sizeBytes, Sink sink, LongConsumer progress)
            throws IOException, InterruptedException {
        long offset = 0;
        while (offset < sizeBytes) {
            long length = Math.min(ALLOCATION_STEP_BYTES, sizeBytes - offset);
            Allocation allocation = get(volume.allocation(offset, length, MAX_RUNS));
            long end = Math.min(offset + length, allocation.coveredEndBlock() * (long) Block.BYTES);
            for (BlockRange run : allocation.allocated()) {
                long from = Math.max(offset, run.firstBlock() * (long) Block.BYTES);
                long to = Math.min(end, run.endBlock() * (long) Block.BYTES);
                if (from < to) {
                    sink.skip(from - offset);
                    copy(volume, from, to, sink, progress);
                    offset = to;
                }
            }
            sink.skip(end - offset);
            offset = end;
            progress.accept(offset);
        }
    }

    private static void copy(VolumeIo volume, long from, long to, Sink sink, LongConsumer progress)
            throws IOException, InterruptedException {
        Queue<CompletableFuture<ByteBuf>> reads = new ArrayDeque<>();
        long asked = from;
        long done = from;
        try {
            while (done < to) {
                while (asked < to && reads.size() < IN_FLIGHT) {
                    int length = (int) Math.min(STEP_BYTES, to - asked);
                    reads.add(volume.read(asked, length));
                    asked += length;
                }
                ByteBuf bytes = get(reads.element());
                reads.remove();
                try {
                    done += bytes.readableBytes();
                    for (ByteBuffer part : bytes.nioBuffers()) {
                        sink.put(part);
                    }
                } finally {
                    bytes.release();
                }
                progress.accept(done);
            }
        } finally {
            reads.forEach(read -> read.thenAccept(ByteBuf::release));
        }
    }

    /** Writes zeroes, since what comes next cannot be put elsewhere. */
    static Sink toStream(WritableByteChannel out) {
        return new Sink() {
            private final ByteBuffer zeroes = ByteBuffer.allocateDirect(STEP_BYTES);

            @Override
            public void skip(long bytes) throws IOException {
                long left = bytes;
                while (left > 0) {
                    zeroes.clear().limit((int) Math.min(left, zeroes.capacity()));
                    left -= zeroes.remaining();
                    put(zeroes);
                }
            }

            @Override
            public void put(ByteBuffer bytes) throws IOException {
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
            }
        };
    }
}
