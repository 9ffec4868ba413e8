package io.mirach.backup.format;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.util.Native;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.function.ToIntBiFunction;

/** zstd at level 1. Both calls take all of {@code from}, and fail with a ZstdException. */
final class FrameCompression {
    static {
        try {
            // From the distribution's lib/native: /tmp may be full, or mounted noexec.
            System.loadLibrary("zstd-jni-" + System.getProperty("os.arch"));
            Native.assumeLoaded();
        } catch (UnsatisfiedLinkError outsideTheDistribution) {
            Native.load();
        }
    }

    private FrameCompression() {}

    static int pack(ByteBuffer from, ByteBuffer into) {
        return offHeap(from, into, (out, in) -> Zstd.compress(out, in, 1));
    }

    static int unpack(ByteBuffer from, ByteBuffer into) {
        return offHeap(from, into, Zstd::decompress);
    }

    /**
     * Copies, since Java cannot collect garbage while zstd works on an array. Another thread's
     * allocation of a part may then fail with OutOfMemoryError, though the heap is mostly garbage.
     */
    private static int offHeap(
            ByteBuffer from, ByteBuffer into, ToIntBiFunction<ByteBuffer, ByteBuffer> zstd) {
        int split = from.remaining();
        ByteBuf both = ByteBufAllocator.DEFAULT.directBuffer(split + into.remaining());
        try {
            ByteBuffer out = both.nioBuffer(split, into.remaining());
            int length = zstd.applyAsInt(out, both.nioBuffer(0, split).put(from).flip());
            into.put(out.flip());
            return length;
        } finally {
            both.release();
        }
    }
}
