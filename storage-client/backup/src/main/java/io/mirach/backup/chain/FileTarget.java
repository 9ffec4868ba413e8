package io.mirach.backup.chain;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Runs;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** A file of the volume's size, open for reading and writing. */
record FileTarget(FileChannel file) implements Target, Target.Writer {
    private static final int STEP_BYTES = 256 << 10;
    private static final byte[] ZEROES = new byte[STEP_BYTES];

    @Override
    public Target.Writer writer() {
        return this;
    }

    @Override
    public void data(long offsetBytes, byte[] from, int start, int lengthBytes) throws IOException {
        for (int at = 0; at < lengthBytes; ) {
            at += file.write(ByteBuffer.wrap(from, start + at, lengthBytes - at), offsetBytes + at);
        }
    }

    /** Java cannot punch holes. */
    @Override
    public void zeroes(long offsetBytes, int lengthBytes) throws IOException {
        for (int at = 0; at < lengthBytes; at += STEP_BYTES) {
            data(offsetBytes + at, ZEROES, 0, Math.min(STEP_BYTES, lengthBytes - at));
        }
    }

    @Override
    public void finish() {}

    @Override
    public ContentDigest digest(Runs runs) throws IOException, InterruptedException {
        ContentDigest digest = ContentDigest.ofNothing();
        byte[] bytes = new byte[STEP_BYTES];
        for (BlockRange run = runs.next(); run != null; run = runs.next()) {
            long end = run.endBlock() * Block.BYTES;
            for (long offset = run.firstBlock() * Block.BYTES; offset < end; offset += STEP_BYTES) {
                ByteBuffer step =
                        ByteBuffer.wrap(bytes, 0, (int) Math.min(STEP_BYTES, end - offset));
                while (step.hasRemaining()) {
                    if (file.read(step, offset + step.position()) < 0) {
                        throw new EOFException("it was cut meanwhile");
                    }
                }
                digest.addAll(offset, bytes, 0, step.limit());
            }
        }
        return digest;
    }
}
