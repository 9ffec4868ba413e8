package io.mirach.server.store.direct;

import com.sun.jna.Native;

/**
 * Native memory for the disk to write to, in transparent huge pages where Linux gives them. A read
 * into small pages reaches the device as one segment per page, and a virtual disk pays for each.
 * Nothing is ever freed. Thread-safe.
 */
final class HugePages {
    private static final long PAGE_BYTES = 2 << 20;
    // Only the pages that are touched take memory.
    private static final long REGION_BYTES = 32 << 20;

    private static long next;
    private static long end;

    private HugePages() {}

    /** Returns an address that is aligned for any disk. */
    static synchronized long allocate(int bytes) {
        if (end - next < bytes) {
            long regionBytes = Math.max(REGION_BYTES, bytes);
            long region = Native.malloc(regionBytes + PAGE_BYTES);
            if (region == 0) {
                throw new OutOfMemoryError("no native memory for disk reads");
            }
            next = (region + PAGE_BYTES) & -PAGE_BYTES;
            end = next + regionBytes;
            Linux.adviseHugePages(next, regionBytes);
        }
        long address = next;
        next += bytes + Math.floorMod(-bytes, DirectFiles.LARGEST_SECTOR_BYTES);
        return address;
    }
}
