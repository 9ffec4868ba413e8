package io.mirach.server.store.direct;

import io.mirach.raft.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** The space that a file takes on its disk, which can differ from its length. Blocks. */
public final class FileSpace {
    private static final int EXTEND = 0;
    // FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE
    private static final int PUNCH_HOLE = 3;

    private FileSpace() {}

    /** As {@code du} counts it; the length where the system does not say. Follows no link. */
    public static long allocatedBytes(Path file) throws IOException {
        long bytes = Linux.IS_LOADED ? Linux.allocatedBytes(file.toString()) : -1;
        return bytes >= 0
                ? bytes
                : Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                        .size();
    }

    /** Gives a file so much space without writing it. False if that cannot be done. */
    public static boolean allocate(Path file, long bytes) throws IOException {
        // ZFS reports success and allocates nothing.
        return Linux.IS_LOADED
                && Linux.fallocate(file.toString(), EXTEND, 0, bytes) == 0
                && allocatedBytes(file) >= bytes;
    }

    /** Frees a range, which then reads as zeroes. False if that cannot be done. */
    public static boolean punchHole(Path file, long offsetBytes, long bytes) {
        return Linux.IS_LOADED
                && Linux.fallocate(file.toString(), PUNCH_HOLE, offsetBytes, bytes) == 0;
    }
}
