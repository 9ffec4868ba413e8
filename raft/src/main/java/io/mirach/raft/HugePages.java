package io.mirach.raft;

import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Native memory for direct I/O, in transparent huge pages where Linux gives them. I/O on small
 * pages reaches the device as one segment per page, and a virtual disk pays for each. Nothing is
 * ever freed. Thread-safe.
 */
@NullMarked
public final class HugePages {
    private static final long PAGE_BYTES = 2 << 20;
    // Only the pages that are touched take memory.
    private static final long REGION_BYTES = 32 << 20;

    private static final List<ByteBuffer> UNUSED = new ArrayList<>();
    private static long next;
    private static long end;

    private HugePages() {}

    /** Returns an address that is aligned for any disk. */
    public static synchronized long allocate(int bytes) {
        if (end - next < bytes) {
            long regionBytes = Math.max(REGION_BYTES, bytes);
            long region = Native.malloc(regionBytes + PAGE_BYTES);
            if (region == 0) {
                throw new OutOfMemoryError("no native memory for disk I/O");
            }
            next = (region + PAGE_BYTES) & -PAGE_BYTES;
            end = next + regionBytes;
            Linux.adviseHugePages(next, regionBytes);
        }
        long address = next;
        next += bytes + Math.floorMod(-bytes, DurableFiles.PAGE_BYTES);
        return address;
    }

    /**
     * An empty buffer, which may hold the bytes of its last user. An ordinary one on other systems.
     */
    public static synchronized ByteBuffer take(int bytes) {
        for (int i = 0; i < UNUSED.size(); i++) {
            if (UNUSED.get(i).capacity() == bytes) {
                return UNUSED.remove(i).clear();
            }
        }
        return Linux.IS_LOADED
                ? new Pointer(allocate(bytes)).getByteBuffer(0, bytes).order(ByteOrder.BIG_ENDIAN)
                : ByteBuffer.allocateDirect(bytes);
    }

    /** Only once, and only if nobody uses it any more. */
    public static synchronized void giveBack(ByteBuffer taken) {
        UNUSED.add(taken);
    }
}
