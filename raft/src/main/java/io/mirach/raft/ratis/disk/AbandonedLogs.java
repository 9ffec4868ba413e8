package io.mirach.raft.ratis.disk;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The folders whose logs must not be written, not even to close them. Static, since Ratis makes the
 * writers. Thread-safe.
 */
public final class AbandonedLogs {
    private static final Set<Path> FOLDERS = ConcurrentHashMap.newKeySet();

    private AbandonedLogs() {}

    public static void add(Path storageDir) {
        FOLDERS.add(storageDir.toAbsolutePath());
    }

    /** A new host begins there. The close of the old one does not wait for writers that hang. */
    public static void remove(Path storageDir) {
        FOLDERS.remove(storageDir.toAbsolutePath());
    }

    public static boolean contains(File segment) {
        return !FOLDERS.isEmpty()
                && FOLDERS.stream().anyMatch(segment.toPath().toAbsolutePath()::startsWith);
    }

    public static void requireWritable(File segment) throws IOException {
        if (contains(segment)) {
            throw new IOException(segment + " is on a disk that was given up");
        }
    }
}
