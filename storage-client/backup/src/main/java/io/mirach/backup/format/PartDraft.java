package io.mirach.backup.format;

import io.mirach.model.Block;
import java.nio.ByteBuffer;
import java.util.List;

/** Collects the blocks of a part, ascending, and seals them in the same array. Not thread-safe. */
public final class PartDraft {
    /** More than the header, the list of ranges and the growth of all frames. */
    private static final int DATA_AT = Sealed.FRAME_BYTES;

    public static final int BUFFER_BYTES = DATA_AT + Part.MAX_DATA_BYTES;

    private final byte[] buffer;
    private final Ranges ranges = new Ranges();
    private int dataBytes;

    /** Borrows an array of {@link #BUFFER_BYTES}. */
    public PartDraft(byte[] buffer) {
        this.buffer = buffer;
    }

    /** Returns how many bytes it took: 0 if it is full. */
    public int data(long offsetBytes, byte[] from, int start, int lengthBytes) {
        int taken = Math.min(lengthBytes, Part.MAX_DATA_BYTES - dataBytes);
        if (taken == 0 || !ranges.add(Block.indexOf(offsetBytes), taken / Block.BYTES, true)) {
            return 0;
        }
        System.arraycopy(from, start, buffer, DATA_AT + dataBytes, taken);
        dataBytes += taken;
        return taken;
    }

    /** False if it is full. */
    public boolean zeroes(long offsetBytes, int lengthBytes) {
        return ranges.add(Block.indexOf(offsetBytes), lengthBytes / Block.BYTES, false);
    }

    /** Once. Returns the length of the object, with which the array then begins. */
    public int seal(ChainKey key, String name) {
        List<ByteBuffer> frames = Sealed.cut(buffer, DATA_AT, dataBytes);
        frames.add(0, ranges.stored());
        return Sealed.seal(key, name, frames, buffer);
    }
}
