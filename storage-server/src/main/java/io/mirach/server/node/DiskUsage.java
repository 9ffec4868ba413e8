package io.mirach.server.node;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/** Measures the space of one data dir. Blocks; confined to the thread that measures. */
final class DiskUsage {
    private static final int LOOKS_PER_FOLDER_SIZE = 5;

    /** See {@link io.mirach.server.cluster.NodeHeartbeat.DirUsage}. */
    record Space(
            long capacityBytes,
            long usedBytes,
            long logBytes,
            long availableBytes,
            long reservedBytes) {}

    private final NodeDir dir;
    private long looks;
    private long usedBytes;
    private long logBytes;

    DiskUsage(NodeDir dir) {
        this.dir = dir;
    }

    Space measure() throws IOException {
        // Adding up the sizes of all files takes longer than the rest.
        if (looks++ % LOOKS_PER_FOLDER_SIZE == 0) {
            // A data dir may be a link to where its disk is mounted.
            usedBytes = bytesIn(dir.path().toRealPath());
            logBytes = bytesIn(dir.raftPath());
        }
        FileStore store = Files.getFileStore(dir.path());
        long availableBytes = store.getUsableSpace();
        long reservedBytes = Math.max(0, store.getUnallocatedSpace() - availableBytes);
        return new Space(store.getTotalSpace(), usedBytes, logBytes, availableBytes, reservedBytes);
    }

    /** Segments of logs in which blocks lie have a second name in the store, and count there. */
    private static boolean isCountedElsewhere(Path file) {
        try {
            return file.getFileName().toString().startsWith("log_")
                    && (int) Files.getAttribute(file, "unix:nlink") > 1;
        } catch (IOException e) {
            return true; // It went meanwhile.
        }
    }

    private static long bytesIn(Path root) throws IOException {
        long[] total = {0};
        Files.walkFileTree(
                root,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        total[0] += isCountedElsewhere(file) ? 0 : attributes.size();
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException e) {
                        // Files come and go while the store works.
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult postVisitDirectory(Path dir, IOException e) {
                        return FileVisitResult.CONTINUE;
                    }
                });
        return total[0];
    }
}
