package io.mirach.transfer;

import static io.mirach.transfer.VolumeConnection.get;

import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Fills a volume with plain bytes. What is zero is not written, nor read where that is known.
 * Several requests are in flight; blocks its caller.
 */
final class RawImage {
    private static final int STEP_BYTES = 1 << 20;
    private static final int MAX_BYTES_IN_FLIGHT = 16 << 20;
    private static final int MAX_WRITES = 256;
    private static final byte[] ZEROES = new byte[Block.BYTES];

    private RawImage() {}

    /**
     * Writes a stream to the beginning of a volume that reads as zeroes.
     *
     * @param progress told how many bytes were taken
     * @return how many bytes the stream had; OUT_OF_RANGE if that is more than the volume has
     */
    static long read(InputStream in, VolumeIo volume, LongConsumer progress)
            throws IOException, InterruptedException {
        Filling filling = new Filling(volume, progress);
        long bytes = filling.take(in, 0, STEP_BYTES);
        filling.finish();
        return bytes;
    }

    /** A part of a file. */
    interface Part {
        InputStream bytes(long fromBytes, long toBytes);
    }

    /** As {@link #read(InputStream, VolumeIo, LongConsumer)}, of a file whose holes are known. */
    static void read(DataRuns runs, Part file, VolumeIo volume, LongConsumer progress)
            throws IOException, InterruptedException {
        Filling filling = new Filling(volume, progress);
        for (int run = 0; run < runs.size(); run++) {
            long start = runs.start(run);
            long end = runs.end(run);
            filling.take(file.bytes(start, end), start, (int) Math.min(STEP_BYTES, end - start));
        }
        filling.finish();
    }

    /** Writes on their way to a volume. Confined to one thread. */
    private static final class Filling {
        private record Write(CompletableFuture<Void> outcome, int lengthBytes) {}

        private final VolumeIo volume;
        private final LongConsumer progress;
        private final Queue<Write> writes = new ArrayDeque<>();
        private int bytesInFlight;

        Filling(VolumeIo volume, LongConsumer progress) {
            this.volume = volume;
            this.progress = progress;
        }

        /** Writes a stream from an offset on; returns where it ended. */
        long take(InputStream in, long start, int stepBytes)
                throws IOException, InterruptedException {
            long offset = start;
            byte[] step = new byte[stepBytes];
            for (int length = in.readNBytes(step, 0, stepBytes);
                    length > 0;
                    length = in.readNBytes(step, 0, stepBytes)) {
                if (offset + length > volume.sizeBytes()) {
                    throw new MirachException(
                                    ErrorCode.OUT_OF_RANGE,
                                    "the input is larger than the volume's "
                                            + volume.sizeBytes()
                                            + " bytes")
                            .withRemedy("give a larger --size");
                }
                write(offset, step, length);
                offset += length;
                progress.accept(offset);
            }
            return offset;
        }

        /** Each run of blocks that are not zero by a write of its own. */
        private void write(long offset, byte[] step, int length) throws InterruptedException {
            int from = 0;
            while (from < length) {
                int to = from;
                while (to < length && !isZero(step, to, length)) {
                    to = Math.min(length, to + Block.BYTES);
                }
                if (to > from) {
                    write(offset + from, step, from, to - from);
                } else {
                    to = Math.min(length, from + Block.BYTES);
                }
                from = to;
            }
        }

        /** Of small writes many are in flight: a sparse disk has little else. */
        private void write(long offset, byte[] step, int from, int length)
                throws InterruptedException {
            while (writes.size() == MAX_WRITES || bytesInFlight + length > MAX_BYTES_IN_FLIGHT) {
                awaitOldest();
            }
            // A copy: the next step is read to the same place, and a short write must not keep a
            // long step in memory.
            // An image may end within a sector, and an encrypted volume takes only whole ones.
            int padding = -length & (VolumeKey.SECTOR_BYTES - 1);
            ByteBuf data =
                    Unpooled.buffer(length + padding)
                            .writeBytes(step, from, length)
                            .writeZero(padding);
            writes.add(new Write(volume.write(offset, data), length));
            bytesInFlight += length;
        }

        private void awaitOldest() throws InterruptedException {
            Write oldest = writes.remove();
            bytesInFlight -= oldest.lengthBytes();
            get(oldest.outcome());
        }

        void finish() throws InterruptedException {
            while (!writes.isEmpty()) {
                awaitOldest();
            }
            get(volume.flush());
        }
    }

    private static boolean isZero(byte[] step, int from, int length) {
        int to = Math.min(length, from + Block.BYTES);
        return Arrays.equals(step, from, to, ZEROES, 0, to - from);
    }
}
