package io.mirach.serving;

import io.mirach.client.transport.Slices;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Gathers a write's payload as it arrives. Memory follows the bytes that have arrived, never the
 * announced length. A piece that fills most of its receive buffer is kept as a slice, and any other
 * is copied. Small pieces are copied together: a client that sends byte by byte would make
 * millions.
 */
// Confined to the session's event loop.
public final class PayloadCollector {
    private static final int SLICE_BYTES = 16 << 10;
    private static final int GATHER_BYTES = 64 << 10;

    private final ByteBufAllocator allocator;
    private @Nullable CompositeByteBuf parts;
    private @Nullable ByteBuf gathered;
    private int remainingBytes;

    public PayloadCollector(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Starts the next payload. */
    public void expect(int lengthBytes) {
        remainingBytes = lengthBytes;
    }

    public boolean isComplete() {
        return remainingBytes == 0;
    }

    public int remainingBytes() {
        return remainingBytes;
    }

    /** Moves what belongs to the payload from {@code in}, which stays the caller's. */
    public void take(ByteBuf in) {
        int takenBytes = Math.min(remainingBytes, in.readableBytes());
        boolean whole = parts == null && gathered == null && takenBytes == remainingBytes;
        if (whole) {
            gathered = Slices.compact(in.readRetainedSlice(takenBytes));
        } else if (takenBytes >= SLICE_BYTES) {
            add(Slices.compact(in.readRetainedSlice(takenBytes)));
        } else {
            gather(in, takenBytes);
        }
        remainingBytes -= takenBytes;
    }

    private void add(ByteBuf part) {
        sealGathered();
        parts().addComponent(true, part);
    }

    private void gather(ByteBuf in, int lengthBytes) {
        int left = lengthBytes;
        while (left > 0) {
            if (gathered == null) {
                gathered = allocator.buffer(Math.min(remainingBytes, GATHER_BYTES), GATHER_BYTES);
            }
            int step = Math.min(left, GATHER_BYTES - gathered.readableBytes());
            gathered.writeBytes(in, step);
            left -= step;
            if (gathered.readableBytes() == GATHER_BYTES) {
                sealGathered();
            }
        }
    }

    private void sealGathered() {
        if (gathered != null) {
            ByteBuf sealed = gathered;
            gathered = null;
            parts().addComponent(true, Slices.compact(sealed));
        }
    }

    private CompositeByteBuf parts() {
        if (parts == null) {
            parts = allocator.compositeBuffer(Integer.MAX_VALUE);
        }
        return parts;
    }

    /** Hands the complete payload over to the caller. */
    public ByteBuf complete() {
        if (parts == null) {
            ByteBuf only = gathered == null ? allocator.buffer(0, 0) : gathered;
            gathered = null;
            return only;
        }
        sealGathered();
        CompositeByteBuf whole = parts;
        parts = null;
        return whole;
    }

    public void release() {
        if (gathered != null) {
            gathered.release();
            gathered = null;
        }
        if (parts != null) {
            parts.release();
            parts = null;
        }
    }
}
