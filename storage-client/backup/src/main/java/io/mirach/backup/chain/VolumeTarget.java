package io.mirach.backup.chain;

import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Region;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Difference;
import io.mirach.transfer.Runs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A volume that nobody else writes to. */
final class VolumeTarget implements Target, AutoCloseable {
    private static final int WINDOW_BYTES = 8 << 20;
    private static final int WINDOW_WRITES = 64;
    private static final long CLEAR_STEP_BLOCKS = Block.indexOf(1 << 30);

    private record Write(CompletableFuture<Void> done, int bytes) {}

    private final VolumeIo volume;
    private final Rate rate;
    private final Set<Write> inFlight = ConcurrentHashMap.newKeySet();

    VolumeTarget(VolumeIo volume, Rate rate) {
        this.volume = volume;
        this.rate = rate;
    }

    @Override
    public Target.Writer writer() {
        return new Window();
    }

    @Override
    public ContentDigest digest(Runs runs) throws IOException, InterruptedException {
        return Difference.digest(volume, runs, rate::take);
    }

    /** Makes all zero that lies outside the manifest's regions. */
    void clearAround(Manifest manifest) throws InterruptedException {
        long sizeBytes = manifest.backup().volume().sizeBytes();
        if (volume.sizeBytes() < sizeBytes) {
            throw new MirachException(
                    ErrorCode.OUT_OF_RANGE,
                    "%s has %d bytes, and the backup needs %d"
                            .formatted(volume.name(), volume.sizeBytes(), sizeBytes));
        }
        long end = 0;
        for (Region region : manifest.regions()) {
            BlockRange blocks = StoredChain.blocksOf(manifest.backup(), region.index());
            clear(new BlockRange(end, blocks.firstBlock() - end));
            end = blocks.endBlock();
        }
        clear(new BlockRange(end, Block.indexOf(volume.sizeBytes()) - end));
    }

    void clear(BlockRange blocks) throws InterruptedException {
        Window window = new Window();
        Runs allocated = Runs.allocated(volume, blocks);
        long cleared = 0;
        for (BlockRange run = allocated.next(); run != null; run = allocated.next()) {
            while (cleared < run.endBlock()) {
                long first = Math.max(cleared, run.firstBlock());
                cleared = Math.min(blocks.endBlock(), first + CLEAR_STEP_BLOCKS);
                window.zeroes(first * Block.BYTES, (int) ((cleared - first) * Block.BYTES));
                window.finish();
            }
        }
    }

    /** Waits for the writes that a failure left behind: they must not land during the next try. */
    @Override
    public void close() {
        for (Write write : inFlight) {
            Blocking.call(() -> FutureFailure.await(write.done().handle((done, failure) -> true)));
        }
    }

    private final class Window implements Target.Writer {
        private final Queue<Write> writes = new ArrayDeque<>();
        private int bytes;

        @Override
        public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
                throws InterruptedException {
            // Copied, since the array is used again.
            ByteBuf copy =
                    ByteBufAllocator.DEFAULT
                            .directBuffer(lengthBytes)
                            .writeBytes(from, start, lengthBytes);
            CompletableFuture<Void> done = volume.write(offsetBytes, copy);
            rate.watch(done, lengthBytes);
            add(done, lengthBytes);
        }

        @Override
        public void zeroes(long offsetBytes, int lengthBytes) throws InterruptedException {
            add(volume.writeZeroes(offsetBytes, lengthBytes, false), 0);
        }

        private void add(CompletableFuture<Void> done, int lengthBytes)
                throws InterruptedException {
            Write write = new Write(done, lengthBytes);
            inFlight.add(write);
            writes.add(write);
            bytes += lengthBytes;
            while (bytes >= WINDOW_BYTES || writes.size() >= WINDOW_WRITES) {
                finishOldest();
            }
        }

        @Override
        public void finish() throws InterruptedException {
            while (!writes.isEmpty()) {
                finishOldest();
            }
        }

        private void finishOldest() throws InterruptedException {
            Write write = writes.remove();
            FutureFailure.await(write.done());
            inFlight.remove(write);
            bytes -= write.bytes();
        }
    }
}
