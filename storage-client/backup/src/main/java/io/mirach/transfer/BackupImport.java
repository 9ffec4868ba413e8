package io.mirach.transfer;

import static io.mirach.transfer.VolumeConnection.get;

import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Applies the records of a {@link BackupStream} to a volume. Of each, what it replaces is read
 * before and what was stored is read after the write, so that the digest is of what the volume
 * holds, not of what it was sent. Confined to one thread.
 */
final class BackupImport implements Difference.Sink {
    private static final int IN_FLIGHT = 16;
    private static final int MAX_RUNS = 4_096;

    private record Change(
            long offsetBytes,
            int lengthBytes,
            CompletableFuture<ByteBuf> before,
            CompletableFuture<ByteBuf> after) {}

    private final VolumeIo volume;
    private final ContentDigest digest;
    private final LongConsumer progress;
    private final Queue<Change> changes = new ArrayDeque<>();
    private long doneBytes;

    private BackupImport(VolumeIo volume, ContentDigest digest, LongConsumer progress) {
        this.volume = volume;
        this.digest = digest;
        this.progress = progress;
    }

    /**
     * Fails with CHECKSUM_MISMATCH if the volume does not hold in the end what the stream says.
     *
     * @param digest of what the volume holds; becomes that of what it holds afterwards
     * @param progress told how many bytes were changed
     */
    static void apply(
            BackupStream.Reader stream,
            VolumeIo volume,
            ContentDigest digest,
            LongConsumer progress)
            throws IOException, InterruptedException {
        BackupImport applying = new BackupImport(volume, digest, progress);
        String expected;
        try {
            do {
                expected = stream.next(applying);
            } while (expected == null);
            applying.clearFrom(stream.header().sizeBytes());
            while (!applying.changes.isEmpty()) {
                applying.finish(applying.changes.remove());
            }
        } finally {
            applying.changes.forEach(BackupImport::drop);
        }
        get(volume.flush());
        if (!digest.toString().equals(expected)) {
            throw new MirachException(
                    ErrorCode.CHECKSUM_MISMATCH,
                    "the volume does not hold what was exported: its digest is "
                            + digest
                            + ", not "
                            + expected);
        }
    }

    /** What lies beyond the backup's size is gone, without a record. */
    private void clearFrom(long sizeBytes) throws InterruptedException {
        for (long offset = sizeBytes; offset < volume.sizeBytes(); ) {
            VolumeIo.Allocation told =
                    get(volume.allocation(offset, volume.sizeBytes() - offset, MAX_RUNS));
            for (BlockRange run : told.allocated()) {
                long end = run.endBlock() * Block.BYTES;
                for (long at = run.firstBlock() * Block.BYTES;
                        at < end;
                        at += BackupStream.MAX_RECORD_BYTES) {
                    zeroes(at, (int) Math.min(BackupStream.MAX_RECORD_BYTES, end - at));
                }
            }
            offset = told.coveredEndBlock() * Block.BYTES;
        }
    }

    @Override
    public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
            throws InterruptedException {
        ByteBuf data = Unpooled.copiedBuffer(from, start, lengthBytes);
        change(offsetBytes, lengthBytes, () -> volume.write(offsetBytes, data), data::release);
    }

    @Override
    public void zeroes(long offsetBytes, int lengthBytes) throws InterruptedException {
        change(
                offsetBytes,
                lengthBytes,
                () -> volume.writeZeroes(offsetBytes, lengthBytes, false),
                () -> {});
    }

    private interface Write {
        CompletableFuture<Void> begin();
    }

    /**
     * @param orElse runs instead of the write if that does not come to pass
     */
    private void change(long offsetBytes, int lengthBytes, Write write, Runnable orElse)
            throws InterruptedException {
        if (changes.size() == IN_FLIGHT) {
            try {
                finish(changes.remove());
            } catch (RuntimeException | InterruptedException e) {
                orElse.run();
                throw e;
            }
        }
        CompletableFuture<ByteBuf> before = volume.read(offsetBytes, lengthBytes);
        CompletableFuture<ByteBuf> after =
                before.handle(
                                (bytes, failure) -> {
                                    if (failure != null) {
                                        orElse.run();
                                        return CompletableFuture.<Void>failedFuture(failure);
                                    }
                                    return write.begin();
                                })
                        .thenCompose(written -> written)
                        .thenCompose(written -> volume.read(offsetBytes, lengthBytes));
        changes.add(new Change(offsetBytes, lengthBytes, before, after));
    }

    private void finish(Change change) throws InterruptedException {
        byte[] before;
        try {
            before = take(change.before(), change.lengthBytes());
        } catch (RuntimeException | InterruptedException e) {
            change.after().thenAccept(ByteBuf::release);
            throw e;
        }
        byte[] after = take(change.after(), change.lengthBytes());
        for (int at = 0; at < change.lengthBytes(); at += Block.BYTES) {
            long block = (change.offsetBytes() + at) / Block.BYTES;
            digest.remove(block, before, at);
            digest.add(block, after, at);
        }
        doneBytes += change.lengthBytes();
        progress.accept(doneBytes);
    }

    private static byte[] take(CompletableFuture<ByteBuf> read, int lengthBytes)
            throws InterruptedException {
        ByteBuf bytes = get(read);
        try {
            byte[] taken = new byte[lengthBytes];
            bytes.readBytes(taken);
            return taken;
        } finally {
            bytes.release();
        }
    }

    private static void drop(Change change) {
        change.before().thenAccept(ByteBuf::release);
        change.after().thenAccept(ByteBuf::release);
    }
}
