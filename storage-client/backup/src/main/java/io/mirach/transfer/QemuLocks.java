package io.mirach.transfer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Whether a virtual machine of this host may write to a file: QEMU locks certain bytes of its
 * images for that. To test such a lock in the usual way the file would have to be writable.
 */
final class QemuLocks {
    private static final Path LOCKS = Path.of("/proc/locks");

    // Locks are for a permission each, from byte 100 on; the one to write is the second.
    private static final long FIRST_BYTE = 100;
    private static final long WRITING_BYTE = 101;

    private QemuLocks() {}

    static boolean areOn(Path file) {
        try {
            long inode = (Long) Files.getAttribute(file, "unix:ino");
            return isLocked(inode, Files.readAllLines(LOCKS));
        } catch (IOException | UnsupportedOperationException notLinux) {
            return false;
        }
    }

    /**
     * @param locks as {@code 1: OFDLCK ADVISORY READ -1 fe:00:2147377 100 101}
     */
    static boolean isLocked(long inode, List<String> locks) {
        return locks.stream()
                .map(line -> List.of(line.strip().split("\\s+")))
                .filter(lock -> lock.size() == 8 && lock.get(5).endsWith(":" + inode))
                .anyMatch(lock -> covers(lock.get(6), lock.get(7)));
    }

    private static boolean covers(String first, String last) {
        // A lock of the whole file is somebody else's, and ends at EOF.
        return first.matches("[0-9]+")
                && last.matches("[0-9]+")
                && Long.parseLong(first) >= FIRST_BYTE
                && Long.parseLong(first) <= WRITING_BYTE
                && Long.parseLong(last) >= WRITING_BYTE;
    }
}
