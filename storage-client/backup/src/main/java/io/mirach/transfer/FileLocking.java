package io.mirach.transfer;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;

/** Whether somebody has locked a part of a file, as QEMU does with the images that it uses. */
enum FileLocking {
    /** Nobody had: it is locked now, until the channel is closed. */
    BY_US,
    BY_OTHERS,
    /** The file system has no locks. */
    UNKNOWN;

    static FileLocking of(FileChannel file, long position, long length) {
        try {
            return file.tryLock(position, length, false) == null ? BY_OTHERS : BY_US;
        } catch (OverlappingFileLockException byThisProcess) {
            return BY_OTHERS;
        } catch (IOException unsupported) {
            return UNKNOWN;
        }
    }
}
