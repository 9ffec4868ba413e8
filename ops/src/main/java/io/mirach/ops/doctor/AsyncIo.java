package io.mirach.ops.doctor;

import io.mirach.ops.doctor.Finding.Check;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.node.config.NodeCapacity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The requests of Linux's asynchronous I/O that a node reserves. The whole host shares a limit. */
record AsyncIo(int loops, int dataDirs, int readersPerDir) {
    static final Path SETTINGS = Path.of("/proc/sys/fs");

    // As in ReadQueue and WriteQueue.
    private static final long PER_LOOP = 1024;
    private static final long PER_THREAD = 64;
    // The log's writer, and the cleaner.
    private static final int OTHER_THREADS_PER_DIR = 2;

    static AsyncIo ofDefaults(int dataDirs) {
        return new AsyncIo(
                NodeCapacity.eventLoops(Runtime.getRuntime().availableProcessors(), dataDirs),
                dataDirs,
                ChunkServiceConfig.defaults(dataDirs).readerThreads());
    }

    /** Finds nothing where the limit cannot be read. */
    List<Finding> check(Path settings, boolean nodeRuns) {
        long most;
        long used;
        try {
            most = number(settings.resolve("aio-max-nr"));
            used = number(settings.resolve("aio-nr"));
        } catch (IOException | NumberFormatException unknown) {
            return List.of();
        }
        long needed =
                loops * PER_LOOP + dataDirs * PER_THREAD * (readersPerDir + OTHER_THREADS_PER_DIR);
        // An unknown part of what is used is a running node's own.
        boolean fits = most >= needed && most - used >= (nodeRuns ? PER_LOOP : needed);
        String detail =
                "fs.aio-max-nr allows %d requests, %d are taken, and the node needs up to %d"
                        .formatted(most, used, needed);
        return List.of(
                fits
                        ? Check.ASYNC_IO.ok("this machine", detail)
                        : Check.ASYNC_IO.warn(
                                "this machine",
                                detail,
                                "set fs.aio-max-nr = %d in /etc/sysctl.d, run 'sysctl --system', and restart the node"
                                        .formatted(Math.max(1 << 20, 2 * (used + needed)))));
    }

    private static long number(Path file) throws IOException {
        // Not readString: it reads one byte first, and the kernel then reports the end.
        return Long.parseLong(String.join("", Files.readAllLines(file)).strip());
    }
}
